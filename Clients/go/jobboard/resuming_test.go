package jobboard_test

import (
	"context"
	"errors"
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
	var runs atomic.Int64
	it := newTrial(t, func(ctx context.Context, _ *job) (has any, err error) {
		if runs.Add(1) == 1 {
			return nil, errors.Join(do(ctx, "old path", nothing), do(ctx, "beside", nothing), jobboard.Retry(0))
		}
		replayed := make(chan struct{})
		err = jobboard.Parallel(ctx, func(ctx context.Context) error { defer close(replayed); return do(ctx, "beside", nothing) },
			func(ctx context.Context) (err error) {
				<-replayed
				has, err = jobboard.HasVersion(ctx, "mail")
				return err
			})
		return has, err
	})
	equal(t, must(it.run(t, nil).Result(it.ctx)), false)
}

func TestOnlyTheAttemptsOfAStepThatWasAskedForAreNotTheOldPath(t *testing.T) {
	for name, isNew := range map[string]bool{"retry": true, "$5 fee": false, "added sleep": false} {
		t.Run(name, func(t *testing.T) {
			var runs atomic.Int64
			it := newTrial(t, func(ctx context.Context, _ *job) (any, error) {
				run := runs.Add(1)
				charge := func(context.Context) (any, error) { return nil, map[bool]error{true: errBoom}[run < 3] }
				var err error
				switch {
				case name == "retry":
					_, err = jobboard.Step(ctx, "charge", charge)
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
	})
	equal(t, must(it.run(t, []string{"vote", "vote"}).Result(it.ctx)), []any{"vote0", "vote1"})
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
