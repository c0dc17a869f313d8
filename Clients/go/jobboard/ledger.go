package jobboard

import (
	"maps"
	"sync"
	"time"
)

const mostDisowned = 10_000

// ledger has the claims of one session, as the worker knows them. It does no I/O.
type ledger struct {
	token string

	mu sync.Mutex
	// expires is the time to live after the last answered heartbeat was sent.
	expires  time.Time
	hasEnded bool
	runs     map[int64]*run
	// unknown says since when heartbeats have named each fence that no answer has brought.
	unknown map[int64]time.Time
	// disowned fences were abandoned for that reason. Their answer may still arrive.
	disowned map[int64]bool
	// lastDoubted is the highest fence whose ending has failed. A stray above it has never reached a handler.
	lastDoubted int64
}

type heartbeat struct {
	Fences []int64 `json:"fences"`
	// Claims has only the job's board, UUID and fence.
	Claims []struct {
		JobLink
		Fence int64 `json:"fence"`
	} `json:"claims"`
}

func newLedger(token string, expires time.Time) *ledger {
	return &ledger{token: token, expires: expires, runs: map[int64]*run{}, disowned: map[int64]bool{}}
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
	if delete(l.runs, fence); wasRefused {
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
	l.expires = expires
}

// takeStrays returns the endings for claims whose answer was lost: those that have been unknown for `timeout`.
func (l *ledger) takeStrays(beat *heartbeat, now time.Time, timeout time.Duration) (strays []*ending) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.disowned) > mostDisowned {
		clear(l.disowned)
	}
	unknown := map[int64]time.Time{}
	for _, claim := range beat.Claims {
		if l.runs[claim.Fence] != nil {
			continue
		}
		since, isOld := l.unknown[claim.Fence]
		if !isOld {
			since = now
		}
		if unknown[claim.Fence] = since; isOld && now.Sub(since) >= timeout {
			l.disowned[claim.Fence] = true
			job := &JobInfo{Board: claim.Board, UUID: claim.UUID, Fence: claim.Fence}
			strays = append(strays, giveBack(job, boardsDelay, claim.Fence > l.lastDoubted))
		}
	}
	l.unknown = unknown
	return strays
}

// end returns the runs that are lost with the session, and whether it had not ended before.
func (l *ledger) end() (lost map[int64]*run, isFirst bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	lost, isFirst = l.runs, !l.hasEnded
	l.runs, l.hasEnded = map[int64]*run{}, true
	return lost, isFirst
}
