package jobboard_test

import (
	"context"
	"testing"
	"time"

	"jobboard.example/jobboard.git/Clients/go/jobboard"
)

func TestAHandlerThatExpectsItsLastFailureIsWarnedIfTheJobGoesOn(t *testing.T) {
	t.Parallel()
	for _, isDefault := range []bool{true, false} {
		var log logBook
		ctx, client := setUp(t, log.attach)
		worker := newWorker(client)
		echo.Handle(worker, func(ctx context.Context, job *job) (any, error) {
			if job.Failures >= job.MaxFailures {
				return "shipped", nil
			}
			if job.Failures+1 == job.MaxFailures {
				must(jobboard.Step(ctx, "refund", func(context.Context) (int, error) { return 1, nil }))
			}
			return nil, errBoom
		}, jobboard.Backoff(0, 0))
		start(t, worker)
		if isDefault {
			equal(t, must(must(echo.Post(ctx, client, nil)).Result(ctx)), "shipped")
			equal(t, log.count("set MaxFailures"), 1)
		} else {
			trashed(ctx, t, must(echo.Post(ctx, client, nil, jobboard.MaxFailures(20))))
			equal(t, log.count("set MaxFailures"), 0)
		}
	}
}

func TestAWorkerWarnsIfTheEnvironmentShortensItsGracePeriod(t *testing.T) {
	for _, each := range []struct {
		variable string
		grace    time.Duration
		warnings int
	}{{"1s", 0, 1}, {"1s", time.Second, 0}, {"1m", 0, 0}} {
		t.Setenv("JOBBOARD_WORK_DRAIN", each.variable)
		var log logBook
		ctx, client := setUp(t, log.attach)
		worker := jobboard.NewWorker(client, jobboard.WorkerConfig{Grace: each.grace, TTL: timeout})
		echo.Handle(worker, func(context.Context, *job) (any, error) { return nil, nil })
		stop := start(t, worker)
		must(must(echo.Post(ctx, client, nil)).Result(ctx))
		stop()
		equal(t, log.count("JOBBOARD_WORK_DRAIN"), each.warnings)
	}
}
