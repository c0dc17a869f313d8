package jobboard

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/guess"
	"jobboard.example/jobboard.git/Clients/go/internal/worker"
)

// run is the call of a handler for one claim. It turns what the handler returns into an ending.
type run struct {
	claim
	ledger  *ledger
	handler *handler
	// work belongs to the worker's core.
	work       worker.Work
	flow       workflow
	checkpoint savedCheckpoint
	result     json.RawMessage
	// finding is set in a check, if the handler has failed before the end of the job's record.
	finding string
	// onlyFailure is the error of a handler with AtMostOnce.
	onlyFailure atomic.Pointer[error]
}

func newRun(loop *workerLoop, claims *ledger, job *JobInfo) *run {
	r := &run{claim: claim{loop: loop, job: job, held: job.forCore()}, ledger: claims, handler: loop.worker.handler(job.Name)}
	r.held.IsStrict = r.handler.isStrictFor(job) && job.hasFormat6()
	r.held.IsAtMostOnce = r.handler != nil && r.handler.isAtMostOnce
	r.work = worker.Work{Job: &r.held, Run: r, Kept: keptOutcome(job), HasTask: r.handler != nil}
	r.flow.claim = &r.claim
	r.flow.root.run = r
	r.flow.stepGrace = loop.worker.stepGrace
	r.ctx, r.cancel = context.WithCancelCause(context.WithValue(loop.base, scopeKey{}, &r.flow.root))
	return r
}

// shortestLimit ignores the limits that aren't positive, and returns 0 without any other.
func shortestLimit(limits ...time.Duration) (shortest time.Duration) {
	for _, limit := range limits {
		if limit > 0 {
			shortest = min(cmp.Or(shortest, limit), limit)
		}
	}
	return shortest
}

func (r *run) execute() {
	if r.handler.isStrictFor(r.job) && !r.held.IsStrict {
		if r.loop.worker.isFirstTime("", needsFormat6) {
			r.loop.log.Error(needsFormat6)
		}
		r.finish(worker.Abandon(&r.held, worker.UnknownDelay, true))
		return
	}
	r.checkpoint.data, r.checkpoint.misfit = takeMisfit(r.job.Checkpoint)
	r.job.Checkpoint = r.checkpoint.data
	shortest := r.held.MaxRun
	if !r.held.IsStrict {
		shortest = shortestLimit(shortest, r.handler.timeLimit)
	}
	if shortest > 0 {
		r.flow.endsAt = time.Now().Add(shortest)
	}
	ctx := r.ctx
	release := func() {}
	if r.held.IsStrict {
		r.flow.branchGrace = shortestLimit(longestBranchGrace, r.handler.timeLimit/4)
	}
	if limit := r.handler.timeLimit; limit > 0 && r.held.IsStrict {
		release = r.limitStretches(limit)
	} else if limit > 0 {
		// The run's own context is ended too, since that is what the loop watches.
		limited, cancel := context.WithTimeoutCause(ctx, limit, ErrTimeLimit)
		stop := context.AfterFunc(limited, func() { r.cancel(context.Cause(limited)) })
		ctx = limited
		release = func() { stop(); cancel() }
	}
	protect(func() error { return r.call(ctx, r.loop.config.Middleware) }, func(err error) {
		cause := context.Cause(ctx)
		r.flow.leaveWaits(err)
		r.flow.awaitSteps()
		release()
		r.keepResult(err, cause)
		// The error's methods and the predicate are users' code too.
		var e *worker.Ending
		protect(func() error { e = r.decide(err, cause); return nil }, func(another error) {
			if another != nil {
				e = r.failed(fmt.Sprintf("an error of the type %T could not be handled: %v", err, another), worker.BoardsDelay)
			}
			r.finish(e)
		})
	})
}

// finish takes nil if the claim is lost.
func (r *run) finish(e *worker.Ending) {
	r.cancel(nil)
	r.flow.leave(func() { r.flow.isRunning = false })
	r.loop.finished <- worker.FinishedRun{Work: &r.work, Ending: e}
}

func (r *run) call(ctx context.Context, middleware []Middleware) error {
	if len(middleware) > 0 {
		return middleware[0](ctx, r.job, func(ctx context.Context) error { return r.call(ctx, middleware[1:]) })
	}
	var result any
	var err error
	r.directly(func() { result, err = r.handler.call(ctx, r) })
	if err != nil {
		// A middleware may hide the error, or call again.
		r.flow.locked(func() { r.flow.followUps = nil })
		return err
	}
	if r.result, err = encodeValue(result, "the result"); err != nil {
		return Reject(fmt.Errorf("the task has run, but its outcome can't be stored: %w", err))
	}
	return nil
}

// directly calls a handler or a branch of Parallel. A strict run doesn't tell goroutines apart, and so needs no mark.
func (r *run) directly(call func()) {
	if r.held.IsStrict {
		call()
	} else {
		guess.Directly(call)
	}
}

// decide takes the handler's error, and the cause with which its context had ended, if any.
func (r *run) decide(err, cause error) *worker.Ending {
	if cause != nil {
		r.logVerdict(cause)
		return r.verdict(cause)
	}
	r.flow.holdIfMisread(err)
	if e := r.flow.haltedEnding(); e != nil {
		return e
	}
	// What a handler or a middleware makes of a wait that has not ended isn't a result.
	if e := r.flow.suspension(err, r.handler); e != nil {
		if !errors.Is(err, ErrSuspended) {
			r.logger().Warn("the job is suspended, although its handler has not returned ErrSuspended", "error", err)
		}
		r.flow.warnOfLeftBranches()
		return e
	}
	if err == nil {
		r.flow.warnOfLeftBranches()
		return r.flow.completed(r.result)
	}
	text := fmt.Sprint(err)
	if r.loop.isCheck {
		r.finding = r.earlyFailure(err, text)
	}
	isLast := r.isLast.Load()
	if retry := (*retryError)(nil); errors.As(err, &retry) {
		if isLast {
			text += " (but the task has the option AtMostOnce)"
		} else if retry.isMisfit {
			return r.misfitted(text)
		} else if retry.cause == nil {
			return worker.Abandon(&r.held, retry.delay, false)
		} else {
			return r.flow.withUnhandled(err, r.failed(text, retry.delay))
		}
	}
	if isLast || r.handler.isFinal(err) {
		r.logger().Error("a job has failed, and goes to the trash without a retry", "error", text)
		return r.flow.withUnhandled(err, worker.Trash(&r.held, text))
	}
	return r.flow.withUnhandled(err, r.failed(text, r.delay(r.handler, r.failures(), err)))
}

func (r *run) misfitted(text string) *worker.Ending {
	r.checkpoint.mu.Lock()
	defer r.checkpoint.mu.Unlock()
	e := delayMisfit(r.job, r.checkpoint.data, r.checkpoint.misfit, text)
	if e.Action == "trash" {
		r.logger().Error("no worker has had code for a job for an hour, so it goes to the trash", "error", text)
	} else {
		r.logger().Warn("the job is delayed, for a worker with other code", "delay", worker.UnknownDelay, "error", text)
	}
	return e
}

// verdict is what to report once the handler's context has ended, whatever the handler does.
func (r *run) verdict(cause error) *worker.Ending {
	switch cause {
	case ErrClaimLost:
		return nil
	case ErrWorkerStopped:
		return worker.Abandon(&r.held, worker.BoardsDelay, false)
	case worker.ErrOverdue:
		return r.flow.haltedEnding()
	}
	return worker.Fail(&r.held, r.timeoutText(), r.delay(r.handler, r.failures(), cause))
}

func (r *run) logVerdict(cause error) {
	if cause == ErrClaimLost {
		r.logger().Warn("a job has lost its claim")
	} else if cause != ErrWorkerStopped && cause != worker.ErrOverdue {
		r.logFailure(r.timeoutText())
	}
}

func (r *run) timeoutText() string {
	return fmt.Sprintf("timeout: the handler has exceeded its time limit of %v", r.handler.timeLimit)
}

func (r *run) failed(text string, delay time.Duration) *worker.Ending {
	r.logFailure(text)
	return worker.Fail(&r.held, text, delay)
}

func (r *run) logFailure(text string) {
	message := "a job has failed, and will run again"
	if r.isLast.Load() || (r.job.MaxFailures > 0 && r.failures()+1 >= r.job.MaxFailures) {
		message = "a job has failed, and goes to the trash"
	} else if r.job.MaxFailuresIsDefault && r.job.Failures+1 == r.job.MaxFailures {
		// A handler may take this for its last attempt, and undo the job's work.
		const text = "a job's Failures have reached its MaxFailures, but it will run again, since the default limit counts " +
			"from its last new step; to count all failures, set MaxFailures"
		r.logger().Warn(text)
	}
	r.logger().Error(message, "failures", r.job.Failures+1, "error", text)
}
