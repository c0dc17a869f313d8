package replay

import (
	"slices"
	"time"
)

// While waits are blocked, the run reads its steps at an interval that doubles between these.
const (
	FirstPoll   = 10 * time.Millisecond
	LongestPoll = time.Second
)

// Block reports whether a wait can't be taken at once. If so, it is blocked until Review names it and Unblock is called.
func (c *Core) Block(w *Wait, now time.Time) bool {
	c.noteWork(w.branch, w.branch.wokeAt, now)
	w.branch.wokeAt = time.Time{}
	w.update(c.journal)
	if w.isSettled && w.order == 0 {
		return false
	}
	w.blockedSince = now
	c.blocked = append(c.blocked, w)
	if w.isSettled {
		c.settled = append(c.settled, w)
	}
	if len(w.Unrecorded) > 0 {
		c.unrecorded = append(c.unrecorded, w)
	}
	c.block(w.branch, 1)
	return true
}

// Unblock takes a wait whose goroutine goes on, for whatever reason.
func (c *Core) Unblock(w *Wait, now time.Time) {
	if !w.settledAt.IsZero() {
		w.branch.wokeAt = now
	}
	c.blocked, c.settled = Without(c.blocked, w), Without(c.settled, w)
	c.block(w.branch, -1)
}

// Without removes an item from a list. That costs the least for the first, which is the usual one.
func Without[T comparable](items []T, item T) []T {
	index := slices.Index(items, item)
	if index < 0 {
		return items
	}
	copy(items[1:], items[:index])
	return items[1:]
}

// Review returns a blocked wait that can be taken, or else reports whether all should be suspended. Settled waits go one at
// a time, after the steps that were settled before them, so that goroutines see them in the same order in each run.
func (c *Core) Review(now time.Time) (next *Wait, suspendsAll bool) {
	for _, w := range c.settled {
		w.isHeld = c.holds(w, now)
		if w.IsSettled() && (next == nil || w.order < next.order) {
			next = w
		}
	}
	if next == nil {
		return nil, len(c.blocked) > 0 && c.busyFor(now) <= 0
	}
	if !c.journal.reaches(next.order, now.Sub(next.blockedSince) >= goroutineQuiet) {
		return nil, false
	}
	return next, false
}

// busyFor also gives slow branches time to avert a hold, even goroutines that the run has not seen.
func (c *Core) busyFor(now time.Time) time.Duration {
	busy := c.Branches.busyFor(now)
	if rest := c.BranchGrace - now.Sub(c.LastSeen); rest > busy && !c.IsSuspending && c.CheckAbandoned(c.blocked) != nil {
		return rest
	}
	return busy
}

// NeedsEarlyRecord reports whether other branches of Parallel go on beside a wait that isn't settled.
func (c *Core) NeedsEarlyRecord(w *Wait) bool { return !w.isSettled && c.running > 0 }

// EarlyRecords returns the requests that let the clocks and children of waits run while other branches work. If one
// that begins with a mark fails, the later ones must wait.
func (c *Core) EarlyRecords() [][]NewStep {
	c.unrecorded = slices.DeleteFunc(c.unrecorded, func(w *Wait) bool {
		return w.IsOver || len(c.journal.missing([]*Wait{w})) == 0
	})
	if c.CheckAbandoned(c.unrecorded) != nil {
		// The run may end in a hold, which must leave nothing behind.
		return nil
	}
	// A refused child must not hold up the others' clocks.
	isCall := func(step NewStep) bool { return step.Board != "" && step.Race == "" }
	calls, others := split(c.journal.missing(c.unrecorded), isCall)
	fingerprints, marks := split(c.MarksBeforeWaits(c.unrecorded...), NewStep.hasFingerprints)
	batches := slices.Concat(Batches(marks, nil), Batches(nil, others), Batches(fingerprints, calls))
	return slices.DeleteFunc(batches, func(batch []NewStep) bool { return len(batch) == 0 })
}

// RecordedEarly takes one of those requests that the cluster has accepted.
func (c *Core) RecordedEarly(steps []NewStep, now time.Time) {
	for _, step := range steps {
		c.Told(step.Handled)
		if IsMark(step.Name) {
			c.Marked(step)
		} else if !c.journal.has(step.Name) {
			c.journal.note(step.recorded("pending", nil, now))
		}
	}
}

// AwaitsCluster reports whether any blocked wait has yet to be settled.
func (c *Core) AwaitsCluster() bool {
	return slices.ContainsFunc(c.blocked, func(w *Wait) bool { return !w.isSettled })
}

// NextPoll takes the last pause between two reads of the steps, and returns the next.
func (c *Core) NextPoll(last time.Duration, now time.Time) time.Duration {
	pause := min(2*last, LongestPoll, c.busyFor(now))
	for _, w := range c.blocked {
		for _, name := range w.Names {
			if step := c.journal.step(name); step.State == "pending" && !step.Until.IsZero() {
				// The cluster's clock may be behind.
				pause = min(pause, step.Until.Sub(now).Abs())
			}
		}
	}
	return max(pause, FirstPoll)
}

// LastOrder says where to read on.
func (c *Core) LastOrder() int { return c.journal.lastOrder }

// HasNewFailure reports whether a page of the job's steps shows a failed child for the first time.
func (c *Core) HasNewFailure(steps []Step) bool {
	return slices.ContainsFunc(steps, func(step Step) bool {
		return step.Failure() == ChildFailed && !c.journal.step(step.Name).isSettled()
	})
}

// Learn takes a page of the job's steps.
func (c *Core) Learn(steps []Step, now time.Time) {
	j := c.journal
	for _, step := range steps {
		j.lastOrder = max(j.lastOrder, step.Order)
		if step.Kind != "value" && step.isSettled() && !j.step(step.Name).isSettled() {
			j.note(step)
		}
	}
	c.settled = c.settled[:0]
	for _, w := range c.blocked {
		wasSettled := w.isSettled
		if w.update(j); w.isSettled && !wasSettled {
			w.settledAt = now
		}
		if w.isSettled {
			c.settled = append(c.settled, w)
		}
	}
}

// WarnIfStalled is for a step that may need a lock which a waiting branch holds.
func (c *Core) WarnIfStalled(now time.Time) {
	if len(c.open) > 0 && len(c.blocked) > 0 && now.Sub(c.LastSeen) >= time.Minute {
		c.warn("stalled", "steps", c.OpenSteps())
	}
}
