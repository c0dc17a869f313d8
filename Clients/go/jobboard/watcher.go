package jobboard

import (
	"strconv"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/replay"
	"jobboard.example/jobboard.git/Clients/go/internal/transport"
)

// lockTime is how long nothing may happen in a run before it is checked for a deadlock.
const lockTime = 5 * time.Second

// watcher is a goroutine that records a workflow's waits and reads their outcomes, for as long as any is blocked.
type watcher struct {
	flow  *workflow
	claim *claim
	// wakeUp gets a value when the watcher should look soon.
	wakeUp <-chan struct{}
	pause  time.Duration
}

// wakeWatcher starts one if there is none. The caller holds the lock.
func (f *workflow) wakeWatcher() {
	if f.wakeUp == nil {
		f.wakeUp = make(chan struct{}, 1)
		go (&watcher{f, f.claim, f.wakeUp, replay.LongestPoll}).watch()
	}
	select {
	case f.wakeUp <- struct{}{}:
	default:
	}
}

func (w *watcher) watch() {
	f := w.flow
	for ; w.pause > 0; f.locked(w.choosePause) {
		select {
		case <-time.After(w.pause):
		case <-w.wakeUp:
			// Other branches may be about to wait too, and then one request suspends the job.
			w.pause = replay.FirstPoll
			transport.Sleep(w.claim.ctx, w.pause)
		case <-w.claim.ctx.Done():
		}
		if w.claim.ctx.Err() != nil {
			return
		}
		w.recordEarly()
		w.breakDeadlock()
		var isNeeded bool
		f.locked(func() { isNeeded = f.core.AwaitsCluster() })
		if isNeeded {
			f.readSteps()
		}
	}
}

// choosePause sets no pause if the watch is over. The caller holds the lock.
func (w *watcher) choosePause() {
	f := w.flow
	f.review()
	w.pause = f.core.NextPoll(w.pause, time.Now())
	if len(f.blocked) == 0 && len(w.wakeUp) == 0 {
		f.wakeUp = nil
		w.pause = 0
	}
}

func (w *watcher) recordEarly() {
	f := w.flow
	var batches [][]replay.NewStep
	f.locked(func() { batches = f.core.EarlyRecords() })
	for _, batch := range batches {
		if w.claim.recordWaits(batch) {
			f.locked(func() { f.core.RecordedEarly(batch, time.Now()) })
		}
	}
}

func (w *watcher) breakDeadlock() {
	f := w.flow
	quiet := min(lockTime, f.stepGrace)
	f.mu.Lock()
	seen := f.core.LastSeen
	isStalled := f.core.IsStalled(quiet, time.Now())
	f.unlock()
	if !isStalled {
		return
	}
	locked := w.claim.loop.worker.guesses.LockedGoroutines(time.Now().Add(-quiet), f.stepGrace)
	f.mu.Lock()
	defer f.unlock()
	if f.core.Unwind(locked, seen) {
		for _, each := range f.blocked {
			each.suspendIn(each.scope)
		}
	} else {
		f.core.WarnIfStalled(time.Now())
	}
}

// readSteps finds out which waits have been settled since the claim. An error only leaves that to the next call.
func (f *workflow) readSteps() {
	c := f.claim
	var offset, order int
	f.locked(func() { offset, order = f.core.Known() })
	for {
		parameters := query{"limit": "1000", "cursor": strconv.Itoa(offset)}
		if c.job.hasFormat5() {
			parameters = query{"limit": "1000", "settled_after": strconv.Itoa(order)}
		}
		steps, hasMore, err := c.readSteps(c.ctx, parameters)
		var hasNewFailure bool
		f.locked(func() { hasNewFailure = f.core.HasNewFailure(steps) })
		// A cancel of this job also fails its children, and the handler must not act on that.
		if err != nil || (hasNewFailure && c.perform(c.ctx, c.about("extend")) != nil) {
			return
		}
		f.locked(func() {
			f.core.Learn(steps, offset, time.Now())
			_, order = f.core.Known()
		})
		offset += len(steps)
		if !hasMore {
			return
		}
	}
}
