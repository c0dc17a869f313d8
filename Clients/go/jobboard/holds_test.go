package jobboard_test

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"jobboard.example/jobboard.git/Clients/go/jobboard"
	"jobboard.example/jobboard.git/Clients/go/jobboardtest"
)

var undo = jobboard.NewTask[any, any]("undo")

// approval is the code before a deployment.
func approval(ctx context.Context, _ *job) (any, error) {
	if _, err := jobboard.Step(ctx, "charge", func(context.Context) (int, error) { return 5, nil }); err != nil {
		return nil, err
	}
	return jobboard.First(ctx, "decision", jobboard.ForSignal("yes", nil), jobboard.ForDuration(time.Hour))
}

// misfits has code that doesn't fit a job that waits in approval, by a part of the reason.
var misfits = map[string]func(context.Context) error{
	"as a result, but is now a call": func(ctx context.Context) error { _, err := undo.Call(ctx, "charge", nil); return err },
	"can't read the value of the step": func(ctx context.Context) error {
		_, err := jobboard.Step(ctx, "charge", func(context.Context) (string, error) { return "", nil })
		return err
	},
	"but now has [signal yes, signal cancel]": func(ctx context.Context) error {
		_, err := jobboard.First(ctx, "decision", jobboard.ForSignal("yes", nil), jobboard.ForSignal("cancel", nil))
		return err
	},
	`now waits in "verdict" instead`: func(ctx context.Context) error {
		_, err := jobboard.WaitFor[any](ctx, "verdict")
		return err
	},
}

func TestADeploymentThatDoesNotFitIsCaughtHeldAndRolledBack(t *testing.T) {
	for reason, misfit := range misfits {
		t.Run(reason, func(t *testing.T) {
			t.Parallel()
			ctx, client := setUp(t)
			var e effects
			old := workerWith(client, approval)
			changed := workerWith(client, func(ctx context.Context, _ *job) (any, error) {
				// A handler can't go on from a mismatch.
				if err := misfit(ctx); err != nil && !strings.Contains(reason, "instead") {
					return nil, e.step(ctx, "refund", 0)
				}
				return nil, nil
			})
			handle := must(echo.Post(ctx, client, nil, jobboard.OnTrash(undo.Job(nil))))
			jobboardtest.RunUntilIdle(t, old)
			equal(t, len(must(old.Check(ctx))), 0)
			found := must(changed.Check(ctx))
			equal(t, []any{len(found), found[0].UUID, found[0].Name}, []any{1, handle.UUID, "echo"})
			contains(t, found[0].Reason, reason)

			equal(t, handle.Signal(ctx, "yes", nil), nil)
			stop := start(t, changed)
			equal(t, when(ctx, t, handle, isHeld).Held.Reason, found[0].Reason)
			stop()
			start(t, old)
			equal(t, must(handle.Result(ctx)), json.Number("0"))
			job := must(handle.Job(ctx))
			equal(t, []any{e.String(), job.Failures, job.OnTrashJob}, []any{"", 0, ""})
		})
	}
}

func TestACheckTakesAListingRunsNoStepAndWritesNothing(t *testing.T) {
	t.Parallel()
	ctx, client := setUp(t)
	handle := must(echo.Post(ctx, client, "text"))
	jobboardtest.RunUntilIdle(t, workerWith(client, approval))
	list := func(flags ...string) []byte {
		flags = append([]string{"list", "--nodes", nodeAddress, "--board", client.Board(), "--timeout", "5m"}, flags...)
		return must(exec.Command(cmp.Or(os.Getenv("JOBBOARD"), "jobboard"), flags...).Output())
	}
	typed := jobboard.NewWorker(client, jobboard.WorkerConfig{})
	ignore := func(context.Context, *jobboard.Job[int]) (any, error) { return nil, nil }
	jobboard.NewTask[int, any]("echo").Handle(typed, ignore)
	for _, form := range []string{"json", "jsonl"} {
		contains(t, must(typed.CheckListing(ctx, list("--with-steps", "-o", form)))[0].Reason, "can't read the details")
	}
	_, err := typed.CheckListing(ctx, list())
	contains(t, fmt.Sprint(err), "--with-steps")

	var e effects
	var refusal error
	writing := workerWith(client, func(ctx context.Context, job *job) (any, error) {
		refusal = client.Cancel(ctx, job.UUID)
		return nil, errors.Join(jobboard.ReportProgress(ctx, 1), e.step(ctx, "new", 0))
	})
	before := must(handle.Job(ctx))
	equal(t, len(must(writing.Check(ctx))), 0)
	is(t, refusal, jobboard.ErrForbidden)
	equal(t, []any{e.String(), must(handle.Job(ctx))}, []any{"", before})
}

func TestAChildIsCompensatedBeforeItsNextTry(t *testing.T) {
	t.Parallel()
	ctx, client := setUp(t)
	var e effects
	book := jobboard.NewTask[bool, any]("book", jobboard.OnTrash(undo.Job(nil)))
	worker := workerWith(client, func(ctx context.Context, _ *job) (any, error) {
		if _, err := book.Call(ctx, "first", false); !errors.As(err, new(*jobboard.JobError)) {
			return nil, err
		}
		return book.Call(ctx, "second", true)
	})
	book.Handle(worker, func(_ context.Context, job *jobboard.Job[bool]) (any, error) {
		if e.add("book"); !job.Details {
			return nil, jobboard.Reject(errBoom)
		}
		return nil, nil
	})
	mayUndo := make(chan bool)
	undo.Handle(worker, func(context.Context, *job) (any, error) { <-mayUndo; return e.add("undo"), nil })
	start(t, worker)
	handle := must(echo.Post(ctx, client, nil))
	when(ctx, t, handle, isHeld)
	close(mayUndo)
	must(handle.Result(ctx))
	equal(t, e.String(), "book undo book")
}

func TestCompensationSeesTheResultOfAChildThatFinishedDespiteTheCancel(t *testing.T) {
	for _, result := range []any{"receipt", nil} {
		t.Run(fmt.Sprint(result), func(t *testing.T) {
			t.Parallel()
			ctx, client := setUp(t)
			charge := jobboard.NewTask[any, any]("charge")
			worker := workerWith(client, func(ctx context.Context, _ *job) (any, error) {
				return charge.Call(ctx, "charge", nil)
			})
			charge.Handle(worker, func(inner context.Context, job *job) (any, error) {
				return jobboard.Step(inner, "pay", func(context.Context) (any, error) {
					err := client.Cancel(ctx, job.CalledBy.UUID)
					trashed(ctx, t, charge.Lookup(client, job.UUID))
					return result, err
				})
			})
			seen := make(chan jobboard.StepInfo, 1)
			undo.Handle(worker, func(ctx context.Context, _ *job) (any, error) {
				seen <- collect(jobboard.Parents(ctx))[0].Steps[0]
				return nil, nil
			})
			start(t, worker)
			must(echo.Post(ctx, client, nil, jobboard.OnTrash(undo.Job(nil))))
			step := <-seen
			equal(t, []any{step.State, step.Late, string(step.Value)}, []any{"done", true, string(must(json.Marshal(result)))})
		})
	}
}

func TestACheckFindsAnErrorOnlyBeforeTheEndOfTheRecord(t *testing.T) {
	t.Parallel()
	ctx, client := setUp(t)
	handle := must(echo.Post(ctx, client, nil))
	jobboardtest.RunUntilIdle(t, workerWith(client, approval))
	equal(t, handle.Signal(ctx, "yes", nil), nil)
	early := workerWith(client, func(ctx context.Context, _ *job) (any, error) {
		_, _ = jobboard.Step(ctx, "charge", func(context.Context) (int, error) { return 5, nil })
		panic("no id")
	})
	equal(t, must(early.Check(ctx))[0].Reason, `it fails before the step "decision[0]": panic: no id`)
	late := workerWith(client, func(ctx context.Context, job *job) (any, error) {
		_, _ = approval(ctx, job)
		return nil, errors.New("no id")
	})
	equal(t, len(must(late.Check(ctx))), 0)
}

func TestACheckFindsARecordedErrorOnlyIfTheJobHadHandledIt(t *testing.T) {
	t.Parallel()
	ctx, client := setUp(t)
	worker := workerWith(client, func(ctx context.Context, _ *job) (any, error) {
		return jobboard.Step(ctx, "charge", func(context.Context) (int, error) { return 5, nil })
	})
	const listing = `{"uuid": "1", "name": "echo", "state": "UNCLAIMED", "strict": "begun", "steps": [
		{"name": "charge", "kind": "value", "state": "failed", "value": {"message": "no"}, "order": 1, "handled": %v},
		{"name": "go", "kind": "signal", "signal": "go", "state": "pending"}]}`
	for handled, count := range map[bool]int{false: 0, true: 1} {
		equal(t, len(must(worker.CheckListing(ctx, fmt.Appendf(nil, listing, handled)))), count)
	}
}
