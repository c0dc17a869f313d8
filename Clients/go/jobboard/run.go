package jobboard

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/guess"
	"jobboard.example/jobboard.git/Clients/go/internal/jsontext"
)

// run is one claim of a job, and the call of its handler.
type run struct {
	loop    *workerLoop
	ledger  *ledger
	job     *JobInfo
	handler *handler
	ctx     context.Context
	cancel  context.CancelCauseFunc
	root    scope
	result  json.RawMessage
	misfit  misfit
	// work belongs to the core.
	work work
	// hasProgressed is set once it has recorded a step.
	hasProgressed atomic.Bool
	// hasNoHookAbove is set after its time limit, once its callers are known to have no OnTrash job.
	hasNoHookAbove atomic.Bool
	versioning     sync.Mutex

	// mu guards the rest, the journal and the scopes, since a handler may have several goroutines.
	mu          sync.Mutex
	followUps   []NewJob
	journal     *journal
	hasReturned bool
	activity    activity
	blocking    blocking
	// continuation has the details with which the job starts again.
	continuation *json.RawMessage
	failedSteps  []failedSteps
	// failedChildren has the steps of the last call that has failed. hasStepFailed is set if the latest step since has too.
	failedChildren []string
	hasStepFailed  bool
	// stepErrors has the errors of steps' functions, which are not recorded.
	stepErrors []error
	// isRunning is set until the handler's ending is known, and isUnreported if the cluster has not taken that.
	isRunning, isUnreported bool
	// openSteps has the steps whose functions are running. stepsEnded, if set, is closed when there are none left.
	openSteps  map[string]openStep
	stepsEnded chan struct{}
	// saving orders the writes of the checkpoint, each of which replaces all of it.
	saving     sync.Mutex
	checkpoint json.RawMessage
}

// scope is the part of a run that a context belongs to: the handler, a branch of Parallel, or a step's function.
type scope struct {
	run  *run
	step string
	// awaited has the waits that keep it from going on.
	awaited []*wait
	// own is the branch that it was made for, and goroutines has those that were started there, by id.
	own        branch
	goroutines map[string]*branch
}

type scopeKey struct{}

func scopeOf(ctx context.Context) *scope {
	s, _ := ctx.Value(scopeKey{}).(*scope)
	return s
}

func newRun(loop *workerLoop, claims *ledger, job *JobInfo) *run {
	r := &run{loop: loop, ledger: claims, job: job, handler: loop.worker.handler(job.Name)}
	r.work = work{job: job, run: r, hasTask: r.handler != nil}
	r.root.run = r
	r.ctx, r.cancel = context.WithCancelCause(context.WithValue(loop.base, scopeKey{}, &r.root))
	return r
}

func (r *run) logger() *slog.Logger { return r.loop.log.With("task", r.job.Name, "job", r.job.UUID) }

func (r *run) guesses() guess.Guesser { return r.loop.worker.guesses }

func (r *run) execute() {
	r.checkpoint, r.misfit = takeMisfit(r.job.Checkpoint)
	r.job.Checkpoint = r.checkpoint
	ctx := r.ctx
	release := func() {}
	if limit := r.handler.timeLimit; limit > 0 {
		// The run's own context is ended too, since that is what the loop watches.
		limited, cancel := context.WithTimeoutCause(ctx, limit, ErrTimeLimit)
		stop := context.AfterFunc(limited, func() { r.cancel(context.Cause(limited)) })
		ctx = limited
		release = func() { stop(); cancel() }
	}
	protect(func() error { return r.call(ctx, r.loop.config.Middleware) }, func(err error) {
		cause := context.Cause(ctx)
		r.leaveWaits(err)
		r.awaitSteps()
		release()
		// The error's methods and the predicate are users' code too.
		var e *ending
		protect(func() error { e = r.decide(err, cause); return nil }, func(another error) {
			if another != nil {
				e = r.failed(fmt.Sprintf("an error of the type %T could not be handled: %v", err, another), boardsDelay)
			}
			r.finish(e)
		})
	})
}

// finish takes nil if the claim is lost.
func (r *run) finish(e *ending) {
	r.cancel(nil)
	r.leave(func() { r.isRunning = false })
	r.loop.finished <- finishedRun{&r.work, e}
}

func (r *run) call(ctx context.Context, middleware []Middleware) error {
	if len(middleware) > 0 {
		return middleware[0](ctx, r.job, func(ctx context.Context) error { return r.call(ctx, middleware[1:]) })
	}
	var result any
	var err error
	guess.Directly(func() { result, err = r.handler.call(ctx, r.job) })
	if err != nil {
		r.mu.Lock()
		defer r.mu.Unlock()
		// A middleware may hide the error, or call again.
		r.followUps = nil
		return err
	}
	if r.result, err = encodeValue(result, "the result"); err != nil {
		return Reject(fmt.Errorf("the task has run, but its outcome can't be stored: %w", err))
	}
	return nil
}

// decide takes the handler's error, and the cause with which its context had ended, if any.
func (r *run) decide(err, cause error) *ending {
	if cause != nil {
		r.logVerdict(cause)
		return r.verdict(cause)
	}
	// What a handler or a middleware makes of a wait that has not ended isn't a result.
	if e := r.suspension(err); e != nil {
		if !errors.Is(err, ErrSuspended) {
			r.logger().Warn("the job is suspended, although its handler has not returned ErrSuspended", "error", err)
		}
		r.warnOfLeftBranches()
		return e
	}
	if err == nil {
		r.warnOfLeftBranches()
		return r.completed()
	}
	text := fmt.Sprint(err)
	if retry := (*retryError)(nil); errors.As(err, &retry) {
		if retry.isMisfit {
			return r.misfitted(text)
		}
		if retry.cause == nil {
			return abandon(r.job, retry.delay, false)
		}
		return r.withUnhandled(err, r.failed(text, retry.delay))
	}
	if r.isFinal(err) {
		r.logger().Error("a job has failed, and goes to the trash without a retry", "error", text)
		return r.withUnhandled(err, trash(r.job, text))
	}
	return r.withUnhandled(err, r.failed(text, r.handler.delay(r.failures())))
}

func (r *run) misfitted(text string) *ending {
	r.saving.Lock()
	defer r.saving.Unlock()
	e := delayMisfit(r.job, r.checkpoint, r.misfit, text)
	if e.action == "trash" {
		r.logger().Error("no worker has had code for a job for an hour, so it goes to the trash", "error", text)
	} else {
		r.logger().Warn("the job is delayed, for a worker with other code", "delay", unknownDelay, "error", text)
	}
	return e
}

// verdict is what to report once the handler's context has ended, whatever the handler does.
func (r *run) verdict(cause error) *ending {
	switch cause {
	case ErrClaimLost:
		return nil
	case ErrWorkerStopped:
		return abandon(r.job, boardsDelay, false)
	}
	return fail(r.job, r.timeoutText(), r.handler.delay(r.failures()))
}

func (r *run) logVerdict(cause error) {
	if cause == ErrClaimLost {
		r.logger().Warn("a job has lost its claim")
	} else if cause != ErrWorkerStopped {
		r.logFailure(r.timeoutText())
	}
}

func (r *run) timeoutText() string {
	return fmt.Sprintf("timeout: the handler has exceeded its time limit of %v", r.handler.timeLimit)
}

func (r *run) failed(text string, delay time.Duration) *ending {
	r.logFailure(text)
	return fail(r.job, text, delay)
}

func (r *run) logFailure(text string) {
	message := "a job has failed, and will run again"
	if r.job.MaxFailures > 0 && r.failures()+1 >= r.job.MaxFailures {
		message = "a job has failed, and goes to the trash"
	}
	r.logger().Error(message, "failures", r.job.Failures+1, "error", text)
}

// keepTrying makes a call about the claim, and outlasts an outage for as long as the claim does.
func (r *run) keepTrying(ctx context.Context, call func() *Error) error {
	for {
		err := call()
		if err.isClaimLost() {
			r.cancel(ErrClaimLost)
			return fmt.Errorf("%w: %w", ErrClaimLost, err)
		}
		if !err.isTransient() && !err.has(ErrReadOnly, ErrBadAnswer) {
			return err.orNil()
		}
		if r.ctx.Err() != nil || !sleep(ctx, backoff(5)) {
			return err
		}
	}
}

// perform applies an operation that has begun with `about`. It must be safe to repeat.
func (r *run) perform(ctx context.Context, body jsontext.Object) error {
	op := operation{body: body.String("who", r.loop.session.who).End()}
	return r.keepTrying(ctx, func() *Error {
		err := r.loop.cluster.share(ctx, op).Err
		r.loop.warnIfFull(r.job, err)
		return err
	})
}
