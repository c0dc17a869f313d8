package jobboard_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"jobboard.example/jobboard.git/Clients/go/jobboard"
	"jobboard.example/jobboard.git/Clients/go/jobboardtest"
)

func isHeldOrFailed(job *jobboard.JobInfo) bool {
	return isHeld(job) || job.Failures > 0 || job.State == jobboard.Trashed
}

// payment reads an amount, and later waits again.
func payment[T any](ctx context.Context, _ *job) (any, error) {
	if _, err := jobboard.WaitFor[T](ctx, "amount"); err != nil {
		return nil, err
	}
	return jobboard.WaitFor[any](ctx, "done")
}

func TestAnotherTypeForAPassedSignalHoldsTheJobButASendersMistakeDoesNot(t *testing.T) {
	t.Parallel()
	ctx, client := setUp(t)
	passed := must(echo.Post(ctx, client, nil))
	equal(t, passed.Signal(ctx, "amount", "five"), nil)
	jobboardtest.RunUntilIdle(t, workerWith(client, payment[string]))
	changed := workerWith(client, payment[int])
	equal(t, len(must(changed.Check(ctx))), 1)

	mistaken := must(echo.Post(ctx, client, nil))
	equal(t, errors.Join(mistaken.Signal(ctx, "amount", "five"), passed.Signal(ctx, "done", nil)), nil)
	start(t, changed)
	equal(t, when(ctx, t, passed, isHeldOrFailed).Held != nil, true)
	equal(t, when(ctx, t, mistaken, isHeldOrFailed).State, jobboard.Trashed)
}

func TestAStepsFunctionCannotTurnAMismatchIntoItsFailure(t *testing.T) {
	var e effects
	ctx, handle := runOne(t, func(ctx context.Context, _ *job) (any, error) {
		return jobboard.StepWith(ctx, "outer", func(ctx context.Context) (any, error) {
			if e.add("outer") == 1 {
				must(jobboard.Step(ctx, "inner", func(context.Context) (int, error) { return 5, nil }))
				return nil, errBoom
			}
			_, err := jobboard.Step(ctx, "inner", func(context.Context) (string, error) { return "", nil })
			_ = e.step(ctx, "fallback", 0)
			return nil, fmt.Errorf("no label: %v", err)
		}, jobboard.Attempts(2), noBackoff)
	})
	var names []string
	for _, step := range when(ctx, t, handle, isHeldOrFailed).Steps {
		names = append(names, step.Name)
	}
	equal(t, names, []string{"inner", "$attempt:outer:1"})
}

func TestALaterStepPassesASplitListUnlessAnotherBranchAsksForIt(t *testing.T) {
	t.Parallel()
	ctx, client := setUp(t)
	listing := []byte(`{"uuid": "u", "name": "echo", "strict": "begun", "steps": [
		{"name": "all[0]", "kind": "child", "state": "done", "ended_on": "2026-01-01T00:00:00Z"},
		{"name": "ship", "kind": "value", "state": "done", "started_on": "2026-01-02T00:00:00Z"}]}`)
	var e effects
	ship := func(ctx context.Context) error { return e.step(ctx, "ship", 0) }
	call := func(ctx context.Context) error {
		_, err := jobboard.CallAll[any](ctx, "all", []jobboard.NewJob{undo.Job(1), undo.Job(2)})
		return err
	}
	beside := workerWith(client, func(ctx context.Context, _ *job) (any, error) {
		// Go tends to start the last goroutine first.
		return nil, jobboard.Parallel(ctx, ship, call)
	})
	equal(t, len(must(beside.CheckListing(ctx, listing))), 0)
	before := workerWith(client, func(ctx context.Context, _ *job) (any, error) {
		return nil, errors.Join(call(ctx), ship(ctx))
	})
	contains(t, must(before.CheckListing(ctx, listing))[0].Reason, "with 1 children, but now has 2")
}

func TestAWaitOfAnotherKindIsNoMismatchIfAnotherBranchAsksForIt(t *testing.T) {
	t.Parallel()
	ctx, client := setUp(t)
	listing := []byte(`{"uuid": "u", "name": "echo", "strict": "begun", "steps": [
		{"name": "reply", "kind": "signal", "signal": "reply", "state": "pending"}]}`)
	wait := func(ctx context.Context) error { _, err := jobboard.WaitFor[any](ctx, "reply"); return err }
	sleep := func(ctx context.Context) error { return jobboard.Sleep(ctx, "reply", timeout) }
	check := func(branches ...func(context.Context) error) []jobboard.Mismatch {
		handler := func(ctx context.Context, _ *job) (any, error) { return nil, jobboard.Parallel(ctx, branches...) }
		return must(workerWith(client, handler).CheckListing(ctx, listing))
	}
	equal(t, []int{len(check(wait, sleep)), len(check(sleep, wait)), len(check(sleep))}, []int{0, 0, 1})
}

func TestACheckReportsAJobWhoseListingOnlyRefersToAResult(t *testing.T) {
	t.Parallel()
	ctx, client := setUp(t)
	listing := []byte(`
		{"uuid": "large", "name": "echo", "steps": [{"name": "a", "kind": "child", "state": "done", "referenced": true}]}
		{"uuid": "small", "name": "echo", "steps": [{"name": "a", "kind": "child", "state": "done", "value": 1}]}`)
	worker := workerWith(client, func(ctx context.Context, _ *job) (any, error) { return undo.Call(ctx, "a", nil) })
	found := must(worker.CheckListing(ctx, listing))
	equal(t, len(found), 1)
	equal(t, found[0].UUID, "large")
	contains(t, found[0].Reason, "not checked", `the step "a"`)
}

func TestACancelledChildReportsItsEndAlthoughItsResultIsRefused(t *testing.T) {
	t.Parallel()
	var withResult, without atomic.Int64
	ctx, client := setUp(t, throughLater(t, func(w http.ResponseWriter, r *http.Request, node http.Handler) {
		if strings.HasSuffix(r.URL.Path, "/wind-up") {
			body := must(io.ReadAll(r.Body))
			r.Body = io.NopCloser(bytes.NewReader(body))
			if bytes.Contains(body, []byte(`"result"`)) {
				withResult.Add(1)
				w.Header().Set("Content-Type", "application/json")
				w.WriteHeader(http.StatusRequestEntityTooLarge)
				fmt.Fprint(w, `{"error": {"code": "too_large", "outcome": "not_applied", "message": "too large"}}`)
				return
			}
			if withResult.Load() > 0 && bytes.Contains(body, []byte(`"ended":true`)) {
				without.Add(1)
			}
		}
		node.ServeHTTP(w, r)
	}))
	charge := jobboard.NewTask[any, any]("charge")
	worker := workerWith(client, func(ctx context.Context, _ *job) (any, error) { return charge.Call(ctx, "charge", nil) })
	charge.Handle(worker, func(_ context.Context, job *job) (any, error) {
		err := client.Cancel(ctx, job.CalledBy.UUID)
		trashed(ctx, t, charge.Lookup(client, job.UUID))
		return "receipt", err
	})
	isCompensated := make(chan bool, 1)
	undo.Handle(worker, func(context.Context, *job) (any, error) { isCompensated <- true; return nil, nil })
	start(t, worker)
	must(echo.Post(ctx, client, nil, jobboard.OnTrash(undo.Job(nil))))
	<-isCompensated
	equal(t, []int64{withResult.Load(), without.Load()}, []int64{1, 1})
}

func TestAGoroutineThatIsSlowToAskForItsStepIsNotTakenForChangedCode(t *testing.T) {
	t.Parallel()
	ctx, client := setUp(t)
	listing := []byte(`{"uuid": "u", "name": "echo", "strict": "begun", "steps": [
		{"name": "all[0]", "kind": "child", "state": "done", "ended_on": "2026-01-01T00:00:00Z"},
		{"name": "reply", "kind": "signal", "signal": "reply", "state": "pending", "started_on": "2026-01-02T00:00:00Z"}]}`)
	wait := func(ctx context.Context) (any, error) { return jobboard.WaitFor[any](ctx, "other") }
	call := func(ctx context.Context) (any, error) {
		return jobboard.CallAll[any](ctx, "all", []jobboard.NewJob{undo.Job(1), undo.Job(2)})
	}
	for _, own := range []func(context.Context) (any, error){wait, call} {
		worker := workerWith(client, func(ctx context.Context, _ *job) (any, error) {
			defer time.AfterFunc(300*time.Millisecond, func() { _, _ = jobboard.WaitFor[any](ctx, "reply") }).Stop()
			return own(ctx)
		})
		equal(t, len(must(worker.CheckListing(ctx, listing))), 0)
	}
}

func TestARequestAfterTheSuspensionDoesNotLetAnotherWaitReplaceTheRecordedOne(t *testing.T) {
	t.Parallel()
	ctx, client := setUp(t)
	listing := []byte(`{"uuid": "u", "name": "echo", "strict": "begun", "steps": [
		{"name": "old", "kind": "signal", "signal": "old", "state": "pending"}]}`)
	worker := workerWith(client, func(ctx context.Context, _ *job) (any, error) {
		_, err := jobboard.WaitFor[any](ctx, "new")
		return nil, errors.Join(err, jobboard.Sleep(ctx, "nap", timeout))
	})
	equal(t, len(must(worker.CheckListing(ctx, listing))), 1)
}
