package jobboard_test

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"jobboard.example/jobboard.git/Clients/go/jobboard"
)

// swapping makes the branch `late` ask for its wait first, except in the run in which the waits are recorded.
func swapping(wait func(context.Context, string) error) branch {
	var runs atomic.Int64
	return func(ctx context.Context) error {
		leader := "late"
		if runs.Add(1) == 1 {
			leader = "early"
		}
		asking := make(chan struct{})
		named := func(name string) branch {
			return func(ctx context.Context) error {
				if name == leader {
					time.AfterFunc(10*time.Millisecond, func() { close(asking) })
				} else {
					<-asking
				}
				return wait(ctx, name)
			}
		}
		return jobboard.Parallel(ctx, named("early"), named("late"))
	}
}

func TestSleepsOfOneNameStayWithTheirBranches(t *testing.T) {
	body := swapping(func(ctx context.Context, name string) error {
		delay := map[string]time.Duration{"early": time.Second, "late": 30 * 24 * time.Hour}[name]
		if err := jobboard.Sleep(ctx, "delay", delay); err != nil {
			return err
		}
		return do(ctx, "mail", func() { _ = jobboard.SaveCheckpoint(ctx, name) })
	})
	it := newTrial(t, func(ctx context.Context, _ *job) (any, error) { return nil, body(ctx) })
	handle := it.run(t, nil)
	it.awaitStep(t, handle, "mail", "done")
	equal(t, string(must(handle.Job(it.ctx)).Checkpoint), `"early"`)
}

func TestWaitsOfOneNameStayWithTheirBranches(t *testing.T) {
	for _, differ := range []string{"by signal", "by step"} {
		t.Run(differ, func(t *testing.T) {
			var seen sync.Map
			signal := func(name string) string { return map[bool]string{true: name, false: "answer"}[differ == "by signal"] }
			body := swapping(func(ctx context.Context, name string) error {
				if differ == "by step" {
					_ = do(ctx, "ask "+name, nothing)
				}
				value, err := jobboard.WaitFor[string](ctx, "answer", jobboard.SignalName(signal(name)))
				if earlier, _ := seen.Swap(name, value); earlier != nil && earlier != value {
					t.Errorf("%s got %v, and then %q", name, earlier, value)
				}
				return err
			})
			var runs atomic.Int64
			it := newTrial(t, func(ctx context.Context, _ *job) (any, error) {
				if err := body(ctx); err != nil || runs.Add(1) == 3 {
					return nil, err
				}
				return nil, jobboard.Retry(0)
			})
			must(it.run(t, []string{signal("early"), signal("late")}).Result(it.ctx))
		})
	}
}

func TestALoopKeepsItsOrderIfTimeoutsAreComputed(t *testing.T) {
	var runs atomic.Int64
	it := newTrial(t, func(ctx context.Context, _ *job) (any, error) {
		var values []any
		run := runs.Add(1)
		for i := range int64(2) {
			value, err := jobboard.WaitFor[any](ctx, "vote", jobboard.WaitTimeout(time.Duration(9-run-i)*time.Hour))
			if values = append(values, value); err != nil {
				return nil, err
			}
		}
		return values, jobboard.Sleep(ctx, "replay", 0)
	})
	equal(t, must(it.run(t, []string{"vote", "vote"}).Result(it.ctx)), []any{"vote0", "vote1"})
}

func TestABranchKeepsItsWaitIfAStepIsAddedBeforeIt(t *testing.T) {
	var runs atomic.Int64
	it := newTrial(t, func(ctx context.Context, _ *job) (value any, err error) {
		err = jobboard.Parallel(ctx, func(ctx context.Context) (err error) {
			_ = do(ctx, fmt.Sprint("added in run ", runs.Add(1)), nothing)
			value, err = jobboard.WaitFor[any](ctx, "answer")
			return err
		})
		return value, errors.Join(err, jobboard.Sleep(ctx, "replay", 0))
	})
	equal(t, must(it.run(t, []string{"answer"}).Result(it.ctx)), "answer0")
}

func TestWaitsEndWhileAnotherBranchWorks(t *testing.T) {
	inBothKindsOfBranches(t, func(t *testing.T, together func(context.Context, ...branch) error) {
		begun, waited := make(chan struct{}), make(chan struct{})
		it := newTrial(t, func(ctx context.Context, job *job) (result any, err error) {
			if job.CalledBy != nil {
				return "child", nil
			}
			err = together(ctx, func(ctx context.Context) error {
				return do(ctx, "long", func() { close(begun); <-waited })
			}, func(ctx context.Context) (err error) {
				<-begun
				defer close(waited)
				if err := errors.Join(jobboard.Sleep(ctx, "nap", 20*time.Millisecond), awaitAny(ctx, "go")); err != nil {
					t.Error(err)
				}
				result, err = echo.Call(ctx, "child", nil)
				return err
			})
			return result, err
		})
		handle := it.run(t, nil)
		it.awaitStep(t, handle, "go", "pending")
		is(t, handle.Signal(it.ctx, "go", nil), nil)
		equal(t, must(handle.Result(it.ctx)), "child")
	})
}

func TestGoroutinesThatAllWaitSuspendTheJobTogether(t *testing.T) {
	it := newTrial(t, func(ctx context.Context, _ *job) (any, error) {
		begun := make(chan struct{})
		return nil, group(ctx, func(ctx context.Context) error { <-begun; return awaitAny(ctx, "a") },
			func(ctx context.Context) error {
				return errors.Join(do(ctx, "ask", func() { close(begun) }), awaitAny(ctx, "b"))
			})
	})
	equal(t, suspended(it.ctx, t, it.run(t, nil)).Suspended.Count, 2)
}

func TestAFailedStepIsRetriedButNotCountedWhileAnotherGoroutineWaits(t *testing.T) {
	var e effects
	it := newTrial(t, func(ctx context.Context, _ *job) (any, error) {
		return nil, inGoroutines(ctx, func(ctx context.Context) error { return awaitAny(ctx, "approval") },
			func(ctx context.Context) error { return e.step(ctx, "ask", 1, jobboard.Attempts(2)) })
	})
	handle := it.run(t, nil, jobboard.MaxFailures(1))
	it.awaitStep(t, handle, "ask", "done")
	is(t, handle.Signal(it.ctx, "approval", nil), nil)
	must(handle.Result(it.ctx))
}

func TestASequentialHandlerSuspendsWithOneRequest(t *testing.T) {
	it := newTrial(t, func(ctx context.Context, _ *job) (any, error) { return nil, awaitAny(ctx, "go") })
	var kinds []string
	handle := it.run(t, nil)
	for event, err := range it.client.Watch(it.ctx, jobboard.EventQuery{From: "0", UUID: handle.UUID}) {
		if kinds = append(kinds, must(event, err).Kind); event.Kind == "SUSPENDED" {
			break
		}
	}
	equal(t, kinds, []string{"POSTED", "CLAIMED", "SUSPENDED"})
}

func TestAWaitDoesNotBlockForWorkThatWaitsForIt(t *testing.T) {
	for name, handler := range map[string]branch{
		"a lock between branches": func(ctx context.Context) error {
			var lock sync.Mutex
			locked := func(name string) branch {
				return func(ctx context.Context) error {
					lock.Lock()
					defer lock.Unlock()
					return awaitAny(ctx, name, jobboard.SignalName("go"))
				}
			}
			return jobboard.Parallel(ctx, locked("a"), locked("b"), locked("c"))
		},
		"a handler that has returned": func(ctx context.Context) error {
			return do(ctx, "start", func() {
				go awaitAny(ctx, "go")
				for job := jobboard.CurrentJob(ctx); !hasSteps(ctx, job); {
					time.Sleep(5 * time.Millisecond)
				}
			})
		},
	} {
		t.Run(name, func(t *testing.T) {
			it := newTrial(t, func(ctx context.Context, _ *job) (any, error) { return nil, handler(ctx) })
			equal(t, suspended(it.ctx, t, it.run(t, nil)).Suspended.Step.Signal, "go")
		})
	}
}

func hasSteps(ctx context.Context, job *jobboard.JobInfo) bool {
	client := must(jobboard.NewClient(jobboard.Config{Board: job.Board, Timeout: timeout}))
	defer client.Close()
	return len(collect(client.Steps(ctx, job.UUID))) > 0
}

func TestATimeInThePastEndsAWaitAtOnce(t *testing.T) {
	ctx, handle := runOne(t, func(ctx context.Context, _ *job) (any, error) {
		return nil, errors.Join(jobboard.Sleep(ctx, "late", -time.Second), jobboard.SleepUntil(ctx, "late", time.Time{}),
			awaitAny(ctx, "never", jobboard.WaitUntil(time.Time{})))
	})
	contains(t, trashed(ctx, t, handle).LastFailure, "has not come in time")
}
