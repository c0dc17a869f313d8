package jobboard

import (
	"regexp"
	"runtime"
	"sync"
	"time"
)

// lockTime is how long nothing may happen in a run before it is checked for a deadlock, and the least time between checks.
const lockTime = 5 * time.Second

var lockedHeader = regexp.MustCompile(`(?m)^(goroutine \d+ )\[sync\.(RW)?Mutex\.`)

// lockSample has the goroutines that were waiting for a mutex. Taking it stops the process, so all runs share it.
var lockSample struct {
	sync.Mutex
	taken, next time.Time
	goroutines  map[string]bool
}

// lockedGoroutines returns a sample from after this time, or nil if it is too soon for another.
// The longer a sample takes, the later the next one comes, up to maxPause.
func lockedGoroutines(since time.Time, maxPause time.Duration) map[string]bool {
	s := &lockSample
	s.Lock()
	defer s.Unlock()
	if now := time.Now(); s.taken.Before(since) && now.After(s.next) {
		stacks := make([]byte, min(runtime.NumGoroutine()<<13, 64<<20))
		s.goroutines = map[string]bool{}
		for _, match := range lockedHeader.FindAllSubmatch(stacks[:runtime.Stack(stacks, true)], -1) {
			s.goroutines[string(match[1])] = true
		}
		s.taken = now
		s.next = now.Add(min(max(1000*time.Since(now), lockTime), maxPause))
	}
	if s.taken.Before(since) {
		return nil
	}
	return s.goroutines
}

// breakDeadlock ends the blocked waits if all open steps wait for mutexes, since the waiting branches may hold those.
func (r *run) breakDeadlock() {
	r.mu.Lock()
	last := r.activity.last
	quiet := min(lockTime, r.loop.worker.stepGrace)
	isSuspect := len(r.openSteps) > 0 && len(r.blocking.waits) > 0 && time.Since(last) >= quiet
	r.mu.Unlock()
	if !isSuspect {
		return
	}
	locked := lockedGoroutines(time.Now().Add(-quiet), r.loop.worker.stepGrace)
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, step := range r.openSteps {
		if !locked[step.goroutine] {
			return
		}
	}
	if !r.activity.last.Equal(last) {
		return
	}
	r.warnOnce("a step waits for a mutex while another branch waits, which is ended early; don't hold a lock across a wait")
	for _, w := range r.blocking.waits {
		r.activity.hasUnwound = true
		w.suspendIn(w.scope)
	}
}
