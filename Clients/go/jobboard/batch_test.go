package jobboard_test

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/testmode"
	"jobboard.example/jobboard.git/Clients/go/jobboard"
)

var double = jobboard.NewTask[int, int]("double")

type doubles = []*jobboard.BatchJob[int, int]

func postDoubles(ctx context.Context, client *jobboard.Client, count int, options ...jobboard.Option) []jobboard.Posted {
	var jobs []jobboard.NewJob
	for i := range count {
		jobs = append(jobs, double.Job(i, options...))
	}
	return must(client.Post(ctx, jobs...))
}

func runUntilIdle(ctx context.Context, t *testing.T, worker *jobboard.Worker) {
	t.Helper()
	is(t, worker.Run(testmode.With(ctx)), nil)
}

func TestEachJobOfABatchHasItsOwnOutcome(t *testing.T) {
	t.Parallel()
	ctx, client := setUp(t)
	misfit := must(jobboard.NewTask[string, int]("double").Post(ctx, client, "one", jobboard.MaxFailures(0)))
	posted := postDoubles(ctx, client, 30)
	var seen effects
	worker := newWorker(client, func(ctx context.Context, job *jobboard.JobInfo, next func(context.Context) error) error {
		seen.add(fmt.Sprint(job.Name, job.UUID, len(jobboard.CurrentBatch(ctx))))
		return next(ctx)
	})
	double.HandleBatch(worker, 100, func(_ context.Context, jobs doubles) error {
		slices.Reverse(jobs)
		for _, job := range jobs {
			errs := map[int]error{1: errBoom, 2: jobboard.Reject(errBoom), 3: jobboard.Retry(time.Hour)}
			if job.Details != 4 {
				job.SetResult(2 * job.Details)
				job.SetError(errs[job.Details])
			}
		}
		return nil
	}, jobboard.BatchWait(time.Hour), jobboard.BackoffList(time.Hour))
	runUntilIdle(ctx, t, worker)
	equal(t, seen.String(), "double30")
	for i, want := range map[int]string{1: "UNCLAIMED 1", 2: "TRASHED 0", 3: "UNCLAIMED 0", 4: "COMPLETE 0"} {
		job := must(client.Job(ctx, posted[i].UUID))
		equal(t, fmt.Sprint(job.State, " ", job.Failures), want)
	}
	equal(t, must(double.Lookup(client, posted[4].UUID).Result(ctx)), 0)
	equal(t, must(double.Lookup(client, posted[29].UUID).Result(ctx)), 58)
	contains(t, must(misfit.Job(ctx)).LastFailure, "can't read the details")
}

func TestAFailureOfABatchIsThatOfAllItsJobs(t *testing.T) {
	for want, fail := range map[string]func(context.Context) error{
		"1 panic: boom": func(context.Context) error { panic("boom") },
		"1 timeout":     func(ctx context.Context) error { <-ctx.Done(); return nil },
		"1 boom":        func(context.Context) error { return jobboard.Reject(errBoom) },
		"0 ":            func(context.Context) error { return jobboard.Retry(time.Hour) },
		"1 jobboard: Emit is not possible in the handler of a batch": func(ctx context.Context) error {
			return jobboard.Emit(ctx, "topic", 1)
		},
	} {
		t.Run(want, func(t *testing.T) {
			t.Parallel()
			ctx, client := setUp(t)
			posted, worker := postDoubles(ctx, client, 2), newWorker(client)
			options := []jobboard.HandlerOption{jobboard.BackoffList(time.Hour)}
			if want == "1 timeout" {
				options = append(options, jobboard.TimeLimit(time.Millisecond))
			}
			double.HandleBatch(worker, 2, func(ctx context.Context, jobs doubles) error {
				jobs[0].SetResult(1)
				return fail(ctx)
			}, options...)
			runUntilIdle(ctx, t, worker)
			for _, each := range posted {
				job := must(client.Job(ctx, each.UUID))
				contains(t, fmt.Sprint(job.State, " ", job.Failures, " ", job.LastFailure), "UNCLAIMED "+want)
			}
		})
	}
}

func TestAJobThatCantLoseAnotherClaimRunsAloneAndMayPost(t *testing.T) {
	t.Parallel()
	ctx, client := setUp(t)
	postDoubles(ctx, client, 2, jobboard.MaxLostClaims(1))
	worker := newWorker(client)
	double.HandleBatch(worker, 2, func(ctx context.Context, jobs doubles) error {
		_, err := echo.Post(ctx, client, len(jobs), jobboard.Delay(time.Hour))
		return err
	})
	runUntilIdle(ctx, t, worker)
	equal(t, must(client.Count(ctx, jobboard.CountQuery{Filter: "name=echo"})), 2)
}

func TestTheLargestBatchesLeaveRoomForOtherTasks(t *testing.T) {
	t.Parallel()
	var logged logBook
	ctx, client := setUp(t, logged.attach)
	postDoubles(ctx, client, 1100)
	other, worker := must(echo.Post(ctx, client, nil)), newWorker(client)
	var sizes effects
	var hasRun sync.WaitGroup
	hasRun.Add(1)
	echo.Handle(worker, func(context.Context, *job) (any, error) { hasRun.Done(); return nil, nil })
	double.HandleBatch(worker, 1000, func(_ context.Context, jobs doubles) error {
		sizes.add(fmt.Sprint(len(jobs)))
		hasRun.Wait()
		return nil
	})
	runUntilIdle(ctx, t, worker)
	must(other.Result(ctx))
	contains(t, sizes.String(), "985")
	equal(t, []any{must(client.Count(ctx, jobboard.CountQuery{})), logged.count("level=")}, []any{0, 0})
}

func TestWhatCantWorkWithBatchesIsRefused(t *testing.T) {
	_, client := setUp(t)
	declare := func(size int, option jobboard.Option, options ...jobboard.HandlerOption) func() {
		return func() { jobboard.NewTask[int, int]("t", option).HandleBatch(newWorker(client), size, nil, options...) }
	}
	var none jobboard.Option
	for want, call := range map[string]func(){
		"got 1":             declare(1, none),
		"got 1001":          declare(1001, none),
		"BatchWait must":    declare(2, none, jobboard.BatchWait(-time.Second)),
		"AtMostOnce":        declare(2, none, jobboard.AtMostOnce()),
		"Attempts":          declare(2, none, jobboard.Attempts(2)),
		"a MaxFailures":     declare(2, jobboard.MaxFailures(1)),
		"MaxLostClaims":     declare(2, jobboard.MaxLostClaims(1)),
		"needs HandleBatch": func() { double.Handle(newWorker(client), nil, jobboard.BatchWait(0)) },
	} {
		t.Run(want, func(t *testing.T) {
			defer func() { contains(t, fmt.Sprint(recover()), want) }()
			call()
		})
	}
}
