package jobboard

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/worker"
)

// batchRun is the call of a handler for a batch. Each job has a run for its claim and its ending, but that is not executed.
type batchRun struct {
	loop    *workerLoop
	handler *handler
	work    *worker.Work
	// job stands for the batch where there is room for only one.
	job *JobInfo
	// runs has one for each of the work's members. The handler is given those that still had their claims at the start.
	runs, given []*run
	// ctx has the batch instead of a scope.
	ctx    context.Context
	cancel context.CancelCauseFunc
}

func batchOf(ctx context.Context) *batchRun {
	b, _ := ctx.Value(scopeKey{}).(*batchRun)
	return b
}

// prepareForBatch lets a job of such a task be gathered, or gives it its ending if its details don't fit.
func (r *run) prepareForBatch() {
	if r.handler == nil || r.handler.batch == nil || r.work.Kept != nil {
		return
	}
	r.readCheckpoint()
	r.item = &batchItem{}
	protect(func() (err error) {
		if r.item.details, err = r.handler.batch.decode(r.job.RawDetails); err != nil {
			return r.misfitDetails(err)
		}
		return nil
	}, func(err error) {
		if err == nil {
			r.work.Batch = r.handler.batchRules(r.job)
		} else {
			r.conclude(err, nil, func(e *worker.Ending) { r.work.Kept = e })
		}
	})
}

func (r *run) isLost() bool { return context.Cause(r.ctx) == ErrClaimLost }

func (l *workerLoop) performOnBatch(a worker.Action) {
	b, _ := a.Work.Run.(*batchRun)
	switch a.Kind {
	case worker.DoStart:
		b = newBatchRun(l, a.Work)
		a.Work.Run = b
		go b.execute()
	case worker.DoEnd:
		b.cancel(a.Cause)
	case worker.DoForget:
		b.logger().Warn(stuckWarning, "cause", a.Cause)
		b.logVerdict(a.Cause)
	}
}

func newBatchRun(l *workerLoop, w *worker.Work) *batchRun {
	b := &batchRun{loop: l, work: w, job: &JobInfo{Name: w.Job.Name, Board: w.Job.Board}}
	for _, member := range w.Members {
		r := member.Run.(*run)
		r.flow.isRunning = true
		b.runs = append(b.runs, r)
	}
	b.handler = b.runs[0].handler
	b.given = slices.DeleteFunc(slices.Clone(b.runs), (*run).isLost)
	b.ctx, b.cancel = context.WithCancelCause(context.WithValue(l.base, scopeKey{}, b))
	return b
}

func (b *batchRun) logger() *slog.Logger {
	return b.loop.log.With("task", b.job.Name, "jobs", len(b.given))
}

// noticeEnd tells the core if the handler's context has ended.
func (b *batchRun) noticeEnd() {
	l := b.loop
	if b.work.Cause != nil {
		return
	}
	switch cause := context.Cause(b.ctx); cause {
	case ErrClaimLost:
		l.feed(func(now time.Time) []worker.Action { return l.core.Lost(b.work, now) })
	case ErrTimeLimit:
		b.work.MayHaveHookAbove = slices.ContainsFunc(b.given, func(r *run) bool { return r.job.CalledBy != nil })
		l.feed(func(now time.Time) []worker.Action { return l.core.TimedOut(b.work, b.verdict(cause), now) })
	}
}

func (b *batchRun) execute() {
	if len(b.given) == 0 {
		b.finish(nil, ErrClaimLost)
		return
	}
	go b.awaitLosses()
	if limit := b.handler.timeLimit; limit > 0 {
		defer time.AfterFunc(limit, func() { b.cancel(ErrTimeLimit) }).Stop()
	}
	protect(func() error { return callThrough(b.ctx, b.loop.config.Middleware, b.job, b) }, func(err error) {
		b.finish(err, context.Cause(b.ctx))
	})
}

func (b *batchRun) awaitLosses() {
	for _, r := range b.given {
		select {
		case <-r.ctx.Done():
		case <-b.ctx.Done():
			return
		}
	}
	b.cancel(ErrClaimLost)
}

func (b *batchRun) call(ctx context.Context) error {
	// A middleware may call again.
	for _, r := range b.given {
		r.item.result, r.item.err = nil, nil
	}
	return b.handler.batch.call(ctx, b.given)
}

// finish takes the handler's error, and the cause with which its context had ended, if any.
func (b *batchRun) finish(err, cause error) {
	b.cancel(nil)
	var e *worker.Ending
	// Users' code may exit the goroutine below. The heartbeats then find the claims, and abandon them.
	defer func() {
		for _, r := range b.runs {
			r.end()
		}
		b.loop.finished <- worker.FinishedRun{Work: b.work, Ending: e}
	}()
	switch {
	case cause != nil:
		b.logVerdict(cause)
		e = b.verdict(cause)
	case err != nil && len(b.given) > 1:
		// The error's methods are users' code too.
		protect(func() error { e = b.failAll(err); return nil }, func(another error) {
			if another != nil {
				e = b.failAll(errors.New(unhandledText(err, another)))
			}
		})
	default:
		e = b.endings(func(r *run) *worker.Ending { return r.ownEnding(err) })
	}
}

// ownEnding takes the handler's error, if the job was alone.
func (r *run) ownEnding(err error) (e *worker.Ending) {
	if err == nil {
		err = r.item.err
	}
	if err == nil {
		protect(func() error { return r.setResult(r.item.result) }, func(problem error) { err = problem })
	}
	r.conclude(err, nil, func(decided *worker.Ending) { e = decided })
	return e
}

// endings leaves out the jobs whose claims are lost.
func (b *batchRun) endings(of func(*run) *worker.Ending) *worker.Ending {
	e := &worker.Ending{Parts: make([]*worker.Ending, len(b.runs))}
	for i, r := range b.runs {
		if !r.isLost() {
			e.Parts[i] = of(r)
		}
	}
	return e
}

// failAll trashes no job, since the error may be another's fault.
func (b *batchRun) failAll(err error) *worker.Ending {
	retry := (*retryError)(nil)
	if errors.As(err, &retry) && retry.cause == nil {
		return b.endings(func(r *run) *worker.Ending { return r.decide(err, nil) })
	}
	text := fmt.Sprint(err)
	b.logFailure(text)
	return b.endings(func(r *run) *worker.Ending {
		if retry != nil {
			return worker.Fail(&r.held, text, retry.delay)
		}
		return worker.Fail(&r.held, text, r.delay(r.handler, r.failures(), err))
	})
}

func (b *batchRun) verdict(cause error) *worker.Ending {
	return b.endings(func(r *run) *worker.Ending { return r.verdict(cause) })
}

func (b *batchRun) logVerdict(cause error) {
	if cause == ErrClaimLost {
		b.logger().Warn("all jobs of a batch have lost their claims")
	} else if cause == ErrTimeLimit {
		b.logFailure(b.given[0].timeoutText())
	}
}

func (b *batchRun) logFailure(text string) {
	if len(b.given) == 1 {
		b.given[0].logFailure(text)
	} else {
		b.logger().Error("a batch has failed, and its jobs will run again", "first", b.given[0].job.UUID, "error", text)
	}
}
