package jobboard

import (
	"errors"
	"slices"
	"strconv"
	"time"
)

// While waits are blocked, the run reads its steps at an interval that doubles between these.
const (
	firstPoll   = 10 * time.Millisecond
	longestPoll = time.Second
)

// blocking has the waits that keep their goroutines while other branches work. The run's lock guards it.
type blocking struct {
	waits []*wait
	// unrecorded has those that the cluster may not know yet, including suspended ones.
	unrecorded []*wait
	// wakeUp is set while a goroutine watches the steps. It gets a value when that should look soon.
	wakeUp chan struct{}
}

// await returns nil once the wait is settled. If no other branch works before that, it suspends the wait's scope.
func (w *wait) await() error {
	r := w.scope.run
	if err := w.receive(); err != nil {
		return err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	w.update(r.journal)
	if w.isSettled && w.order == 0 {
		return nil
	}
	w.since = time.Now()
	w.ended = make(chan struct{})
	r.blocking.waits = append(r.blocking.waits, w)
	if len(w.unrecorded) > 0 {
		r.blocking.unrecorded = append(r.blocking.unrecorded, w)
	}
	r.activity.block(w.branch, 1)
	r.review()
	if !w.hasEnded || (!w.isSettled && r.activity.running > 0) {
		r.wakeWatcher()
	}
	r.mu.Unlock()
	select {
	case <-w.ended:
	case <-w.ctx.Done():
	case <-r.ctx.Done():
	}
	r.mu.Lock()
	if w.ctx.Err() != nil {
		w.end(interrupted(w.ctx))
	} else if r.ctx.Err() != nil {
		w.end(interrupted(r.ctx))
	}
	r.blocking.waits = slices.DeleteFunc(r.blocking.waits, func(each *wait) bool { return each == w })
	r.activity.block(w.branch, -1)
	r.activity.last = time.Now()
	r.review()
	return w.err
}

// end lets a blocked wait return. Only the first call counts.
func (w *wait) end(err error) {
	if !w.hasEnded {
		w.hasEnded = true
		w.err = err
		close(w.ended)
	}
}

// suspendIn ends a blocked wait that is still needed, and leaves it to the job's next run.
func (w *wait) suspendIn(s *scope) {
	if !w.hasEnded && w.ctx.Err() == nil {
		s.awaited = append(s.awaited, w)
		s.run.activity.isSuspending = true
		w.end(ErrSuspended)
	}
}

// review ends the blocked waits that can end. Settled ones go one at a time, after the steps that were settled before them,
// so that goroutines see them in the same order in each run. The caller holds the run's lock.
func (r *run) review() {
	var next *wait
	for _, w := range r.blocking.waits {
		if w.isSettled && (next == nil || w.order < next.order) {
			next = w
		}
	}
	switch {
	case next != nil:
		if r.journal.reaches(next.order, time.Since(next.since) >= goroutineQuiet) {
			next.end(nil)
		}
	case len(r.blocking.waits) > 0 && r.busyFor() <= 0:
		for _, w := range r.blocking.waits {
			w.suspendIn(w.scope)
		}
	}
}

// busyFor returns how much longer the other branches count as working, unless they are seen again.
func (r *run) busyFor() time.Duration {
	a := &r.activity
	if a.calls > 0 {
		return goroutineQuiet
	}
	for _, step := range r.openSteps {
		if step.branch == nil || step.branch.blocked > 0 {
			continue
		}
		// The handler may have given up on a goroutine whose step hangs, unless it also waits in one.
		if !step.branch.isGoroutine || time.Since(step.began) < r.loop.worker.stepGrace ||
			slices.ContainsFunc(r.blocking.waits, func(w *wait) bool { return w.branch.isGoroutine }) {
			return longestPoll
		}
	}
	if a.isSuspending {
		return 0
	}
	return a.quiet() - time.Since(a.last)
}

// afterWork is called with the run's lock when a step, a branch or a call to the cluster has ended.
func (r *run) afterWork() {
	r.activity.last = time.Now()
	r.review()
	if len(r.blocking.waits) > 0 {
		r.wakeWatcher()
	}
}

// keepBusy counts a call to the cluster as work.
func (r *run) keepBusy(call func() error) error {
	r.mu.Lock()
	r.activity.calls++
	r.mu.Unlock()
	defer func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.activity.calls--
		r.afterWork()
	}()
	return call()
}

// leaveWaits takes the error of a handler that has returned, and ends the waits that its goroutines are still in.
func (r *run) leaveWaits(err error) {
	var isNeeded bool
	// The error's methods are users' code.
	protect(func() error {
		isNeeded = err == nil || errors.Is(err, ErrSuspended) || r.isStepsError(err)
		return nil
	}, func(error) {})
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, w := range r.blocking.waits {
		if !w.isSettled && isNeeded {
			w.suspendIn(&r.root)
		}
		w.end(invalid("the handler has returned before the wait has ended"))
	}
}

func (r *run) wakeWatcher() {
	if r.blocking.wakeUp == nil {
		r.blocking.wakeUp = make(chan struct{}, 1)
		go r.watch(r.blocking.wakeUp)
	}
	select {
	case r.blocking.wakeUp <- struct{}{}:
	default:
	}
}

// watch records waits and reads their outcomes, for as long as any is blocked.
func (r *run) watch(wakeUp <-chan struct{}) {
	for pause := longestPoll; pause > 0; pause = r.nextPause(pause) {
		select {
		case <-time.After(pause):
		case <-wakeUp:
			// Other branches may be about to wait too, and then one request suspends the job.
			pause = firstPoll
			sleep(r.ctx, pause)
		case <-r.ctx.Done():
		}
		if r.ctx.Err() != nil {
			return
		}
		r.recordEarly()
		r.breakDeadlock()
		r.mu.Lock()
		isNeeded := slices.ContainsFunc(r.blocking.waits, func(w *wait) bool { return !w.isSettled })
		r.mu.Unlock()
		if isNeeded {
			r.readSteps()
		}
	}
}

// nextPause returns 0 if the watch is over.
func (r *run) nextPause(last time.Duration) time.Duration {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.review()
	if len(r.blocking.waits) == 0 && len(r.blocking.wakeUp) == 0 {
		r.blocking.wakeUp = nil
		return 0
	}
	pause := min(2*last, longestPoll, r.busyFor())
	for _, w := range r.blocking.waits {
		for _, name := range w.names {
			if step := r.journal.steps[name]; step.State == "pending" && !step.Until.IsZero() {
				// The cluster's clock may be behind.
				pause = min(pause, time.Until(step.Until).Abs())
			}
		}
	}
	return max(pause, firstPoll)
}

// recordEarly lets clocks and children run. The ending has to deal with a refusal that lasts.
func (r *run) recordEarly() {
	r.mu.Lock()
	r.blocking.unrecorded = slices.DeleteFunc(r.blocking.unrecorded, func(w *wait) bool {
		return (w.hasEnded && w.err != ErrSuspended) || len(r.journal.missing([]*wait{w})) == 0
	})
	steps := r.journal.missing(r.blocking.unrecorded)
	r.mu.Unlock()
	// A refused child must not hold up the others' clocks.
	isCall := func(step newStep) bool { return step.board != "" && step.race == "" }
	calls := slices.DeleteFunc(slices.Clone(steps), func(step newStep) bool { return !isCall(step) })
	for _, batch := range slices.Concat(stepBatches(slices.DeleteFunc(steps, isCall)), stepBatches(calls)) {
		if len(batch) == 0 {
			continue
		}
		body := withSteps(about(r.job, "record"), r.job, batch).String("who", r.loop.session.who).End()
		if err := r.loop.cluster.share(r.ctx, operation{body: body, handlesOverload: true}).Err; err != nil {
			r.loop.warnIfFull(r.job, err)
			continue
		}
		r.notePending(batch)
	}
}

func (r *run) notePending(steps []newStep) {
	r.noteProgress(steps[0].name)
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, step := range steps {
		if _, isKnown := r.journal.steps[step.name]; !isKnown {
			r.journal.note(step.info("pending", nil))
		}
	}
}

// readSteps finds out which waits have been settled since the claim. An error only leaves that to the next call.
func (r *run) readSteps() {
	j := r.journal
	r.mu.Lock()
	offset := j.firstOpen
	order := j.lastOrder
	r.mu.Unlock()
	for {
		parameters := query{"limit": "1000", "cursor": strconv.Itoa(offset)}
		if r.job.hasFormat5() {
			parameters = query{"limit": "1000", "settled_after": strconv.Itoa(order)}
		}
		var found page[StepInfo]
		if r.loop.cluster.get(r.ctx, r.job.path()+"/steps", parameters, 0, &found) != nil {
			return
		}
		r.mu.Lock()
		hasNewFailure := slices.ContainsFunc(found.Steps, func(step StepInfo) bool {
			return step.Kind == "child" && step.State == "failed" && !j.steps[step.Name].isSettled()
		})
		r.mu.Unlock()
		// A cancel of this job also fails its children, and the handler must not act on that.
		if hasNewFailure && r.perform(r.ctx, about(r.job, "extend")) != nil {
			return
		}
		r.mu.Lock()
		j.learn(found.Steps, offset)
		offset += len(found.Steps)
		order = j.lastOrder
		for _, w := range r.blocking.waits {
			w.update(j)
		}
		r.mu.Unlock()
		if found.Cursor == "" {
			return
		}
	}
}
