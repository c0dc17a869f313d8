package jobboard

import (
	"context"
	"errors"
	"slices"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/replay"
	"jobboard.example/jobboard.git/Clients/go/internal/worker"
)

// longestBranchGrace is how long a branch may work outside steps before its job is held for the steps that it hasn't asked for.
const longestBranchGrace = 2 * time.Second

// Strict overrides [WorkerConfig.Strict] for a task, so that a program can switch one task at a time.
func Strict(isStrict bool) HandlerOption {
	return HandlerOption{func(h *handler) { h.isStrict = isStrict }}
}

// isStrictFor takes a job of the handler's task. Once that has an attempt, an error or a hold, it stays strict.
func (h *handler) isStrictFor(job *JobInfo) bool {
	return h != nil && (h.isStrict || job.Strict == "required")
}

// halt unwinds a strict run like a suspension, and gives it this ending once its open steps have ended. The first one counts.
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

// hold halts a run whose code doesn't fit its job.
func (f *workflow) hold(reason string) error {
	if f.claim.isLast.Load() {
		f.claim.logger().Error("a job has failed, and goes to the trash without a retry", "error", reason)
		return f.halt(worker.Trash(&f.claim.held, reason))
	}
	if f.halted == nil {
		f.claim.logger().Warn("a job is held, and will be offered again", "reason", reason)
	}
	return f.halt(worker.Hold(&f.claim.held, reason))
}

// unrecorded takes the error of a record. A strict handler must not act on that, since the next run wouldn't get it.
func (f *workflow) unrecorded(err error) error {
	if !f.claim.held.IsStrict || f.claim.ctx.Err() != nil {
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

// haltedEnding returns the ending of a strict run that must not go by what its handler has returned, or nil.
func (f *workflow) haltedEnding() *worker.Ending {
	f.mu.Lock()
	defer f.unlock()
	c := f.claim
	switch {
	case f.halted != nil || f.core == nil || !c.held.IsStrict || f.continuation != nil:
	case f.hasLateRequest && !f.awaitsGoroutines:
		// A step was asked for after the suspension. If that came from another goroutine, it needs its turn.
		c.loop.worker.isFirstTime(c.job.Name, lateRequest)
		_ = f.abandon()
	default:
		_ = f.refused(f.core.CheckAbandoned(f.root.awaited))
	}
	return f.halted
}

// leftBackoffs returns the waits that stand for steps between two attempts.
func leftBackoffs(waits []*replay.Wait) []*replay.Wait {
	return slices.DeleteFunc(slices.Clone(waits), func(w *replay.Wait) bool { return !w.IsBackoff })
}

// limitStretches ends a strict run once its handler has spent the time limit outside steps and waits, in one piece.
func (r *run) limitStretches(limit time.Duration) (release func()) {
	f := &r.flow
	f.mu.Lock()
	defer f.mu.Unlock()
	var timer *time.Timer
	timer = time.AfterFunc(limit, func() {
		f.mu.Lock()
		defer f.mu.Unlock()
		var left time.Duration
		if f.core != nil {
			left = f.core.TimeLeft(limit, time.Now())
		}
		if left <= 0 {
			r.cancel(ErrTimeLimit)
		} else if r.ctx.Err() == nil {
			timer.Reset(left)
		}
	})
	return func() { timer.Stop() }
}

// taskNote is something that a worker has seen of a task.
type taskNote struct{ task, subject string }

const (
	lateRequest  = "late request"
	repeatedPost = "a resumed job has posted or signalled between its steps, and so does that in every run"
	needsFormat6 = "strict needs format 6; upgrade all nodes and run 'jobboard upgrade finalize'"
)

func (w *Worker) isFirstTime(task, subject string) bool {
	_, wasNoted := w.notes.LoadOrStore(taskNote{task, subject}, true)
	return !wasNoted
}

func (w *Worker) expectsGoroutines(task string) bool {
	_, wasNoted := w.notes.Load(taskNote{task, lateRequest})
	return wasNoted
}

// warnOfPitfall takes something that has happened, and that doesn't in a strict run.
func (c *claim) warnOfPitfall(what string) {
	if c.loop.worker.isFirstTime(c.job.Name, what) {
		c.logger().Warn(what + "; a strict worker prevents that (WorkerConfig.Strict)")
	}
}

// CheckPost is exported for the outbox, which finds it through the package handling.
func (s *scope) CheckPost() error {
	if s.step != "" || !s.run.held.IsStrict {
		return nil
	}
	return Reject(invalid("a strict handler can't post or signal outside a step, since each run would do it again; " +
		"do it inside Step, with the context of the step's function, or use FollowUp"))
}

// checkEffect takes the context of a post or a signal, and whether a repeat of that would do nothing.
func checkEffect(ctx context.Context, isRepeatable bool) error {
	s := scopeOf(ctx)
	if s == nil || s.step != "" {
		return nil
	}
	if err := s.CheckPost(); err != nil {
		return err
	}
	r := s.run
	if !isRepeatable && len(r.job.Steps) > 0 {
		r.flow.locked(func() {
			if r.flow.makeCore(); !r.flow.core.IsReplayed() {
				r.warnOfPitfall(repeatedPost)
			}
		})
	}
	return nil
}

// keepResult keeps what a strict child has returned. If it turns out to be cancelled, its caller's OnTrash job needs that.
func (r *run) keepResult(err, cause error) {
	f := &r.flow
	if !r.held.IsStrict || r.job.CalledBy == nil || err != nil || (cause != nil && !errors.Is(cause, ErrClaimLost)) {
		return
	}
	f.mu.Lock()
	defer f.unlock()
	if f.halted == nil && f.continuation == nil && len(f.root.awaited) == 0 {
		if r.returned = r.result; r.result == nil {
			r.returned = []byte("null")
		}
	}
}
