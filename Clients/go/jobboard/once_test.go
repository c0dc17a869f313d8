package jobboard_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"jobboard.example/jobboard.git/Clients/go/jobboard"
	"jobboard.example/jobboard.git/Clients/go/jobboardtest"
)

var once = jobboard.AtMostOnce()

func TestWhateverWouldRepeatAHandlerTrashesItsJobUntilARestore(t *testing.T) {
	failingStep := func(options ...jobboard.HandlerOption) func(context.Context) error {
		return func(ctx context.Context) error { return new(effects).step(ctx, "step", 1, options...) }
	}
	for reason, first := range map[string]func(context.Context) error{
		"boom":                               func(context.Context) error { return errBoom },
		"panic: oops":                        func(context.Context) error { panic("oops") },
		"0s (but the task has the option At": func(context.Context) error { return jobboard.Retry(0) },
		"boom (but the task has the option":  func(context.Context) error { return jobboard.RetryAfter(0, errBoom) },
		"AtMostOnce can't wait":              func(ctx context.Context) error { return jobboard.Sleep(ctx, "nap", 0) },
		"or call children":                   func(ctx context.Context) error { _, err := undo.Call(ctx, "c", nil); return err },
		"AtMostOnce can't continue":          func(ctx context.Context) error { return jobboard.ContinueWith(ctx, 1) },
		`"step" has failed: boom`:            failingStep(),
		"steps can't have a backoff":         failingStep(noBackoff),
	} {
		t.Run(reason, func(t *testing.T) {
			t.Parallel()
			ctx, client := setUp(t)
			var e effects
			start(t, workerWith(client, func(ctx context.Context, job *job) (any, error) {
				if job.Failures+1 != job.MaxFailures {
					return nil, fmt.Errorf("the handler can't tell its last attempt from a limit of %d", job.MaxFailures)
				}
				if e.add("run") == 1 {
					return nil, first(ctx)
				}
				return "paid", nil
			}, once))
			handle := must(echo.Post(ctx, client, nil))
			contains(t, trashed(ctx, t, handle).LastFailure, reason)
			equal(t, e.String(), "run")
			equal(t, client.Restore(ctx, handle.UUID, jobboard.RestoreOptions{}), nil)
			equal(t, must(handle.Result(ctx)), "paid")
		})
	}
}

func TestATimeLimitTrashesAJobThatRunsAtMostOnce(t *testing.T) {
	var e effects
	ctx, handle := runOne(t, func(ctx context.Context, _ *job) (any, error) {
		e.add("run")
		<-ctx.Done()
		return nil, nil
	}, once, jobboard.TimeLimit(time.Second))
	contains(t, trashed(ctx, t, handle).LastFailure, "timeout: ")
	// On a slow machine, the limit can pass before the handler starts.
	equal(t, e.add("run") <= 2, true)
}

func TestASingleStepCannotRunAtMostOnce(t *testing.T) {
	var e effects
	ctx, handle := runOne(t, func(ctx context.Context, _ *job) (any, error) { return nil, e.step(ctx, "pay", 0, once) })
	contains(t, trashed(ctx, t, handle).LastFailure, "AtMostOnce is for a whole task")
	equal(t, e.String(), "")
}

func TestAMiddlewareCanPutOffAHandlerThatRunsAtMostOnceButNotRepeatIt(t *testing.T) {
	t.Parallel()
	ctx, client := setUp(t)
	var e effects
	worker := newWorker(client, func(ctx context.Context, _ *jobboard.JobInfo, next func(context.Context) error) error {
		if e.add("claim") == 1 {
			return jobboard.Retry(0)
		}
		_ = next(ctx)
		return next(ctx)
	})
	echo.Handle(worker, func(context.Context, *job) (any, error) { return e.add("run"), errBoom }, once)
	start(t, worker)
	contains(t, trashed(ctx, t, must(echo.Post(ctx, client, nil))).LastFailure, "AtMostOnce; the handler had failed: boom")
	equal(t, e.String(), "claim claim run")
}

func TestAClusterThatRefusesAtMostOnceGetsItsJobsBackUnstarted(t *testing.T) {
	t.Parallel()
	for code, status := range map[string]int{"invalid_argument": 400, "unsupported": 501} {
		var log logBook
		refusal := fmt.Sprintf(`{"code": %q, "outcome": "not_applied", "message": "no"}`, code)
		ctx, client := setUp(t, log.attach, refusing(t, `"at_most_once"`, status, refusal))
		var e effects
		worker := workerWith(client, func(context.Context, *job) (any, error) { return e.add("run"), nil }, once)
		must(client.Post(ctx, echo.Job(1), echo.Job(2)))
		jobboardtest.RunUntilIdle(t, worker)
		jobs := collect(client.Jobs(ctx, jobboard.JobQuery{}))
		for _, job := range jobs {
			equal(t, []any{job.Claims, job.Failures, job.NotBefore.After(job.LastModified)}, []any{0, 0, true})
		}
		equal(t, []any{len(jobs), e.String(), log.count("refused AtMostOnce")}, []any{2, "", 1})
	}
}

func TestARefusedOutcomeKeepsItsLastClaimOrIsKeptForARestore(t *testing.T) {
	for _, stops := range []bool{false, true} {
		t.Run(fmt.Sprint(stops), func(t *testing.T) {
			t.Parallel()
			var log logBook
			ctx, client := setUp(t, log.attach)
			later := undo.Job(nil, jobboard.Key("k"), jobboard.OnConflict(jobboard.ConflictRefuse), jobboard.Delay(time.Hour))
			holder := must(client.Post(ctx, later))[0]
			var e effects
			worker := workerWith(client, func(ctx context.Context, _ *job) (any, error) {
				e.add("run")
				return "paid", jobboard.FollowUp(ctx, later)
			}, once)
			stop := start(t, worker)
			handle := must(echo.Post(ctx, client, nil, jobboard.MaxFailures(1), jobboard.Group("g")))
			eventually(t, "the refusal", func() bool { return log.count("the worker keeps it") > 0 })
			if stops {
				stop()
				contains(t, trashed(ctx, t, handle).LastFailure, "kept for a restore")
			}
			equal(t, client.Cancel(ctx, holder.UUID), nil)
			if stops {
				equal(t, client.Restore(ctx, handle.UUID, jobboard.RestoreOptions{}), nil)
				start(t, worker)
			}
			equal(t, []any{must(handle.Result(ctx)), e.String()}, []any{"paid", "run"})
		})
	}
}

func TestAStoppingWorkerStillStartsTheStepsOfALastClaim(t *testing.T) {
	t.Parallel()
	ctx, client := setUp(t)
	handle := must(echo.Post(ctx, client, nil))
	running, stop := context.WithCancel(ctx)
	defer stop()
	worker := jobboard.NewWorker(client, jobboard.WorkerConfig{TTL: timeout, Grace: timeout})
	echo.Handle(worker, func(ctx context.Context, _ *job) (any, error) {
		stop()
		return "paid", new(effects).step(ctx, "pay", 0)
	}, once)
	equal(t, worker.Run(running), nil)
	equal(t, must(handle.Result(ctx)), "paid")
}

func TestAStoppingWorkerStartsNoHandlerThatRunsAtMostOnce(t *testing.T) {
	t.Parallel()
	ctx, client := setUp(t)
	handle := must(echo.Post(ctx, client, nil))
	running, stop := context.WithCancel(ctx)
	defer stop()
	var e effects
	worker := newWorker(client, func(ctx context.Context, _ *jobboard.JobInfo, next func(context.Context) error) error {
		stop()
		return next(ctx)
	})
	echo.Handle(worker, func(context.Context, *job) (any, error) { return e.add("run"), nil }, once)
	equal(t, worker.Run(running), nil)
	job := must(handle.Job(ctx))
	equal(t, []any{job.State, job.Failures, e.String()}, []any{jobboard.Unclaimed, 0, ""})
}

func TestAHandlerThatRunsAtMostOnceIsNotSpentOnAnEndedContext(t *testing.T) {
	t.Parallel()
	ctx, client := setUp(t)
	worker := newWorker(client, func(ctx context.Context, job *jobboard.JobInfo, next func(context.Context) error) error {
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		if job.Failures == 0 {
			cancel()
		}
		if err := next(ctx); err != nil {
			return jobboard.RetryAfter(0, err)
		}
		return nil
	})
	echo.Handle(worker, func(ctx context.Context, _ *job) (any, error) { return "paid", ctx.Err() }, once)
	start(t, worker)
	equal(t, must(must(echo.Post(ctx, client, nil)).Result(ctx)), "paid")
}

func TestAnyRefusalOfALastClaimIsLoggedOnce(t *testing.T) {
	t.Parallel()
	var log logBook
	refusal := `{"code": "forbidden", "outcome": "not_applied", "message": "no"}`
	ctx, client := setUp(t, log.attach, refusing(t, `"at_most_once"`, 403, refusal))
	var e effects
	must(client.Post(ctx, echo.Job(1), echo.Job(2)))
	jobboardtest.RunUntilIdle(t, workerWith(client, func(context.Context, *job) (any, error) { return e.add("run"), nil }, once))
	equal(t, []any{e.String(), log.count("refused AtMostOnce")}, []any{"", 1})
}
