package jobboard_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"

	"jobboard.example/jobboard.git/Clients/go/jobboard"
)

func TestChildrenAreRecognisedInAnotherOrder(t *testing.T) {
	var runs atomic.Int64
	it := newTrial(t, func(ctx context.Context, job *job) (any, error) {
		if job.CalledBy != nil {
			return job.Details, nil
		}
		files := []string{"a", "b", "b", "c"}
		if runs.Add(1) > 1 {
			files = []string{"c", "b", "a", "b"}
		}
		var jobs []jobboard.NewJob
		for _, file := range files {
			jobs = append(jobs, echo.Job(file))
		}
		return jobboard.CallAll[any](ctx, "resize", jobs)
	})
	equal(t, must(it.run(t, nil).Result(it.ctx)), []any{"c", "b", "a", "b"})
}

func TestEveryRunGetsTheSameErrorOfChildrenAndOfAStep(t *testing.T) {
	var seen []string
	it := newTrial(t, func(ctx context.Context, job *job) (any, error) {
		if job.CalledBy != nil {
			return nil, jobboard.Reject(fmt.Errorf("no %v", job.Details))
		}
		jobs := []jobboard.NewJob{echo.Job(1), echo.Job(2)}
		if len(seen)%2 == 1 {
			slices.Reverse(jobs)
		}
		_, failure := jobboard.CallAll[any](ctx, "all", jobs)
		_, kept := jobboard.Step(ctx, "pay", func(context.Context) (any, error) { return nil, jobboard.Keep(errBoom) })
		if errors.Is(kept, jobboard.ErrSuspended) {
			return nil, kept
		}
		if seen = append(seen, fmt.Sprint(failure, kept, errors.Is(kept, errBoom))); len(seen) == 1 {
			return nil, jobboard.Retry(0)
		}
		return seen[0] == seen[1], nil
	})
	equal(t, must(it.run(t, nil).Result(it.ctx)), true)
}

func TestASignalThatAnAbandonedWaitHasTakenIsReported(t *testing.T) {
	signalled := make(chan struct{})
	abandon := make(chan context.CancelFunc, 1)
	it := newTrial(t, func(ctx context.Context, _ *job) (any, error) {
		waiting, cancel := context.WithCancel(ctx)
		return nil, do(ctx, "work", func() {
			go awaitAny(waiting, "stop")
			abandon <- cancel
			<-signalled
		})
	})
	handle := it.run(t, nil)
	it.awaitStep(t, handle, "stop", "pending")
	(<-abandon)()
	is(t, handle.Signal(it.ctx, "stop", nil), nil)
	close(signalled)
	must(handle.Result(it.ctx))
	it.stop()
	equal(t, []int{it.log.count("not received"), it.log.count("First")}, []int{1, 1})
}

func TestSignalsThatAreLeftInTheInboxAreReported(t *testing.T) {
	for _, when := range []string{"before the claim", "during the run", "never"} {
		t.Run(when, func(t *testing.T) {
			signals := []string{"deposit"}
			if when == "before the claim" {
				signals = append(signals, "deposit")
			}
			var it *trial
			var once sync.Once
			it = newTrial(t, func(ctx context.Context, job *job) (any, error) {
				if when == "during the run" {
					once.Do(func() { _ = it.client.Signal(it.ctx, job.UUID, "deposit", 1) })
				}
				return nil, awaitAny(ctx, "deposit")
			})
			must(it.run(t, signals).Result(it.ctx))
			it.stop()
			want := map[bool]int{true: 0, false: 1}[when == "never"]
			equal(t, []int{it.log.count("not received"), it.log.count("ContinueWith")}, []int{want, want})
		})
	}
}
