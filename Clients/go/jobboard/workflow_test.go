package jobboard_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"jobboard.example/jobboard.git/Clients/go/jobboard"
)

func counting(count *atomic.Int64) func(context.Context) (int64, error) {
	return func(context.Context) (int64, error) { return count.Add(1), nil }
}

func suspended(ctx context.Context, t *testing.T, handle jobboard.JobHandle[any]) (job *jobboard.JobInfo) {
	t.Helper()
	eventually(t, "the suspension", func() bool { job = must(handle.Job(ctx)); return job.Suspended != nil })
	return job
}

func TestAHandlerThatIgnoresTheSuspensionIsSuspendedBeforeItsNextStep(t *testing.T) {
	var count atomic.Int64
	ctx, handle := runOne(t, func(ctx context.Context, _ *job) (any, error) {
		value, _ := jobboard.WaitFor[string](ctx, "go")
		_, _ = jobboard.Step(ctx, "after", counting(&count))
		return value, nil
	})
	equal(t, len(suspended(ctx, t, handle).Steps), 1)
	equal(t, count.Load(), int64(0))
	is(t, handle.Signal(ctx, "go", "now"), nil)
	equal(t, must(handle.Result(ctx)), "now")
	equal(t, count.Load(), int64(1))
}

func TestABranchGoesOnWhileAnotherWaits(t *testing.T) {
	var count atomic.Int64
	ctx, handle := runOne(t, func(ctx context.Context, _ *job) (any, error) {
		branch := func(name string) func(context.Context) error {
			return func(ctx context.Context) error {
				_, _ = jobboard.WaitFor[any](ctx, name)
				_, err := jobboard.Step(ctx, "after "+name, counting(&count))
				return err
			}
		}
		return "both", jobboard.Parallel(ctx, branch("a"), branch("b"))
	})
	waiting := suspended(ctx, t, handle).Suspended
	equal(t, []any{waiting.Count, waiting.All}, []any{2, false})
	is(t, handle.Signal(ctx, "b", nil), nil)
	eventually(t, "the second branch's step", func() bool { return count.Load() == 1 })
	is(t, handle.Signal(ctx, "a", nil), nil)
	equal(t, must(handle.Result(ctx)), "both")
	equal(t, count.Load(), int64(2))
}

func TestAChildStartsWhileAnotherBranchKeepsTheClaim(t *testing.T) {
	childRan := make(chan struct{})
	ctx, handle := runOne(t, func(ctx context.Context, job *job) (result any, err error) {
		if job.CalledBy != nil {
			close(childRan)
			return "child", nil
		}
		err = jobboard.Parallel(ctx,
			func(ctx context.Context) (err error) { result, err = echo.Call(ctx, "child", nil); return err },
			func(context.Context) error { <-childRan; return nil })
		return result, err
	})
	equal(t, must(handle.Result(ctx)), "child")
}

func TestAFailedBranchFailsTheJobAlthoughAnotherWaits(t *testing.T) {
	ctx, handle := runOne(t, func(ctx context.Context, _ *job) (any, error) {
		return nil, jobboard.Parallel(ctx,
			func(ctx context.Context) error { return jobboard.SleepUntil(ctx, "long", time.Now().Add(time.Hour)) },
			func(context.Context) error { return errBoom })
	}, jobboard.Backoff(0, 0))
	equal(t, trashed(ctx, t, handle).LastFailure, "boom")
}

func TestConcurrentStepsRunOnceAcrossAFailure(t *testing.T) {
	var count atomic.Int64
	ctx, handle := runOne(t, func(ctx context.Context, job *job) (any, error) {
		// The first run returns while its steps are still open.
		var begun sync.WaitGroup
		for i := range 20 {
			begun.Add(1)
			go func() {
				done := sync.OnceFunc(begun.Done)
				defer done()
				_, _ = jobboard.Step(ctx, fmt.Sprint(i), func(context.Context) (int64, error) {
					done()
					return count.Add(1), nil
				})
			}()
		}
		begun.Wait()
		if job.Failures == 0 {
			return nil, errBoom
		}
		return nil, nil
	}, jobboard.Backoff(0, 0))
	must(handle.Result(ctx))
	equal(t, count.Load(), int64(20))
}

func TestMistakesTrashTheJobWithAnExplanation(t *testing.T) {
	one := func(context.Context) (any, error) { return 1, nil }
	for want, handler := range map[string]func(context.Context) (any, error){
		"used twice": func(ctx context.Context) (any, error) {
			_, _ = jobboard.Step(ctx, "s", one)
			return jobboard.Step(ctx, "s", one)
		},
		"control characters": func(ctx context.Context) (any, error) { return jobboard.Step(ctx, "a\n", one) },
		"can't wait inside": func(ctx context.Context) (any, error) {
			return jobboard.Step(ctx, "s", func(ctx context.Context) (any, error) { return nil, jobboard.Sleep(ctx, "nap", 0) })
		},
		"would be lost": func(ctx context.Context) (any, error) {
			return jobboard.Step(ctx, "s", func(ctx context.Context) (any, error) {
				return nil, jobboard.FollowUp(ctx, echo.Job(1))
			})
		},
		"couldn't store its result": func(ctx context.Context) (any, error) {
			_, err := jobboard.Step(ctx, "s", func(context.Context) (string, error) { return strings.Repeat("x", 1<<20), nil })
			if jobboard.CurrentJob(ctx).Claims == 1 && errors.Is(err, jobboard.ErrTooLarge) {
				return nil, jobboard.Retry(0)
			}
			return nil, err
		},
		"refused what the job waits for": func(ctx context.Context) (any, error) {
			return echo.Call(ctx, "child", nil, jobboard.Tags("not a tag"))
		},
		"refused the outcome": func(ctx context.Context) (any, error) {
			return nil, jobboard.FollowUp(ctx, echo.Job(nil, jobboard.Tags("not a tag")))
		},
	} {
		t.Run(want, func(t *testing.T) {
			ctx, handle := runOne(t, func(ctx context.Context, _ *job) (any, error) { return handler(ctx) })
			job := trashed(ctx, t, handle)
			contains(t, job.LastFailure, want)
			equal(t, job.Failures, 0)
		})
	}
}

func TestHandlersFunctionsRefuseOtherContexts(t *testing.T) {
	ctx := context.Background()
	_, step := jobboard.Step(ctx, "s", counting(nil))
	_, call := echo.Call(ctx, "c", nil)
	for _, err := range []error{
		step, call, jobboard.Sleep(ctx, "s", 0), jobboard.Parallel(ctx), jobboard.FollowUp(ctx), jobboard.SaveCheckpoint(ctx, 1),
	} {
		is(t, err, jobboard.ErrInvalidArgument)
	}
}
