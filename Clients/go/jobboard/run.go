package jobboard

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/wire"
	"jobboard.example/jobboard.git/Clients/go/internal/worker"
)

const longestBranchGrace = 2 * time.Second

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
	// item is set if the job is for a batch.
	item *batchItem
	// finding is set in a check, if the handler has failed before the end of the job's record.
	finding string
	// onlyFailure is the error of a handler with AtMostOnce.
	onlyFailure atomic.Pointer[error]
}

func newRun(loop *workerLoop, claims *ledger, job *JobInfo) *run {
	r := &run{claim: claim{loop: loop, job: job, held: job.forCore()}, ledger: claims, handler: loop.worker.handler(job.Name)}
	r.held.IsAtMostOnce = r.handler != nil && r.handler.isAtMostOnce
	r.work = worker.Work{Job: &r.held, Run: r, HasTask: r.handler != nil}
	r.work.IsFromOldCluster = job.StepsVersion < wire.StepsVersion
	r.flow.claim = &r.claim
	r.flow.root.run = r
	r.flow.stepGrace = loop.worker.stepGrace
	r.ctx, r.cancel = context.WithCancelCause(context.WithValue(loop.base, scopeKey{}, &r.flow.root))
	return r
}

// examineSteps must follow newRun, once the job has all its steps.
func (r *run) examineSteps() {
	var isMarked bool
	r.hasUnrecordedErrors, isMarked = r.job.unrecordedErrors()
	r.held.NeedsMark = r.hasUnrecordedErrors && !isMarked
	r.work.Kept = keptOutcome(r.job)
}

func (r *run) execute() {
	if err := r.markEarly(); err != nil {
		r.logger().Warn("a job is postponed, since the cluster refused a step", "error", err)
		r.finish(worker.Abandon(&r.held, worker.UnknownDelay, true))
		return
	}
	r.readCheckpoint()
	if r.held.MaxRun > 0 {
		r.flow.endsAt = time.Now().Add(r.held.MaxRun)
	}
	r.flow.branchGrace = longestBranchGrace
	release := func() {}
	if limit := r.handler.timeLimit; limit > 0 {
		r.flow.branchGrace = min(longestBranchGrace, limit/4)
		release = r.limitStretches(limit)
	}
	protect(func() error { return callThrough(r.ctx, r.loop.config.Middleware, r.job, r) }, func(err error) {
		cause := context.Cause(r.ctx)
		r.flow.leaveWaits(err)
		r.flow.awaitSteps()
		if err == nil {
			r.flow.locked(func() { err = r.flow.unawaited })
			if err != nil && context.Cause(r.ctx) == ErrWorkerStopped {
				cause = ErrWorkerStopped
			}
		}
		release()
		r.keepResult(err, cause)
		r.conclude(err, cause, r.finish)
	})
}

func (r *run) readCheckpoint() {
	r.checkpoint.data, r.checkpoint.misfit = takeMisfit(r.job.Checkpoint)
	r.job.Checkpoint = r.checkpoint.data
}

// conclude protects decide, since the error's methods and the predicate are users' code too.
func (r *run) conclude(err, cause error, done func(*worker.Ending)) {
	var e *worker.Ending
	protect(func() error { e = r.decide(err, cause); return nil }, func(another error) {
		if another != nil {
			e = r.failed(unhandledText(err, another), worker.BoardsDelay)
		}
		done(e)
	})
}

func unhandledText(err, another error) string {
	return fmt.Sprintf("an error of the type %T could not be handled: %v", err, another)
}

// limitStretches ends a run once its handler has spent the time limit outside steps and waits, in one piece.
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

// keepResult keeps what a child has returned. If it turns out to be cancelled, its caller's OnTrash job needs that.
func (r *run) keepResult(err, cause error) {
	f := &r.flow
	if r.job.CalledBy == nil || err != nil || (cause != nil && !errors.Is(cause, ErrClaimLost)) {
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

// finish takes nil if the claim is lost.
func (r *run) finish(e *worker.Ending) {
	r.end()
	r.loop.finished <- worker.FinishedRun{Work: &r.work, Ending: e}
}

func (r *run) end() {
	r.output.Load().flush()
	r.cancel(nil)
	r.flow.leave(func() { r.flow.isRunning = false })
}

// callee is a run or a batch.
type callee interface{ call(context.Context) error }

func callThrough(ctx context.Context, middleware []Middleware, job *JobInfo, last callee) error {
	if len(middleware) == 0 {
		return last.call(ctx)
	}
	return middleware[0](ctx, job, func(ctx context.Context) error { return callThrough(ctx, middleware[1:], job, last) })
}

func (r *run) call(ctx context.Context) error {
	result, err := r.handler.call(ctx, r)
	if err != nil {
		// A middleware may hide the error, or call again.
		r.flow.locked(func() { r.flow.followUps = nil })
		return err
	}
	return r.setResult(result)
}

func (r *run) setResult(result any) (err error) {
	if r.result, err = encodeValue(result, "the result"); err != nil {
		return final(fmt.Errorf("the task has run, but its outcome can't be stored: %w", err))
	}
	return nil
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
	if e := r.flow.suspension(); e != nil {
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
	if e := r.flow.heldFor(err, text); e != nil {
		return e
	}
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
