package jobboard

import "time"

// lockTime is how long nothing may happen in a run before it is checked for a deadlock.
const lockTime = 5 * time.Second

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
	locked := r.guesses().LockedGoroutines(time.Now().Add(-quiet), r.loop.worker.stepGrace)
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
