package jobboard_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"jobboard.example/jobboard.git/Clients/go/jobboard"
	"jobboard.example/jobboard.git/Clients/go/jobboardtest"
)

// stored is a job that was begun by a worker that didn't record errors.
type stored struct {
	jobboard.JobHandle[any]
	effects
	t      *testing.T
	ctx    context.Context
	client *jobboard.Client
}

// store leaves a job waiting for the signal "go" after these steps.
func store(t *testing.T, steps branch) *stored {
	t.Parallel()
	var isStored atomic.Bool
	s := &stored{t: t}
	s.ctx, s.client = setUp(t, withoutRecordedErrors(t, func() bool { return !isStored.Load() }))
	s.JobHandle = must(echo.Post(s.ctx, s.client, nil))
	jobboardtest.RunUntilIdle(t, s.worker(steps))
	isStored.Store(true)
	equal(t, []any{suspended(s.ctx, t, s.JobHandle).Strict, s.Signal(s.ctx, "go", nil)}, []any{"", nil})
	return s
}

var unrecordedKeys = regexp.MustCompile(`,"strict":true|,"duration_ms":\d+`)

// withoutRecordedErrors lets records reach the node as those of such a worker did.
func withoutRecordedErrors(t *testing.T, isOn func() bool) func(*jobboard.Config) {
	return throughLater(t, func(w http.ResponseWriter, r *http.Request, node http.Handler) {
		body := must(io.ReadAll(r.Body))
		if isOn() {
			body = unrecordedKeys.ReplaceAll(body, nil)
		}
		r.Body, r.ContentLength = io.NopCloser(bytes.NewReader(body)), int64(len(body))
		node.ServeHTTP(w, r)
	})
}

func (s *stored) worker(steps branch) *jobboard.Worker {
	return workerWith(s.client, func(ctx context.Context, _ *job) (any, error) {
		if err := steps(ctx); err != nil {
			return nil, err
		}
		return nil, awaitAny(ctx, "go")
	}, noBackoff, jobboard.Attempts(2))
}

// held returns the reason, which the check of a deployment must find too.
func (s *stored) held(steps branch) string {
	defer start(s.t, s.worker(steps))()
	job := when(s.ctx, s.t, s.JobHandle, func(job *jobboard.JobInfo) bool {
		// The cluster has forgotten how the job began when it is offered again.
		return job.State == jobboard.Complete || job.State == jobboard.Trashed || (isHeld(job) && job.Held.Count > 1)
	})
	equal(s.t, isHeld(job), true)
	equal(s.t, must(s.worker(steps).Check(s.ctx)), []jobboard.Mismatch{{UUID: s.UUID, Name: "echo", Reason: job.Held.Reason}})
	return job.Held.Reason
}

func (s *stored) finish(steps branch) {
	start(s.t, s.worker(steps))
	must(s.Result(s.ctx))
}

func invoice(ctx context.Context) error { return do(ctx, "invoice", nothing) }

func TestAJobWithUnrecordedErrorsGoesOnAfterItsLastStep(t *testing.T) {
	steps := func(ctx context.Context) error {
		_, err := jobboard.Step(ctx, "outer", func(ctx context.Context) (any, error) { return nil, invoice(ctx) })
		return err
	}
	s := store(t, steps)
	start(t, workerWith(s.client, func(ctx context.Context, _ *job) (any, error) {
		return nil, errors.Join(steps(ctx), awaitAny(ctx, "go"), s.step(ctx, "ship", 1))
	}, noBackoff))
	must(s.Result(s.ctx))
	equal(t, s.String(), "ship ship")
}

func TestTheCardIsNotChargedAfterTheInvoiceAndEachWayOnWorks(t *testing.T) {
	for way, want := range map[string]string{"HasVersion": "", "--from-step invoice": "card", "--afresh": "card"} {
		t.Run(way, func(t *testing.T) {
			s := store(t, invoice)
			pay := func(ctx context.Context) error {
				err := s.step(ctx, "card", 0)
				if hasFailed(err) {
					return invoice(ctx)
				}
				return err
			}
			contains(t, s.held(pay), `"card"`, way)
			equal(t, s.String(), "")
			if way == "HasVersion" {
				s.finish(func(ctx context.Context) error {
					if must(jobboard.HasVersion(ctx, "card")) {
						return pay(ctx)
					}
					return invoice(ctx)
				})
			} else {
				options := jobboard.RestoreOptions{FromStep: "invoice"}
				if way == "--afresh" {
					options = jobboard.RestoreOptions{Afresh: true}
				}
				is(t, errors.Join(s.Cancel(s.ctx), s.client.Restore(s.ctx, s.UUID, options), s.Signal(s.ctx, "go", nil)), nil)
				s.finish(pay)
			}
			equal(t, s.String(), want)
		})
	}
}

func TestABranchThatIsSlowToAskForItsStepHoldsNoJob(t *testing.T) {
	s := store(t, invoice)
	is(t, s.Signal(s.ctx, "go", nil), nil)
	s.finish(func(ctx context.Context) error {
		asked := make(chan error, 1)
		defer time.AfterFunc(300*time.Millisecond, func() { asked <- errors.Join(invoice(ctx), awaitAny(ctx, "go")) }).Stop()
		return errors.Join(s.step(ctx, "mail", 0), <-asked)
	})
	equal(t, s.String(), "mail")
}

func TestAnErrorAfterAFailedStepHoldsSuchAJobUnlessItIsRejected(t *testing.T) {
	s := store(t, invoice)
	shipping := func(handle func(error) error) branch {
		return func(ctx context.Context) error {
			if err := errors.Join(invoice(ctx), awaitAny(ctx, "go")); err != nil {
				return err
			}
			return handle(s.step(ctx, "ship", 9))
		}
	}
	contains(t, s.held(shipping(func(err error) error { return err })), `"ship" has failed`, "*StepError")
	start(t, s.worker(shipping(jobboard.Reject)))
	contains(t, trashed(s.ctx, t, s.JobHandle).LastFailure, "boom")
	equal(t, s.String(), "ship ship")
}

func TestAPostOrAnInvalidNameHoldsSuchAJobEvenIfTheErrorIsIgnored(t *testing.T) {
	for _, want := range []string{"inside Step", "control characters"} {
		t.Run(want, func(t *testing.T) {
			s := store(t, invoice)
			contains(t, s.held(func(ctx context.Context) error {
				if want == "inside Step" {
					_, _ = undo.Post(ctx, s.client, nil)
				} else {
					_ = do(ctx, "a\n", nothing)
				}
				return invoice(ctx)
			}), want)
			equal(t, len(collect(s.client.Jobs(s.ctx, jobboard.JobQuery{}))), 1)
		})
	}
}

func TestAStoredErrorsAttributesAreItsDetailsAndAnOddNameInACheckpointIsRead(t *testing.T) {
	t.Parallel()
	ctx, client := setUp(t)
	listing := []byte(`{"uuid": "u", "name": "echo", "checkpoint": {"$steps": {"a\n": 5}}, "steps": [
		{"name": "card", "kind": "value", "state": "failed", "value": {"message": "no", "attributes": {"code":7}}}]}`)
	var e effects
	worker := workerWith(client, func(ctx context.Context, _ *job) (any, error) {
		e.add(fmt.Sprint(jobboard.Step(ctx, "a\n", counting(nil))))
		if failure := new(jobboard.StepError); errors.As(do(ctx, "card", nothing), &failure) {
			e.add(string(failure.Details()))
		}
		return nil, nil
	})
	equal(t, len(must(worker.CheckListing(ctx, listing))), 0)
	equal(t, strings.Fields(e.String()), []string{"5", "<nil>", `{"code":7}`})
}

func TestAnotherGoroutinesLaterStepDoesNotHideTheInvoice(t *testing.T) {
	mail := func(ctx context.Context) error { return do(ctx, "mail", nothing) }
	for _, place := range []string{"handler", "branch"} {
		t.Run(place, func(t *testing.T) {
			s := store(t, func(ctx context.Context) error { return errors.Join(invoice(ctx), mail(ctx)) })
			is(t, s.Signal(s.ctx, "go", nil), nil)
			beside := func(side branch) branch {
				both := func(ctx context.Context) error {
					mailed, ended := make(chan error), make(chan error)
					go func() { ended <- errors.Join(<-mailed, side(ctx)) }()
					mailed <- errors.Join(mail(ctx), awaitAny(ctx, "go"))
					return <-ended
				}
				if place == "handler" {
					return both
				}
				return func(ctx context.Context) error { return jobboard.Parallel(ctx, both) }
			}
			card := func(ctx context.Context) error { return s.step(ctx, "card", 0) }
			contains(t, s.held(beside(card)), `"card"`, `"invoice"`)
			s.finish(beside(func(ctx context.Context) error {
				if must(jobboard.HasVersion(ctx, "card")) {
					return card(ctx)
				}
				return invoice(ctx)
			}))
			equal(t, s.String(), "")
		})
	}
}

func TestParallelHandsOnWhatItsCallerAndItsBranchesHavePassed(t *testing.T) {
	nested := func(name string) branch {
		return func(ctx context.Context) error {
			_, err := jobboard.Step(ctx, name, func(ctx context.Context) (any, error) { return nil, do(ctx, "in "+name, nothing) })
			return err
		}
	}
	s := store(t, func(ctx context.Context) error { return errors.Join(nested("a")(ctx), nested("b")(ctx)) })
	ship := func(ctx context.Context) error { return s.step(ctx, "ship", 0) }
	rest := func(ctx context.Context) error { return errors.Join(nested("b")(ctx), awaitAny(ctx, "go")) }
	is(t, s.Signal(s.ctx, "go", nil), nil)
	s.finish(func(ctx context.Context) error {
		return errors.Join(nested("a")(ctx), jobboard.Parallel(ctx, rest), jobboard.Parallel(ctx, ship))
	})
	equal(t, s.String(), "ship")
}
