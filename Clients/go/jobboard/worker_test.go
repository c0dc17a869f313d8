package jobboard_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"runtime"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"jobboard.example/jobboard.git/Clients/go/jobboard"
)

type brokenError struct{}

func (brokenError) Error() string { panic("in Error") }
func (brokenError) Unwrap() error { panic("in Unwrap") }

type brokenResult struct{}

func (brokenResult) MarshalJSON() ([]byte, error) { panic("in MarshalJSON") }

func TestEveryWayToFailAffectsOnlyItsJob(t *testing.T) {
	t.Parallel()
	type handler = func(context.Context) (any, error)
	exit := func(context.Context) error { runtime.Goexit(); return nil }
	failing := func(err error) handler { return func(context.Context) (any, error) { return nil, err } }
	cases := map[string]struct {
		handler  handler
		failures int
		texts    []string
	}{
		"panic":  {func(context.Context) (any, error) { panic("boom") }, 2, []string{"panic: boom", "worker_test.go:"}},
		"nil":    {func(context.Context) (any, error) { return *(*int)(nil), nil }, 2, []string{"nil pointer"}},
		"goexit": {func(ctx context.Context) (any, error) { return nil, exit(ctx) }, 2, []string{"Goexit", "worker_test.go:"}},
		"step": {func(ctx context.Context) (any, error) {
			return jobboard.Step(ctx, "s", func(context.Context) (any, error) { panic("in a step") })
		}, 0, []string{"panic: in a step"}},
		"branch":   {func(ctx context.Context) (any, error) { return nil, jobboard.Parallel(ctx, exit) }, 2, []string{"Goexit"}},
		"marshal":  {func(context.Context) (any, error) { return brokenResult{}, nil }, 2, []string{"in MarshalJSON"}},
		"long":     {failing(errors.New(strings.Repeat("é\xff\x00", 9000))), 2, []string{"[...]"}},
		"empty":    {failing(errors.New("")), 2, []string{"without a message"}},
		"later":    {failing(jobboard.RetryAfter(0, errBoom)), 2, []string{"boom"}},
		"result":   {func(context.Context) (any, error) { return make(chan int), nil }, 0, []string{"can't be stored"}},
		"rejected": {failing(fmt.Errorf("x: %w", jobboard.Reject(errBoom))), 0, []string{"x: boom"}},
		"final":    {failing(errBoom), 0, []string{"boom"}},
		"error":    {failing(brokenError{}), 1, []string{"could not be handled"}},
	}
	ctx, client := setUp(t)
	worker := newWorker(client)
	echo.Handle(worker, func(ctx context.Context, job *job) (any, error) {
		if each, ok := cases[job.Details.(string)]; ok {
			return each.handler(ctx)
		}
		return job.Details, nil
	}, jobboard.Backoff(0, 0), jobboard.RetryIf(func(err error) bool { return !errors.Is(err, errBoom) }))
	start(t, worker)
	for name, each := range cases {
		limit := jobboard.MaxFailures(cmp.Or(each.failures, 2))
		job := trashed(ctx, t, must(echo.Post(ctx, client, name, limit)))
		contains(t, job.LastFailure, each.texts...)
		equal(t, []any{name, job.Failures}, []any{name, each.failures})
	}
	equal(t, must(must(echo.Post(ctx, client, "fine")).Result(ctx)), "fine")
}

func TestATimeLimitFailsTheJobWhateverItsHandlerReturns(t *testing.T) {
	causes := make(chan error, 100)
	ctx, handle := runOne(t, func(ctx context.Context, _ *job) (any, error) {
		<-ctx.Done()
		causes <- context.Cause(ctx)
		return "half done", nil
	}, jobboard.TimeLimit(time.Millisecond), jobboard.Backoff(0, 0))
	contains(t, trashed(ctx, t, handle).LastFailure, "time limit of 1ms")
	is(t, <-causes, jobboard.ErrTimeLimit)
	is(t, <-causes, context.DeadlineExceeded)
}

func TestAHandlerThatIgnoresItsTimeLimitIsReportedAndNotRunTwice(t *testing.T) {
	if testing.Short() {
		t.Skip("it takes 6 s")
	}
	var runs atomic.Int64
	release := make(chan struct{})
	ctx, handle := runOne(t, func(context.Context, *job) (any, error) { runs.Add(1); <-release; return nil, errBoom },
		jobboard.TimeLimit(time.Millisecond), jobboard.Backoff(0, 0))
	var failed time.Time
	eventually(t, "the next claim to be given back", func() bool {
		job := must(handle.Job(ctx))
		if job.Failures == 1 && failed.IsZero() {
			failed = job.LastModified
		}
		return !failed.IsZero() && job.State == jobboard.Unclaimed && job.LastModified.After(failed)
	})
	equal(t, runs.Load(), int64(1))
	close(release)
	equal(t, trashed(ctx, t, handle).Failures, 2)
}

func TestACancelEndsTheHandlersContext(t *testing.T) {
	started := make(chan struct{}, 100)
	causes := make(chan error, 100)
	ctx, handle := runOne(t, func(ctx context.Context, _ *job) (any, error) {
		started <- struct{}{}
		<-ctx.Done()
		causes <- context.Cause(ctx)
		return nil, nil
	})
	<-started
	is(t, handle.Cancel(ctx), nil)
	is(t, <-causes, jobboard.ErrClaimLost)
}

func TestAfterTheGracePeriodJobsReturnWithoutAFailure(t *testing.T) {
	t.Parallel()
	ctx, client := setUp(t)
	worker := jobboard.NewWorker(client, jobboard.WorkerConfig{TTL: timeout, Grace: -1})
	started := make(chan struct{}, 100)
	causes := make(chan error, 100)
	echo.Handle(worker, func(ctx context.Context, _ *job) (any, error) {
		started <- struct{}{}
		<-ctx.Done()
		causes <- context.Cause(ctx)
		return nil, ctx.Err()
	})
	stop := start(t, worker)
	handle := must(echo.Post(ctx, client, nil))
	<-started
	stop()
	is(t, <-causes, jobboard.ErrWorkerStopped)
	eventually(t, "the job's return", func() bool { return must(handle.Job(ctx)).State == jobboard.Unclaimed })
	equal(t, must(handle.Job(ctx)).Failures, 0)
}

func TestAWorkerServesSeveralBoardsWithinItsConcurrency(t *testing.T) {
	t.Parallel()
	ctx, client := setUp(t)
	other := client.Board() + "-other"
	config := jobboard.WorkerConfig{TTL: timeout, Concurrency: 3, Boards: map[string]int{client.Board(): 1, other: 5}}
	worker := jobboard.NewWorker(client, config)
	full := make(chan struct{})
	var running, started atomic.Int64
	echo.Handle(worker, func(_ context.Context, job *job) (any, error) {
		defer running.Add(-1)
		if running.Add(1) > 3 {
			t.Error("too many handlers are running")
		}
		if started.Add(1) == 3 {
			close(full)
		}
		<-full
		return job.Board, nil
	})
	var handles []jobboard.JobHandle[any]
	for range 10 {
		handles = append(handles, must(echo.Post(ctx, client, nil)), must(echo.Post(ctx, client, nil, jobboard.Board(other))))
	}
	start(t, worker)
	for _, handle := range handles {
		equal(t, must(handle.Result(ctx)), handle.Board)
	}
}

func TestMiddlewareWrapsTheHandlerInOrder(t *testing.T) {
	t.Parallel()
	type key struct{}
	adding := func(text string) jobboard.Middleware {
		return func(ctx context.Context, _ *jobboard.JobInfo, next func(context.Context) error) error {
			before, _ := ctx.Value(key{}).(string)
			return next(context.WithValue(ctx, key{}, before+text))
		}
	}
	ctx, client := setUp(t)
	worker := newWorker(client, adding("a"), adding("b"))
	echo.Handle(worker, func(ctx context.Context, _ *job) (any, error) { return ctx.Value(key{}), nil })
	start(t, worker)
	equal(t, must(must(echo.Post(ctx, client, nil)).Result(ctx)), "ab")
}

func TestDetailsThatDoNotFitAreLeftToOtherCodeOrRejected(t *testing.T) {
	t.Parallel()
	ctx, client := setUp(t)
	worker := newWorker(client)
	jobboard.NewTask[int, int]("echo").Handle(worker, func(context.Context, *jobboard.Job[int]) (int, error) { return 0, nil })
	start(t, worker)
	foreign := must(echo.Post(ctx, client, "text", jobboard.MaxFailures(0)))
	contains(t, trashed(ctx, t, foreign).LastFailure, "can't read the details")
	handle := must(echo.Post(ctx, client, "text"))
	eventually(t, "the delay", func() bool { return !must(handle.Job(ctx)).NotBefore.IsZero() })
	equal(t, must(handle.Job(ctx)).Failures, 0)
}

func TestTheTraceHookComesBeforeTheJobsOwnTrace(t *testing.T) {
	t.Parallel()
	type key struct{}
	trace := func(digit string) string {
		return "00-" + strings.Repeat(digit, 32) + "-" + strings.Repeat(digit, 16) + "-01"
	}
	ctx, client := setUp(t, func(config *jobboard.Config) {
		config.Traceparent = func(ctx context.Context) string { text, _ := ctx.Value(key{}).(string); return text }
	})
	worker := newWorker(client)
	later := echo.Job(nil, jobboard.Delay(time.Hour))
	echo.Handle(worker, func(ctx context.Context, _ *job) (any, error) {
		return nil, errors.Join(
			jobboard.FollowUp(ctx, later, later.With(jobboard.Traceparent(""))),
			jobboard.FollowUp(context.WithValue(ctx, key{}, trace("2")), later))
	})
	start(t, worker)
	handle := must(echo.Post(context.WithValue(ctx, key{}, trace("1")), client, nil))
	must(handle.Result(ctx))
	var traces []string
	for _, uuid := range must(handle.Job(ctx)).FollowUps {
		traces = append(traces, must(client.Job(ctx, uuid)).Traceparent)
	}
	equal(t, traces, []string{trace("1"), "", trace("2")})
}

func TestAnInvalidWorkerDoesNotStart(t *testing.T) {
	t.Parallel()
	ctx, client := setUp(t)
	for _, config := range []jobboard.WorkerConfig{
		{Concurrency: -1}, {Concurrency: 1001}, {TTL: 30}, {Boards: map[string]int{"a": 0}}, {Who: "line\nbreak"},
		{Grace: 30},
	} {
		worker := jobboard.NewWorker(client, config)
		echo.Handle(worker, func(context.Context, *job) (any, error) { return nil, nil })
		is(t, worker.Run(ctx), jobboard.ErrInvalidArgument)
	}
	is(t, newWorker(client).Run(ctx), jobboard.ErrInvalidArgument)
}

func TestAWorkerServesTheBoardsOfItsTasks(t *testing.T) {
	t.Parallel()
	ctx, client := setUp(t)
	worker := newWorker(client)
	elsewhere := jobboard.NewTask[any, any]("elsewhere", jobboard.Board(client.Board()+"-other"))
	for _, task := range []jobboard.Task[any, any]{echo, elsewhere} {
		task.Handle(worker, func(_ context.Context, job *job) (any, error) { return job.Board, nil })
	}
	start(t, worker)
	equal(t, must(must(echo.Post(ctx, client, nil)).Result(ctx)), client.Board())
	equal(t, must(must(elsewhere.Post(ctx, client, nil)).Result(ctx)), client.Board()+"-other")
}

func TestWrappingNoErrorGivesNone(t *testing.T) {
	is(t, errors.Join(jobboard.RetryAfter(time.Second, nil), jobboard.Reject(nil), jobboard.Keep(nil)), nil)
}
