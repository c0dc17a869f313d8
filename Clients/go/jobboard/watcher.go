package jobboard

import (
	"strconv"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/replay"
	"jobboard.example/jobboard.git/Clients/go/internal/transport"
)

// wakeWatcher starts a goroutine for watch, unless there is one. The caller holds the lock.
func (f *workflow) wakeWatcher() {
	if f.wakeUp == nil {
		f.wakeUp = make(chan struct{}, 1)
		go f.watch(f.wakeUp)
	}
	select {
	case f.wakeUp <- struct{}{}:
	default:
	}
}

// watch records the workflow's waits and reads their outcomes, for as long as any is blocked. wakeUp makes it look soon.
func (f *workflow) watch(wakeUp <-chan struct{}) {
	ctx := f.claim.ctx
	for pause := replay.LongestPoll; pause > 0; pause = f.nextPause(pause) {
		select {
		case <-time.After(pause):
		case <-wakeUp:
			// Other branches may be about to wait too, and then one request suspends the job.
			pause = replay.FirstPoll
			transport.Sleep(ctx, pause)
		case <-ctx.Done():
		}
		if ctx.Err() != nil {
			return
		}
		f.recordEarly()
		var isNeeded bool
		f.locked(func() {
			f.core.WarnIfStalled(time.Now())
			isNeeded = f.core.AwaitsCluster()
		})
		if isNeeded {
			f.readSteps()
		}
	}
}

// nextPause returns 0 if the watch is over.
func (f *workflow) nextPause(last time.Duration) time.Duration {
	f.mu.Lock()
	defer f.unlock()
	f.review()
	if len(f.blocked) == 0 && len(f.wakeUp) == 0 {
		f.wakeUp = nil
		return 0
	}
	return f.core.NextPoll(last, time.Now())
}

func (f *workflow) recordEarly() {
	var batches [][]replay.NewStep
	f.locked(func() {
		if f.halted == nil && !f.claim.loop.isCheck {
			batches = f.core.EarlyRecords()
		}
	})
	for _, batch := range batches {
		if f.claim.recordWaits(batch) {
			f.locked(func() { f.core.RecordedEarly(batch, time.Now()) })
		} else if replay.IsMark(batch[0].Name) {
			return
		}
	}
}

// readSteps finds out which waits have been settled since the claim. An error only leaves that to the next call.
func (f *workflow) readSteps() {
	c := f.claim
	for {
		var order int
		f.locked(func() { order = f.core.LastOrder() })
		steps, hasMore, err := c.readSteps(c.ctx, query{"limit": "1000", "settled_after": strconv.Itoa(order)})
		var hasNewFailure bool
		f.locked(func() { hasNewFailure = f.core.HasNewFailure(steps) })
		// A cancel of this job also fails its children, and the handler must not act on that.
		if err != nil || (hasNewFailure && c.perform(c.ctx, c.about("extend")) != nil) {
			return
		}
		f.locked(func() { f.core.Learn(steps, time.Now()) })
		if !hasMore {
			return
		}
	}
}
