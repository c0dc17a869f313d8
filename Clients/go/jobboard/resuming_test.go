package jobboard_test

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"jobboard.example/jobboard.git/Clients/go/jobboard"
)

func TestAStepInsideAnotherDoesNotMakeAJobOld(t *testing.T) {
	nested := func(ctx context.Context) error {
		_, err := jobboard.Step(ctx, "outer", func(ctx context.Context) (any, error) { return nil, do(ctx, "inner", nothing) })
		return err
	}
	plainly := func(ctx context.Context, body branch) error { return body(ctx) }
	inBranch := func(ctx context.Context, body branch) error { return jobboard.Parallel(ctx, body) }
	inGoroutine := func(ctx context.Context, body branch) error { return group(ctx, body) }
	inStep := func(ctx context.Context, body branch) error {
		_, err := jobboard.Step(ctx, "around", func(ctx context.Context) (any, error) { return nil, body(ctx) })
		return err
	}
	for name, where := range map[string]struct {
		before, ask func(context.Context, branch) error
	}{
		"in sequence": {plainly, plainly}, "after a branch": {inBranch, plainly}, "in a branch": {plainly, inBranch},
		"in a goroutine": {plainly, inGoroutine}, "in a step": {plainly, inStep},
	} {
		for age, isNew := range map[string]bool{"new": true, "old": false} {
			t.Run(name+", "+age, func(t *testing.T) {
				var runs atomic.Int64
				it := newTrial(t, func(ctx context.Context, _ *job) (any, error) {
					err := where.before(ctx, nested)
					if runs.Add(1) == 1 {
						if !isNew {
							_ = do(ctx, "old path", nothing)
						}
						return nil, jobboard.Retry(0)
					}
					var has bool
					err = errors.Join(err, where.ask(ctx, func(ctx context.Context) (err error) {
						has, err = jobboard.HasVersion(ctx, "mail")
						return err
					}))
					return has, err
				})
				equal(t, must(it.run(t, nil).Result(it.ctx)), isNew)
			})
		}
	}
}

func TestAnotherBranchsLaterStepDoesNotMakeAJobNew(t *testing.T) {
	inBothKindsOfBranches(t, func(t *testing.T, together func(context.Context, ...branch) error) {
		var runs atomic.Int64
		it := newTrial(t, func(ctx context.Context, _ *job) (has any, err error) {
			if runs.Add(1) == 1 {
				return nil, errors.Join(do(ctx, "old path", nothing), do(ctx, "beside", nothing), jobboard.Retry(0))
			}
			replayed := make(chan struct{})
			err = together(ctx, func(ctx context.Context) error { defer close(replayed); return do(ctx, "beside", nothing) },
				func(ctx context.Context) (err error) {
					<-replayed
					has, err = jobboard.HasVersion(ctx, "mail")
					return err
				})
			return has, err
		})
		equal(t, must(it.run(t, nil).Result(it.ctx)), false)
	})
}

func TestOnlyThePausesOfARetryAreNotTheOldPath(t *testing.T) {
	for name, isNew := range map[string]bool{"retry": true, "$5 fee": false, "added sleep": false} {
		t.Run(name, func(t *testing.T) {
			var runs atomic.Int64
			it := newTrial(t, func(ctx context.Context, _ *job) (any, error) {
				run := runs.Add(1)
				charge := func(context.Context) (any, error) { return nil, map[bool]error{true: errBoom}[run < 3] }
				var err error
				switch {
				case name == "retry":
					for _, failure := jobboard.Step(ctx, "charge", charge); failure != nil && err == nil; {
						if err = jobboard.Sleep(ctx, "pause", 0); err == nil {
							_, failure = jobboard.Step(ctx, "charge", charge)
						}
					}
				case run == 1:
					err = errors.Join(do(ctx, name, nothing), jobboard.Retry(0))
				case name == "added sleep":
					err = jobboard.Sleep(ctx, "new", 0)
				}
				if err != nil {
					return nil, err
				}
				return jobboard.HasVersion(ctx, "mail")
			})
			equal(t, must(it.run(t, nil).Result(it.ctx)), isNew)
		})
	}
}

func TestANameMayLookLikeTheRepeatOfAnother(t *testing.T) {
	ctx, handle := runOne(t, func(ctx context.Context, _ *job) (any, error) {
		return nil, errors.Join(jobboard.Sleep(ctx, "order#17", 0), jobboard.Sleep(ctx, "order", 0))
	})
	must(handle.Result(ctx))
}

func TestALoopInABranchKeepsItsOrderIfTimeoutsAreComputed(t *testing.T) {
	for name, changes := range map[string]func(*testing.T) func(*jobboard.Config){
		"format 4": inFormat4, "format 5": func(*testing.T) func(*jobboard.Config) { return func(*jobboard.Config) {} },
	} {
		t.Run(name, func(t *testing.T) {
			var runs atomic.Int64
			it := newTrial(t, func(ctx context.Context, _ *job) (any, error) {
				var values []any
				run := runs.Add(1)
				err := jobboard.Parallel(ctx, func(ctx context.Context) error {
					for i := range int64(2) {
						value, err := jobboard.WaitFor[any](ctx, "vote", jobboard.WaitTimeout(time.Duration(9-run-i)*time.Hour))
						if values = append(values, value); err != nil {
							return err
						}
					}
					return nil
				})
				return values, errors.Join(err, jobboard.Sleep(ctx, "replay", 0))
			}, changes(t))
			equal(t, must(it.run(t, []string{"vote", "vote"}).Result(it.ctx)), []any{"vote0", "vote1"})
		})
	}
}

func TestAHandlerThatGoesOnWithoutAWaitingBranchIsWarned(t *testing.T) {
	for name, want := range map[string]int{"goes on": 1, "fails": 0} {
		t.Run(name, func(t *testing.T) {
			it := newTrial(t, func(ctx context.Context, _ *job) (any, error) {
				err := jobboard.Parallel(ctx, func(context.Context) error { return jobboard.Reject(errBoom) },
					func(ctx context.Context) error { return awaitAny(ctx, "approval") })
				if name == "fails" {
					return nil, err
				}
				return nil, nil
			})
			_, err := it.run(t, nil).Result(it.ctx)
			equal(t, []any{errors.As(err, new(*jobboard.JobError)), it.log.count("were still waiting")}, []any{want == 0, want})
		})
	}
}

func TestAWaitThatAJobHasPassedIsFoundAfterItsSignalHasChanged(t *testing.T) {
	var runs atomic.Int64
	it := newTrial(t, func(ctx context.Context, _ *job) (any, error) {
		signal := jobboard.SignalName(map[bool]string{true: "ok", false: "approved"}[runs.Add(1) == 1])
		var votes []any
		for range 2 {
			vote, err := jobboard.WaitFor[any](ctx, "vote", signal)
			if err = errors.Join(err, jobboard.Sleep(ctx, "replay", 0)); err != nil {
				return nil, err
			}
			votes = append(votes, vote)
		}
		return votes, nil
	})
	equal(t, must(it.run(t, []string{"ok", "approved", "approved"}).Result(it.ctx)), []any{"ok0", "approved1"})
	equal(t, it.log.count("another signal"), 2)
}

func TestAWaitThatHoldsTheLockOfAStepIsEnded(t *testing.T) {
	inBothKindsOfBranches(t, func(t *testing.T, together func(context.Context, ...branch) error) {
		it := newTrial(t, func(ctx context.Context, _ *job) (any, error) {
			var lock sync.Mutex
			lock.Lock()
			hasBegun := make(chan struct{})
			begin := sync.OnceFunc(func() { close(hasBegun) })
			return nil, together(ctx, func(ctx context.Context) error {
				defer lock.Unlock()
				<-hasBegun
				return awaitAny(ctx, "approval")
			}, func(ctx context.Context) error {
				defer begin()
				err := do(ctx, "ask", func() { begin(); lock.Lock() })
				return errors.Join(err, do(ctx, "note", nothing))
			})
		})
		it.worker.SetStepGrace(100 * time.Millisecond)
		handle := it.run(t, nil)
		it.awaitStep(t, handle, "note", "done")
		is(t, handle.Signal(it.ctx, "approval", nil), nil)
		must(handle.Result(it.ctx))
		equal(t, it.log.count("waits for a mutex"), 1)
	})
}

func TestAStepThatFailsOnceItHasTheLockIsNotRepeatedAtOnce(t *testing.T) {
	for name, failure := range map[string]error{"fails": errBoom, "rejects": jobboard.Reject(errBoom)} {
		t.Run(name, func(t *testing.T) {
			var runs atomic.Int64
			it := newTrial(t, func(ctx context.Context, _ *job) (any, error) {
				if runs.Add(1) > 1 {
					return nil, nil
				}
				var lock sync.Mutex
				lock.Lock()
				hasBegun, ended := make(chan struct{}), make(chan error)
				go func() {
					<-hasBegun
					err := awaitAny(ctx, "approval")
					lock.Unlock()
					ended <- err
				}()
				// A goroutine's step would be given up after the grace, which could end the wait before the lock is noticed.
				_, err := jobboard.Step(ctx, "ask", func(context.Context) (any, error) {
					close(hasBegun)
					lock.Lock()
					return nil, failure
				})
				if name == "fails" {
					return nil, <-ended
				}
				return nil, errors.Join(<-ended, err)
			})
			it.worker.SetStepGrace(100 * time.Millisecond)
			handle := it.run(t, nil)
			if name == "rejects" {
				suspended(it.ctx, t, handle)
				return
			}
			must(handle.Result(it.ctx))
			equal(t, it.log.count("will be tried again"), 1)
		})
	}
}

func TestAWaitIsFoundUnderAnotherSignalEvenIfNoStepFollowsIt(t *testing.T) {
	it := newTrial(t, func(ctx context.Context, job *job) (any, error) {
		signal := jobboard.SignalName(map[bool]string{true: "ok", false: "approved"}[job.Failures == 0])
		vote, err := jobboard.WaitFor[any](ctx, "vote", signal)
		return vote, errors.Join(err, map[bool]error{true: errBoom}[job.Failures == 0])
	})
	equal(t, must(it.run(t, []string{"ok", "approved"}).Result(it.ctx)), "ok0")
}

func TestAWaitAfterAFailureThatIsOverIsNotTakenForARenamedOne(t *testing.T) {
	var card any
	it := newTrial(t, func(ctx context.Context, _ *job) (any, error) {
		charge := func(context.Context) (any, error) { return nil, map[bool]error{true: errBoom}[card == nil] }
		_, err := jobboard.Step(ctx, "charge", charge)
		if err != nil {
			card = must(jobboard.WaitFor[any](ctx, "customer", jobboard.SignalName("card")))
			_, err = jobboard.Step(ctx, "charge", charge)
		}
		if err = errors.Join(err, jobboard.Sleep(ctx, "replay", 0)); err != nil {
			return nil, err
		}
		return jobboard.WaitFor[any](ctx, "customer", jobboard.SignalName("confirm"))
	})
	equal(t, must(it.run(t, []string{"card", "confirm"}).Result(it.ctx)), "confirm1")
}
