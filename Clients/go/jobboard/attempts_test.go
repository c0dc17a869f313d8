package jobboard_test

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"jobboard.example/jobboard.git/Clients/go/jobboard"
)

func TestAHandlerDoesNotSeeAnErrorThatARetryOvercomes(t *testing.T) {
	var e effects
	ctx, handle := runOne(t, func(ctx context.Context, _ *job) (any, error) {
		err := e.step(ctx, "ship", 2, jobboard.Attempts(3))
		if err != nil {
			_ = e.step(ctx, "refund", 0)
		}
		return nil, err
	}, noBackoff)
	must(handle.Result(ctx))
	equal(t, e.String(), "ship ship ship")
	equal(t, must(handle.Job(ctx)).Failures, 0)
}

func TestAfterACaughtErrorOnlyTheOtherPathHasEffects(t *testing.T) {
	for _, path := range [][2]string{{"card", "invoice"}, {"ship", "refund"}} {
		t.Run(path[1], func(t *testing.T) {
			var e effects
			ctx, handle := runOne(t, func(ctx context.Context, _ *job) (any, error) {
				// A third call would succeed.
				err := e.step(ctx, path[0], 2)
				if hasFailed(err) {
					err = e.step(ctx, path[1], 0)
				}
				return nil, errors.Join(err, jobboard.Sleep(ctx, "replay", 0))
			}, noBackoff)
			must(handle.Result(ctx))
			equal(t, strings.Fields(e.String()), []string{path[0], path[0], path[1]})
		})
	}
}

func TestAllRunsGetTheSameLastErrorOfAStep(t *testing.T) {
	var e, seen effects
	ctx, handle := runOne(t, func(ctx context.Context, _ *job) (any, error) {
		_, err := jobboard.StepWith(ctx, "ship", func(context.Context) (any, error) {
			if e.add("ship") == 1 {
				panic("at first")
			}
			return nil, jobboard.WithDetails(errBoom, map[string]int{"code": 7})
		}, jobboard.Attempts(2), noBackoff)
		var failure *jobboard.StepError
		if !errors.As(err, &failure) || errors.Is(err, errBoom) {
			return nil, err
		}
		seen.add(fmt.Sprintf("%s,%s,%s", failure.Type, failure.Message, failure.Details()))
		return nil, errors.Join(jobboard.Sleep(ctx, "nap", 0), err)
	})
	job := trashed(ctx, t, handle)
	const want = `*errors.errorString,boom,{"code":7}`
	equal(t, seen.String(), want+" "+want)
	attempt, last := job.Steps[0], job.Steps[1]
	equal(t, []any{attempt.Name, attempt.AttemptOf, attempt.Duration > 0}, []any{"$attempt:ship:1", "ship", true})
	equal(t, []any{last.State, last.Handled, last.Duration > 0, job.Strict}, []any{"failed", true, true, "required"})
}

func TestTheErrorsAndOptionsThatDecideAStepsAttempts(t *testing.T) {
	never := jobboard.RetryIf(func(error) bool { return false })
	for title, each := range map[string]struct {
		err    error
		option jobboard.HandlerOption
		want   int32
	}{
		"the job's limit": {errBoom, noBackoff, 2}, "Reject": {jobboard.Reject(errBoom), noBackoff, 1},
		"Keep": {jobboard.Keep(errBoom), noBackoff, 1}, "RetryIf": {errBoom, never, 1},
		"RetryAfter": {jobboard.RetryAfter(0, errBoom), jobboard.Backoff(time.Hour, time.Hour), 2},
	} {
		t.Run(title, func(t *testing.T) {
			var calls atomic.Int32
			ctx, handle := runOne(t, func(ctx context.Context, _ *job) (any, error) {
				return jobboard.Step(ctx, "ship", func(context.Context) (any, error) { calls.Add(1); return nil, each.err })
			}, each.option)
			contains(t, trashed(ctx, t, handle).LastFailure, `"ship" has failed: boom`)
			equal(t, calls.Load(), each.want)
		})
	}
}

func TestABackoffSuspendsTheJobAlsoAfterTheHandlersOwnDeadline(t *testing.T) {
	ctx, handle := runOne(t, func(ctx context.Context, _ *job) (any, error) {
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		return jobboard.Step(ctx, "ship", func(ctx context.Context) (any, error) { cancel(); return nil, ctx.Err() })
	}, jobboard.Backoff(time.Hour, time.Hour))
	job := when(ctx, t, handle, isSuspended)
	equal(t, []any{job.Failures, job.Steps[0].Until.Sub(job.Steps[0].StartedOn)}, []any{0, time.Hour})
}

func TestAStepsTimeLimitFailsAnAttemptAndKeepsALateResult(t *testing.T) {
	var e effects
	ctx, handle := runOne(t, func(ctx context.Context, _ *job) (any, error) {
		return jobboard.StepWith(ctx, "ship", func(ctx context.Context) (any, error) {
			if <-ctx.Done(); e.add("ship") == 1 {
				return nil, ctx.Err()
			}
			return context.Cause(ctx) == jobboard.ErrTimeLimit, nil
		}, jobboard.TimeLimit(time.Millisecond), noBackoff)
	})
	equal(t, []any{must(handle.Result(ctx)), e.String()}, []any{true, "ship ship"})
}

func TestATasksTimeLimitIsForEachStretchOfCodeAndIsNotPosted(t *testing.T) {
	var e effects
	ctx, handle := runOne(t, func(ctx context.Context, _ *job) (any, error) {
		_, err := jobboard.StepWith(ctx, "long", func(ctx context.Context) (any, error) {
			time.Sleep(700 * time.Millisecond)
			e.add(fmt.Sprint(ctx.Err()))
			return nil, nil
		}, jobboard.TimeLimit(timeout))
		<-ctx.Done()
		return nil, err
	}, jobboard.TimeLimit(500*time.Millisecond), noBackoff)
	job := when(ctx, t, handle, func(job *jobboard.JobInfo) bool { return job.Failures > 0 && len(job.Steps) > 0 })
	contains(t, job.LastFailure, "time limit")
	equal(t, []any{e.String(), job.MaxRun}, []any{"<nil>", jobboard.Milliseconds(0)})
}

func TestEachStartOfAStepThatIgnoresItsTimeLimitCounts(t *testing.T) {
	if testing.Short() {
		t.Skip("the worker waits 5 s for the handler")
	}
	t.Parallel()
	ctx, client := setUp(t)
	var e effects
	worker := workerWith(client, func(inner context.Context, _ *job) (any, error) {
		hang := func(context.Context) (any, error) { e.add("ship"); <-ctx.Done(); return nil, nil }
		_, err := jobboard.StepWith(inner, "ship", hang, jobboard.TimeLimit(time.Millisecond), jobboard.Attempts(2), noBackoff)
		if failure := new(jobboard.StepError); errors.As(err, &failure) {
			return failure.Type + ": " + failure.Message, nil
		}
		return nil, err
	})
	worker.SetStepGrace(time.Millisecond)
	start(t, worker)
	job := when(ctx, t, must(echo.Post(ctx, client, nil)), func(job *jobboard.JobInfo) bool {
		return isHeldOrFailed(job) || job.State == jobboard.Complete
	})
	contains(t, string(job.Result), "Timeout: outcome unknown: ")
	equal(t, []any{e.String(), job.Failures}, []any{"ship ship", 0})
}

func TestAStoppingWorkerStartsNoFurtherStep(t *testing.T) {
	t.Parallel()
	ctx, client := setUp(t)
	running, stop := context.WithCancel(ctx)
	defer stop()
	var e effects
	worker := workerWith(client, func(ctx context.Context, _ *job) (any, error) {
		must(jobboard.Step(ctx, "first", func(context.Context) (any, error) { stop(); return nil, nil }))
		return nil, e.step(ctx, "second", 0)
	})
	handle := must(echo.Post(ctx, client, nil))
	equal(t, worker.Run(running), nil)
	job := must(handle.Job(ctx))
	equal(t, []any{e.String(), job.State, len(job.Steps), job.Failures, job.Claims}, []any{"", jobboard.Unclaimed, 1, 0, 0})
}

func TestAHandlersGoroutineGetsItsTurnAfterAnotherIsSuspended(t *testing.T) {
	var e effects
	var runs atomic.Int32
	ctx, handle := runOne(t, func(ctx context.Context, _ *job) (any, error) {
		// In the first run the step comes after the suspension, and later before the wait.
		isFirst, turn := runs.Add(1) == 1, make(chan bool)
		inTurn := func(goesFirst bool, branch func() error) func(context.Context) error {
			return func(context.Context) error {
				if goesFirst {
					defer close(turn)
				} else {
					<-turn
				}
				return branch()
			}
		}
		return nil, inGoroutines(ctx,
			inTurn(isFirst, func() error { _, err := jobboard.WaitFor[any](ctx, "reply"); return err }),
			inTurn(!isFirst, func() error { return e.step(ctx, "ask", 0) }))
	})
	when(ctx, t, handle, isSuspended)
	equal(t, e.String(), "ask")
	equal(t, handle.Signal(ctx, "reply", nil), nil)
	must(handle.Result(ctx))
}

func TestBranchesWithAmbiguousWaitsAreRefusedBeforeTheyWait(t *testing.T) {
	ctx, handle := runOne(t, func(ctx context.Context, _ *job) (any, error) {
		nap := func(ctx context.Context) error { return jobboard.Sleep(ctx, "nap", time.Hour) }
		return nil, jobboard.Parallel(ctx, nap, nap)
	})
	contains(t, trashed(ctx, t, handle).LastFailure, `"nap"`, "give each its own")
}

func TestTheRoundsOfALoopInsideABranchMayRepeatAWaitsName(t *testing.T) {
	ctx, handle := runOne(t, func(ctx context.Context, _ *job) (any, error) {
		nap := func(ctx context.Context) error { return jobboard.Sleep(ctx, "nap", 0) }
		return nil, jobboard.Parallel(ctx, func(ctx context.Context) (err error) {
			for round := 0; round < 2 && err == nil; round++ {
				err = jobboard.Parallel(ctx, nap)
			}
			return err
		})
	})
	must(handle.Result(ctx))
}

func TestAListOfChildrenThatAQuotaSplitsIsNoMismatch(t *testing.T) {
	t.Parallel()
	ctx, client := setUp(t)
	limit := []string{"board", "set", client.Board(), "--max-jobs", "3", "--nodes", nodeAddress, "--timeout", "5m"}
	must(exec.Command(cmp.Or(os.Getenv("JOBBOARD"), "jobboard"), limit...).Output())
	worker := workerWith(client, func(ctx context.Context, _ *job) (any, error) {
		results, err := jobboard.CallAll[any](ctx, "all", slices.Repeat([]jobboard.NewJob{undo.Job(nil)}, 4))
		return len(results), err
	})
	undo.Handle(worker, func(context.Context, *job) (any, error) { return nil, nil })
	start(t, worker)
	handle := must(echo.Post(ctx, client, nil))
	job := when(ctx, t, handle, func(job *jobboard.JobInfo) bool { return isHeld(job) || job.State == jobboard.Complete })
	equal(t, string(job.Result), "4")
}

func TestARestoreFromTheMiddleOfAListCallsTheRest(t *testing.T) {
	t.Parallel()
	ctx, client := setUp(t)
	var e effects
	worker := workerWith(client, func(ctx context.Context, _ *job) (any, error) {
		return jobboard.CallAll[any](ctx, "all", []jobboard.NewJob{undo.Job("a"), undo.Job("b")})
	})
	undo.Handle(worker, func(_ context.Context, job *job) (any, error) {
		if e.add(fmt.Sprint(job.Details)) == 1 && job.Details == "b" {
			return nil, jobboard.Reject(errBoom)
		}
		return job.Details, nil
	})
	start(t, worker)
	handle := must(echo.Post(ctx, client, nil))
	trashed(ctx, t, handle)
	equal(t, client.Restore(ctx, handle.UUID, jobboard.RestoreOptions{FromStep: "all[1]"}), nil)
	job := when(ctx, t, handle, func(job *jobboard.JobInfo) bool { return isHeld(job) || job.State == jobboard.Complete })
	equal(t, string(job.Result), `["a","b"]`)
}

func TestAHandlerGoesOnAfterAFailedBranchOnlyOnceTheOthersStepsHaveEnded(t *testing.T) {
	var e effects
	ctx, handle := runOne(t, func(ctx context.Context, _ *job) (any, error) {
		err := jobboard.Parallel(ctx,
			func(ctx context.Context) error { return e.step(ctx, "car", 1, jobboard.Attempts(1)) },
			func(ctx context.Context) error {
				return e.step(ctx, "room", 1, jobboard.Backoff(time.Second, time.Second))
			})
		if hasFailed(err) {
			err = e.step(ctx, "undo", 0)
		}
		return nil, err
	})
	must(handle.Result(ctx))
	equal(t, strings.Fields(e.String())[2:], []string{"room", "undo"})
}

func TestARestoreRepeatsAFailedStepUnlessTheJobHasMadeUpForIt(t *testing.T) {
	t.Parallel()
	ctx, client := setUp(t)
	var e effects
	start(t, workerWith(client, func(ctx context.Context, job *job) (any, error) {
		err := e.step(ctx, fmt.Sprint("ship-", job.Details), 3)
		if hasFailed(err) && job.Details == "refunded" {
			_ = e.step(ctx, "refund", 0)
		}
		return nil, err
	}, jobboard.Attempts(2), noBackoff))
	plain := must(echo.Post(ctx, client, "plain"))
	trashed(ctx, t, plain)
	equal(t, client.Restore(ctx, plain.UUID, jobboard.RestoreOptions{}), nil)
	must(plain.Result(ctx))
	refunded := must(echo.Post(ctx, client, "refunded"))
	trashed(ctx, t, refunded)
	contains(t, fmt.Sprint(client.Restore(ctx, refunded.UUID, jobboard.RestoreOptions{})), "ship-refunded")
}

func TestFiveStepsTakeFiveRecords(t *testing.T) {
	t.Parallel()
	var records atomic.Int32
	ctx, client := setUp(t, through(t, func(w http.ResponseWriter, r *http.Request, node http.Handler) {
		body := must(io.ReadAll(r.Body))
		r.Body = io.NopCloser(bytes.NewReader(body))
		// A slow request is sent again, but a step is only in one.
		if bytes.Contains(body, []byte(`"action":"record"`)) && !bytes.Contains(body, []byte(`"steps":[{"name":"s`)) {
			records.Add(1)
		}
		node.ServeHTTP(w, r)
	}))
	var e effects
	worker := workerWith(client, func(ctx context.Context, _ *job) (_ any, err error) {
		for i := range 5 {
			err = errors.Join(err, e.step(ctx, fmt.Sprint("s", i), 0))
		}
		return nil, err
	})
	start(t, worker)
	must(must(echo.Post(ctx, client, nil)).Result(ctx))
	equal(t, []any{e.String(), records.Load()}, []any{"s0 s1 s2 s3 s4", int32(0)})
}
