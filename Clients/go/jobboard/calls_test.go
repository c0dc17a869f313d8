package jobboard_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"jobboard.example/jobboard.git/Clients/go/jobboard"
)

func TestTheLoserOfARaceTakesNoSignal(t *testing.T) {
	it := newTrial(t, func(ctx context.Context, _ *job) (any, error) {
		var seen []any
		for range 3 {
			var value string
			index, err := jobboard.First(ctx, "decision",
				jobboard.ForSignal("ship", &value), jobboard.ForSignal("refund", &value), jobboard.ForDuration(time.Hour))
			if seen = append(seen, fmt.Sprint(index, " ", value)); err != nil {
				return nil, err
			}
		}
		return seen, nil
	})
	handle := it.run(t, []string{"refund", "ship"})
	// The signals in the inbox need no suspension.
	waiting := suspended(it.ctx, t, handle).Suspended
	equal(t, []any{waiting.Step.Name, waiting.Count, waiting.All}, []any{"decision#3[0]", 3, false})
	is(t, handle.Signal(it.ctx, "refund", "late"), nil)
	equal(t, must(handle.Result(it.ctx)), []any{"1 refund0", "0 ship1", "1 late"})
}

func TestAChildWinsOrLosesARace(t *testing.T) {
	var runs atomic.Int64
	it := newTrial(t, func(ctx context.Context, job *job) (any, error) {
		if job.CalledBy != nil {
			return job.Details, map[any]error{"fails": jobboard.Reject(errBoom)}[job.Details]
		}
		var result string
		waits := []jobboard.Wait{
			jobboard.ForChild(echo.Job("slow", jobboard.Delay(time.Hour)), nil), jobboard.ForChild(echo.Job("fast"), &result),
		}
		if runs.Add(1) > 1 {
			waits[0], waits[1] = waits[1], waits[0]
		}
		index, err := jobboard.First(ctx, "offers", waits...)
		if err != nil {
			return nil, err
		}
		failed, err := jobboard.First(ctx, "deadline",
			jobboard.ForTime(time.Now().Add(time.Hour)), jobboard.ForChild(echo.Job("fails"), nil))
		return fmt.Sprintf("%d %s %d %v", index, result, failed, errors.As(err, new(*jobboard.JobError))), nil
	})
	handle := it.run(t, nil)
	equal(t, must(handle.Result(it.ctx)), "0 fast 1 true")
	loser := collect(it.client.Steps(it.ctx, handle.UUID))[0]
	equal(t, []any{loser.State, loser.Race}, []any{"withdrawn", 1})
	_, err := it.client.Result(it.ctx, loser.Child.UUID)
	is(t, err, jobboard.ErrJobCancelled)
}

func TestRacesEndWhileAnotherBranchWorks(t *testing.T) {
	inBothKindsOfBranches(t, func(t *testing.T, together func(context.Context, ...branch) error) {
		begun, ended := make(chan struct{}), make(chan int, 2)
		var races atomic.Int32
		racing := func(ctx context.Context) error {
			<-begun
			name := fmt.Sprint("race ", races.Add(1))
			index, err := jobboard.First(ctx, name, jobboard.ForSignal("never", nil), jobboard.ForDuration(time.Millisecond))
			ended <- index
			return err
		}
		it := newTrial(t, func(ctx context.Context, _ *job) (sum any, err error) {
			err = together(ctx, racing, racing, func(ctx context.Context) error {
				return do(ctx, "long", func() { close(begun); sum = <-ended + <-ended })
			})
			return sum, err
		})
		equal(t, must(it.run(t, nil).Result(it.ctx)), json.Number("2"))
	})
}

func TestARestoreRunsARaceAgainThatAFailedChildHasWon(t *testing.T) {
	var isRestored atomic.Bool
	it := newTrial(t, func(ctx context.Context, job *job) (result any, err error) {
		if job.CalledBy != nil {
			return "paid", map[bool]error{false: jobboard.Reject(errBoom)}[isRestored.Load()]
		}
		_, err = jobboard.First(ctx, "pay", jobboard.ForDuration(time.Hour), jobboard.ForChild(echo.Job(nil), &result))
		return result, err
	})
	handle := it.run(t, nil)
	equal(t, trashed(it.ctx, t, handle).Steps[1].Unhandled, true)
	isRestored.Store(true)
	is(t, it.client.Restore(it.ctx, handle.UUID, jobboard.RestoreOptions{}), nil)
	equal(t, must(handle.Result(it.ctx)), "paid")
}

func TestAHandlerCanWaitAgainAfterASignalOfTheWrongType(t *testing.T) {
	it := newTrial(t, func(ctx context.Context, _ *job) (any, error) {
		_, err := jobboard.First(ctx, "race", jobboard.ForSignal("amount", new(int)))
		for errors.Is(err, jobboard.ErrSignalType) && errors.Is(err, jobboard.ErrInvalidArgument) {
			var amount int
			if amount, err = jobboard.WaitFor[int](ctx, "amount"); err == nil {
				return amount, nil
			}
		}
		return nil, err
	})
	handle := it.run(t, []string{"amount", "amount"})
	suspended(it.ctx, t, handle)
	is(t, handle.Signal(it.ctx, "amount", 7), nil)
	equal(t, must(handle.Result(it.ctx)), json.Number("7"))
}

func TestAJobThatContinuesReceivesEachSignalOnce(t *testing.T) {
	it := newTrial(t, func(ctx context.Context, job *job) (any, error) {
		booked, _ := job.Details.(string)
		deposit, err := jobboard.WaitFor[string](ctx, "d")
		if booked += deposit; err != nil || deposit == "end" {
			return booked, err
		}
		_ = echo.ContinueWith(ctx, booked)
		return nil, do(ctx, "after", func() { t.Error("a step has begun after ContinueWith") })
	})
	handle := it.run(t, []string{"d", "d", "d"})
	equal(t, len(suspended(it.ctx, t, handle).Steps), 1)
	is(t, handle.Signal(it.ctx, "d", "end"), nil)
	equal(t, must(handle.Result(it.ctx)), "d0d1d2end")
	equal(t, it.log.count("level="), 0)
}

func TestContinuingReturnsTheSignalOfAnAbandonedWait(t *testing.T) {
	signalled := make(chan struct{})
	abandon := make(chan context.CancelFunc, 1)
	it := newTrial(t, func(ctx context.Context, job *job) (any, error) {
		if job.Details != nil {
			return jobboard.WaitFor[any](ctx, "stop")
		}
		waiting, cancel := context.WithCancel(ctx)
		_ = do(ctx, "work", func() {
			go awaitAny(waiting, "stop")
			abandon <- cancel
			<-signalled
		})
		return nil, jobboard.Parallel(ctx, func(ctx context.Context) error { return awaitAny(ctx, "never") },
			func(ctx context.Context) error { return jobboard.ContinueWith(ctx, "next") })
	})
	handle := it.run(t, nil)
	it.awaitStep(t, handle, "stop", "pending")
	(<-abandon)()
	is(t, handle.Signal(it.ctx, "stop", "kept"), nil)
	close(signalled)
	equal(t, must(handle.Result(it.ctx)), "kept")
}

func TestAFailedBranchKeepsTheJobFromContinuing(t *testing.T) {
	it := newTrial(t, func(ctx context.Context, _ *job) (any, error) {
		return nil, jobboard.Parallel(ctx, func(context.Context) error { return jobboard.Reject(errBoom) },
			func(ctx context.Context) error { return jobboard.ContinueWith(ctx, "next") })
	})
	job := trashed(it.ctx, t, it.run(t, nil))
	equal(t, []any{job.LastFailure, string(job.RawDetails) == `"next"`}, []any{"boom", false})
}

func TestOnlyJobsThatHadPassedAChangeLackItsVersion(t *testing.T) {
	var isDeployed atomic.Bool
	it := newTrial(t, func(ctx context.Context, _ *job) (path any, err error) {
		change := func(ctx context.Context) (err error) {
			path = "old"
			if err = awaitAny(ctx, "before"); err == nil && isDeployed.Load() {
				first, _ := jobboard.HasVersion(ctx, "mail")
				if again, _ := jobboard.HasVersion(ctx, "mail"); first && again {
					path = "new"
				}
			}
			return errors.Join(err, do(ctx, path.(string), nothing), awaitAny(ctx, "after"))
		}
		err = jobboard.Parallel(ctx, change, func(ctx context.Context) error { return do(ctx, "beside", nothing) })
		return path, err
	})
	passed, notYet := it.run(t, []string{"before"}), must(echo.Post(it.ctx, it.client, nil))
	suspended(it.ctx, t, passed)
	suspended(it.ctx, t, notYet)
	isDeployed.Store(true)
	is(t, notYet.Signal(it.ctx, "before", nil), nil)
	it.awaitStep(t, notYet, "after", "pending")
	is(t, errors.Join(passed.Signal(it.ctx, "after", nil), notYet.Signal(it.ctx, "after", nil)), nil)
	equal(t, []any{must(passed.Result(it.ctx)), must(notYet.Result(it.ctx))}, []any{"old", "new"})
	equal(t, it.log.count("level="), 0)
}

func TestAVersionHasADuration(t *testing.T) {
	ctx, handle := runOne(t, func(ctx context.Context, _ *job) (any, error) {
		_, err := jobboard.HasVersion(ctx, "mail")
		return nil, errors.Join(err, jobboard.Reject(errBoom))
	})
	version := trashed(ctx, t, handle).Steps[0]
	equal(t, []any{version.Name, version.Duration}, []any{"$version:mail", jobboard.Milliseconds(2)})
}

func TestMistakesWithRacesAndContinuingTrashTheJob(t *testing.T) {
	first := func(waits ...jobboard.Wait) branch {
		return func(ctx context.Context) error { _, err := jobboard.First(ctx, "race", waits...); return err }
	}
	child := func(board string) jobboard.Wait { return jobboard.ForChild(echo.Job(nil, jobboard.Board(board)), nil) }
	for want, handler := range map[string]branch{
		"1 to 1000 waits": first(),
		"is empty":        first(jobboard.Wait{}),
		"needs a pointer": first(jobboard.ForSignal("a", "")),
		"on one board":    first(child("a"), child("b")),
		"inside the step": func(ctx context.Context) error {
			_, err := jobboard.Step(ctx, "s", func(ctx context.Context) (any, error) { return nil, echo.ContinueWith(ctx, 1) })
			return err
		},
		"after FollowUp": func(ctx context.Context) error {
			return errors.Join(jobboard.FollowUp(ctx, echo.Job(1)), jobboard.ContinueWith(ctx, 1))
		},
		"can't be written as JSON": func(ctx context.Context) error { return jobboard.ContinueWith(ctx, nothing) },
		"can't continue as":        func(ctx context.Context) error { return refund.ContinueWith(ctx, 1) },
	} {
		t.Run(want, func(t *testing.T) {
			ctx, handle := runOne(t, func(ctx context.Context, _ *job) (any, error) { return nil, handler(ctx) })
			job := trashed(ctx, t, handle)
			contains(t, job.LastFailure, want)
			equal(t, job.Failures, 0)
		})
	}
}
