package outbox

import (
	"cmp"
	"strings"
	"time"

	"jobboard.example/jobboard.git/Clients/go/jobboard"
)

// A row that stays rests for this long before Relay tries it again.
const restTime = 30 * time.Second

// scope is what rows depend on: a job's id, a group of a board, or a key under which a late row would replace newer details.
type scope struct{ id, board, group, key string }

// kind is the jobs of one name on a board, which a pause treats alike.
type kind struct{ board, name string }

// rest is what a relay remembers of a row that stays.
type rest struct {
	id    string
	until time.Time
	// blocks has the scopes in which later rows must wait for it.
	blocks []scope
}

// holds decides which rows stay. A pass tells it of its rows in their order, so no row waits for a later one.
type holds struct {
	// board is the default for rows that name none.
	board   string
	now     time.Time
	resting map[string]rest
	blocked map[scope]rest
	// paused has the refusals of this pass. Without it, each row of a paused board would cost two requests.
	paused map[kind]error
}

// next returns the holds for a pass over these rows, and forgets those that are gone or have rested enough.
func (h holds) next(board string, ids []string, now time.Time) holds {
	next := holds{board, now, map[string]rest{}, map[scope]rest{}, map[kind]error{}}
	for _, id := range ids {
		if r := h.resting[id]; r.until.After(now) {
			next.resting[id] = r
		}
	}
	return next
}

func (h holds) isResting(id string) bool {
	_, isResting := h.resting[id]
	return isResting
}

// skip passes a resting row.
func (h holds) skip(id string) {
	for _, s := range h.resting[id].blocks {
		h.blocked[s] = h.resting[id]
	}
}

// refuse lets a row rest that can't be posted.
func (h holds) refuse(e entry, err error) {
	// A row that can never be posted overwrites nothing, and must not block its key forever.
	mayPass := isAny(err, jobboard.ErrQuotaExceeded, jobboard.ErrPaused, jobboard.ErrDuplicate)
	h.keep(e, h.now.Add(restTime), mayPass)
	if isAny(err, jobboard.ErrPaused) {
		h.paused[h.kindOf(e)] = err
	}
}

// pauseOf returns the refusal that the row would get for a pause, if this pass has met one.
func (h holds) pauseOf(e entry) error { return h.paused[h.kindOf(e)] }

func (h holds) kindOf(e entry) kind { return kind{cmp.Or(e.form.Board, h.board), e.task} }

// blocker returns a resting row that this one depends on.
func (h holds) blocker(e entry) (rest, bool) {
	for _, s := range h.scopes(e, e.form.After, e.form.AfterGroup, true) {
		if blocker, isBlocked := h.blocked[s]; isBlocked {
			return blocker, true
		}
	}
	return rest{}, false
}

// hold lets a row rest as long as its blocker, and returns that one's id.
func (h holds) hold(e entry) string {
	blocker, _ := h.blocker(e)
	h.keep(e, blocker.until, true)
	return blocker.id
}

func (h holds) keep(e entry, until time.Time, mayPass bool) {
	h.resting[e.id] = rest{e.id, until, h.scopes(e, []string{e.form.UUID}, e.form.Group, mayPass)}
	h.skip(e.id)
}

func (h holds) scopes(e entry, ids []string, group string, withKey bool) (scopes []scope) {
	for _, id := range ids {
		if isUUID(id) {
			scopes = append(scopes, scope{id: strings.ReplaceAll(bareUUID(id), "-", "")})
		}
	}
	board := cmp.Or(e.form.Board, h.board)
	if group != "" {
		scopes = append(scopes, scope{board: board, group: group})
	}
	if withKey && (e.hasRule(jobboard.ConflictReplace) || e.hasRule(jobboard.ConflictSupersede)) {
		scopes = append(scopes, scope{board: board, key: *e.form.Key})
	}
	return scopes
}
