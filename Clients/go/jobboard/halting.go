package jobboard

import (
	"errors"

	"jobboard.example/jobboard.git/Clients/go/internal/worker"
)

// halt unwinds a run like a suspension, and gives it this ending once its open steps have ended. The first one counts.
// It returns the error for the handler. The caller holds the lock.
func (f *workflow) halt(e *worker.Ending) error {
	if f.halted == nil {
		f.halted = e
	}
	for _, w := range f.blocked {
		w.end(ErrSuspended)
	}
	return ErrSuspended
}

// abandon halts a run whose job can go on at once in another.
func (f *workflow) abandon() error {
	return f.halt(worker.Abandon(&f.claim.held, worker.BoardsDelay, true))
}

// trash halts a run for a mistake that its handler must not go on from.
func (f *workflow) trash(reason string) error {
	if f.halted == nil {
		f.claim.logger().Error("a job has failed, and goes to the trash without a retry", "error", reason)
	}
	return f.halt(worker.Trash(&f.claim.held, reason))
}

// hold halts a run whose code doesn't fit its job.
func (f *workflow) hold(reason string) error {
	if f.claim.isLast.Load() {
		return f.trash(reason)
	}
	if f.halted == nil {
		f.claim.logger().Warn("a job is held, and will be offered again", "reason", reason)
	}
	return f.halt(worker.Hold(&f.claim.held, reason))
}

// unrecorded takes the error of a record. The handler must not act on that, since the next run wouldn't get it.
func (f *workflow) unrecorded(err error) error {
	if f.claim.ctx.Err() != nil {
		return err
	}
	f.mu.Lock()
	defer f.unlock()
	f.claim.logger().Error("a job has failed, since the cluster refused a step", "error", err)
	return f.halt(worker.Fail(&f.claim.held, "the cluster refused a step: "+err.Error(), worker.BoardsDelay))
}

// holdIfMisread takes the handler's error. A signal of the wrong type is its sender's mistake, unless an earlier run has gone
// on from it where this one gives up: then the type has changed.
func (f *workflow) holdIfMisread(err error) {
	var misread []failedSteps
	f.locked(func() { misread = f.misreadSignals })
	for _, each := range misread {
		if errors.Is(err, each.err) {
			f.locked(func() {
				if f.core.HasGoneFurther(each.names[0]) {
					_ = f.hold(each.err.Error())
				}
			})
		}
	}
}

// heldFor takes the handler's error. It returns a hold if a change of the code would let the job go on, and otherwise nil.
func (f *workflow) heldFor(err error, text string) *worker.Ending {
	var retry *retryError
	isMeant := errors.Is(err, errRejected) || (errors.As(err, &retry) && !retry.isMisfit)
	isMistake := errors.As(err, &mistake{})
	f.mu.Lock()
	defer f.unlock()
	if isMistake && f.hasSteps() {
		_ = f.hold(text)
	} else if f.core != nil && !isMeant {
		if refusal := f.core.CheckFailure(); refusal != nil {
			_ = f.hold(refusal.Error() + "; the run has ended with: " + text)
		}
	}
	return f.halted
}

// haltedEnding returns the ending of a run that must not go by what its handler has returned, or nil.
func (f *workflow) haltedEnding() *worker.Ending {
	f.mu.Lock()
	defer f.unlock()
	c := f.claim
	switch {
	case f.halted != nil || f.core == nil || f.continuation != nil:
	case f.hasLateRequest && !f.awaitsGoroutines:
		// A step was asked for after the suspension. If that came from another goroutine, it needs its turn.
		c.loop.worker.isFirstTime(c.job.Name, lateRequest)
		_ = f.abandon()
	default:
		_ = f.refused(f.core.CheckAbandoned(f.root.awaited))
	}
	return f.halted
}

// taskNote is something that a worker has seen of a task.
type taskNote struct{ task, subject string }

const lateRequest = "late request"

func (w *Worker) isFirstTime(task, subject string) bool {
	_, wasNoted := w.notes.LoadOrStore(taskNote{task, subject}, true)
	return !wasNoted
}

func (w *Worker) expectsGoroutines(task string) bool {
	_, wasNoted := w.notes.Load(taskNote{task, lateRequest})
	return wasNoted
}
