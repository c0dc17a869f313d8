package jobboard

import (
	"maps"
	"sync"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/worker"
)

const maxDisowned = 10_000

// ledger has the claims of one session, as the worker knows them. It does no I/O.
type ledger struct {
	token string

	mu sync.Mutex
	// expires is the time to live after the last answered heartbeat was sent.
	expires  time.Time
	hasEnded bool
	runs     map[int64]*run
	// unknown has the fences that heartbeats have named, and that no answer has brought.
	unknown map[int64]suspicion
	// awaited has the times at which the requests in flight that may bring claims were sent.
	awaited map[*time.Time]bool
	// disowned fences were abandoned for that reason. Their answer may still arrive.
	disowned map[int64]bool
	// lastDoubted is the highest fence whose ending has failed. A stray above it has never reached a handler.
	lastDoubted int64
}

// suspicion says when a fence was first found unknown, and from when it counts as a stray.
type suspicion struct{ since, due time.Time }

type heartbeat struct {
	Fences []int64 `json:"fences"`
	// Claims has only the job's board, UUID and fence.
	Claims []struct {
		JobLink
		Fence int64 `json:"fence"`
	} `json:"claims"`
}

func newLedger(token string, expires time.Time) *ledger {
	return &ledger{
		token: token, expires: expires, runs: map[int64]*run{}, disowned: map[int64]bool{}, awaited: map[*time.Time]bool{},
	}
}

// timeLeft is not above 0 if the session has ended.
func (l *ledger) timeLeft(now time.Time) time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.hasEnded {
		return 0
	}
	return l.expires.Sub(now)
}

// add reports whether the job may be worked on. One that isn't added is later abandoned as a stray.
func (l *ledger) add(r *run, now time.Time) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	job := r.job
	if l.hasEnded || !now.Before(l.expires) || job.Gone || job.Partial || l.disowned[job.Fence] || l.runs[job.Fence] != nil {
		return false
	}
	l.runs[job.Fence] = r
	return true
}

// remove takes a claim whose ending was answered. If it was refused, the claim may still stand.
func (l *ledger) remove(fence int64, wasRefused bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.runs, fence)
	if wasRefused {
		l.lastDoubted = max(l.lastDoubted, fence)
	}
}

// needsCheck reports whether a heartbeat could show a lost claim or a stray.
func (l *ledger) needsCheck() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.runs) > 0 || len(l.unknown) > 0
}

func (l *ledger) known() map[int64]*run {
	l.mu.Lock()
	defer l.mu.Unlock()
	return maps.Clone(l.runs)
}

func (l *ledger) renew(expires time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if expires.After(l.expires) {
		l.expires = expires
	}
}

// await notes a request that may bring claims, until the result is called. Its answer may take long on a slow link.
func (l *ledger) await(now time.Time) (done func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.awaited[&now] = true
	return func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		delete(l.awaited, &now)
	}
}

// mayBring reports whether a request in flight may bring a claim that existed at that time. The caller holds the lock.
func (l *ledger) mayBring(existed time.Time) bool {
	for sent := range l.awaited {
		if !sent.After(existed) {
			return true
		}
	}
	return false
}

// takeStrays returns the endings for claims whose answer was lost: those that have been unknown for `timeout`,
// and that no request in flight can bring.
func (l *ledger) takeStrays(beat *heartbeat, now time.Time, timeout time.Duration) (strays []*worker.Ending) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.disowned) > maxDisowned {
		clear(l.disowned)
	}
	unknown := map[int64]suspicion{}
	for _, claim := range beat.Claims {
		if l.runs[claim.Fence] != nil {
			continue
		}
		s, isOld := l.unknown[claim.Fence]
		if !isOld {
			s = suspicion{now, now.Add(timeout)}
		} else if timeout == 0 {
			s.due = now
		}
		unknown[claim.Fence] = s
		if !now.Before(s.due) && !l.mayBring(s.since) {
			l.disowned[claim.Fence] = true
			job := &worker.Job{Board: claim.Board, UUID: claim.UUID, Fence: claim.Fence}
			strays = append(strays, worker.Abandon(job, worker.BoardsDelay, claim.Fence > l.lastDoubted))
		}
	}
	l.unknown = unknown
	return strays
}

// end returns the runs that are lost with the session, and whether it had not ended before.
func (l *ledger) end() (lost map[int64]*run, isFirst bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	lost = l.runs
	isFirst = !l.hasEnded
	l.runs = map[int64]*run{}
	l.hasEnded = true
	return lost, isFirst
}
