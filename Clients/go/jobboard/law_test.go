package jobboard_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"jobboard.example/jobboard.git/Clients/go/jobboard"
	"jobboard.example/jobboard.git/Clients/go/jobboardtest"
)

type parcel struct {
	ID      int  `json:"id"`
	Express bool `json:"express,omitempty"`
}

var dhl, ups = jobboard.NewTask[parcel, any]("dhl"), jobboard.NewTask[parcel, any]("ups")

// workflowWith has a workflow that runs the parts in turn, and the carriers.
func workflowWith(client *jobboard.Client, parts ...branch) *jobboard.Worker {
	worker := workerWith(client, func(ctx context.Context, _ *job) (_ any, err error) {
		for i := 0; err == nil && i < len(parts); i++ {
			err = parts[i](ctx)
		}
		return nil, err
	})
	for _, carrier := range []jobboard.Task[parcel, any]{dhl, ups} {
		carrier.Handle(worker, func(context.Context, *jobboard.Job[parcel]) (any, error) { return carrier.Name(), nil })
	}
	return worker
}

func approve(ctx context.Context) error { return awaitAny(ctx, "go") }

func stepping(e *effects, name string) branch {
	return func(ctx context.Context) error { return e.step(ctx, name, 0) }
}

func version(ctx context.Context) error { _, err := jobboard.HasVersion(ctx, "v"); return err }

func calling(job jobboard.NewJob) branch {
	return func(ctx context.Context) error { _, err := jobboard.Call[any](ctx, "ship", job); return err }
}

func listing(jobs ...jobboard.NewJob) branch {
	return func(ctx context.Context) error { _, err := jobboard.CallAll[any](ctx, "ship", jobs); return err }
}

func racing(job jobboard.NewJob) branch {
	return func(ctx context.Context) error {
		_, err := jobboard.First(ctx, "ship", jobboard.ForChild(job, nil), jobboard.ForDuration(time.Hour))
		return err
	}
}

func TestCodeThatPassesOverARecordedDecisionIsCaughtAndHeld(t *testing.T) {
	t.Parallel()
	var wrong, right effects
	mail, sms := stepping(&wrong, "mail"), stepping(&right, "sms")
	one, two := dhl.Job(parcel{ID: 1}), dhl.Job(parcel{ID: 2})
	again := func(ctx context.Context) error { return jobboard.ContinueWith(ctx, 1) }
	for title, each := range map[string]struct {
		before, after []branch
		reason        string
	}{
		"a rollback":            {[]branch{version, sms}, []branch{mail}, `the version "v" and recorded the step "sms"`},
		"a rollback that ends":  {[]branch{version, sms}, []branch{approve}, `the version "v"`},
		"a rollback that loops": {[]branch{version, sms}, []branch{approve, again}, `the version "v"`},
		"another task":          {[]branch{calling(one)}, []branch{calling(ups.Job(parcel{ID: 1})), mail}, "another task"},
		"another racer":         {[]branch{racing(one)}, []branch{racing(ups.Job(parcel{ID: 1})), mail}, "another task"},
		"another member":        {[]branch{listing(one, one)}, []branch{listing(one, two), mail}, "other arguments"},
		"a list that was empty": {[]branch{listing(), sms}, []branch{listing(one), mail}, `"ship" was empty`},
		"a removed wait":        {[]branch{sms}, []branch{sms, stepping(&right, "ship")}, `has taken the signal "go"`},
	} {
		t.Run(title, func(t *testing.T) {
			t.Parallel()
			ctx, client := setUp(t)
			handle := must(echo.Post(ctx, client, nil))
			old := workflowWith(client, append(each.before, approve)...)
			jobboardtest.RunUntilIdle(t, old)
			equal(t, handle.Signal(ctx, "go", nil), nil)
			changed := workflowWith(client, each.after...)
			stop := start(t, changed)
			job := when(ctx, t, handle, func(j *jobboard.JobInfo) bool { return isHeld(j) || j.State == jobboard.Complete })
			stop()
			equal(t, []any{isHeld(job), wrong.String()}, []any{true, ""})
			contains(t, job.Held.Reason, each.reason, "or run 'jobboard accept'")
			equal(t, must(changed.Check(ctx))[0].Reason, job.Held.Reason)
			equal(t, len(must(old.Check(ctx))), 0)
		})
	}
}

func TestHarmlessChangesDeployWithoutAHold(t *testing.T) {
	t.Parallel()
	var e effects
	sms := stepping(&e, "sms")
	nested := func(ctx context.Context) error {
		_, err := jobboard.Step(ctx, "outer", func(ctx context.Context) (any, error) { return nil, sms(ctx) })
		return err
	}
	for title, each := range map[string]struct{ before, after []branch }{
		"a deleted version":    {[]branch{version, nested, approve}, []branch{nested, approve, stepping(&e, "ship")}},
		"a step before a wait": {[]branch{approve}, []branch{sms, approve}},
		"a new argument": {
			[]branch{listing(dhl.Job(parcel{ID: 1}), dhl.Job(parcel{ID: 2})), approve},
			[]branch{listing(dhl.Job(parcel{2, true}), dhl.Job(parcel{1, true})), approve},
		},
	} {
		t.Run(title, func(t *testing.T) {
			t.Parallel()
			ctx, client := setUp(t)
			handle := must(echo.Post(ctx, client, nil))
			jobboardtest.RunUntilIdle(t, workflowWith(client, each.before...))
			equal(t, handle.Signal(ctx, "go", nil), nil)
			changed := workflowWith(client, each.after...)
			equal(t, len(must(changed.Check(ctx))), 0)
			jobboardtest.RunUntilIdle(t, changed)
			equal(t, must(handle.Job(ctx)).State, jobboard.Complete)
		})
	}
}

func TestARestoredJobThatCaughtAnErrorInsideAStepTakesTheNewPath(t *testing.T) {
	var e effects
	it := newTrial(t, func(ctx context.Context, _ *job) (any, error) {
		must(jobboard.Step(ctx, "outer", func(ctx context.Context) (any, error) {
			_, err := jobboard.Step(ctx, "inner", func(context.Context) (any, error) { return nil, jobboard.Reject(errBoom) })
			return hasFailed(err), nil
		}))
		if e.add("run") == 1 {
			return nil, jobboard.Reject(errBoom)
		}
		return jobboard.HasVersion(ctx, "v")
	})
	handle := it.run(t, nil)
	trashed(it.ctx, t, handle)
	equal(t, it.client.Restore(it.ctx, handle.UUID, jobboard.RestoreOptions{}), nil)
	equal(t, must(handle.Result(it.ctx)), true)
}

func TestTheDeadlineOfAContextDoesNotEndAWaitBesideAnotherBranch(t *testing.T) {
	inBothKindsOfBranches(t, func(t *testing.T, together func(context.Context, ...branch) error) {
		var e effects
		begun, expired, waited := make(chan struct{}), make(chan struct{}), make(chan struct{})
		it := newTrial(t, func(ctx context.Context, _ *job) (any, error) {
			isFirst := e.add("run") == 1
			return nil, together(ctx, func(ctx context.Context) error {
				return do(context.WithoutCancel(ctx), "work", func() { close(begun); <-waited })
			}, func(ctx context.Context) error {
				<-begun
				if isFirst {
					var cancel context.CancelFunc
					ctx, cancel = context.WithTimeout(ctx, time.Second)
					defer cancel()
					defer close(waited)
					context.AfterFunc(ctx, func() { close(expired) })
				}
				return errors.Join(approve(ctx), e.step(ctx, "ship", 0))
			})
		})
		handle := it.run(t, nil, jobboard.MaxFailures(1))
		<-expired
		is(t, handle.Signal(it.ctx, "go", nil), nil)
		must(handle.Result(it.ctx))
		equal(t, e.String(), "run run ship")
	})
}

func TestAStepCanReturnTheHandleOfAPost(t *testing.T) {
	t.Parallel()
	ctx, client := setUp(t)
	start(t, workflowWith(client, func(ctx context.Context) error {
		post := func(ctx context.Context) (jobboard.JobHandle[any], error) { return dhl.Post(ctx, client, parcel{}) }
		_, err := must(jobboard.Step(ctx, "ship", post)).Result(ctx)
		return err
	}))
	must(must(echo.Post(ctx, client, nil, jobboard.MaxFailures(1))).Result(ctx))
	is(t, jobboard.JobHandle[any]{}.Cancel(ctx), jobboard.ErrInvalidArgument)
}

func TestAStepThatFailsAfterItsHandlerHasReturnedFailsTheJobUnlessItWasCancelled(t *testing.T) {
	for _, cancels := range []bool{false, true} {
		t.Run(fmt.Sprint(cancels), func(t *testing.T) {
			ctx, handle := runOne(t, func(ctx context.Context, _ *job) (any, error) {
				if cancels {
					var cancel context.CancelFunc
					ctx, cancel = context.WithCancel(ctx)
					defer cancel()
				}
				begun := make(chan struct{})
				go jobboard.Step(ctx, "mail", func(ctx context.Context) (any, error) {
					for close(begun); !jobboard.HasReturned(ctx); {
						time.Sleep(time.Millisecond)
					}
					return nil, jobboard.Reject(errBoom)
				})
				<-begun
				return nil, nil
			})
			if cancels {
				must(handle.Result(ctx))
			} else {
				contains(t, trashed(ctx, t, handle).LastFailure, `"mail" has failed after its handler returned`)
			}
		})
	}
}

func TestAStepThatOutlastsItsGraceFailsTheJobUnlessItWasCancelled(t *testing.T) {
	for _, how := range []string{"obeys", "hangs", "was cancelled"} {
		t.Run(how, func(t *testing.T) {
			t.Parallel()
			ctx, client := setUp(t)
			worker := workerWith(client, func(inner context.Context, _ *job) (any, error) {
				if how == "was cancelled" {
					var cancel context.CancelFunc
					inner, cancel = context.WithCancel(inner)
					defer cancel()
				}
				leaveStep(inner, map[bool]context.Context{true: inner, false: ctx}[how == "obeys"])
				return nil, nil
			})
			worker.SetStepGrace(10 * time.Millisecond)
			start(t, worker)
			handle := must(echo.Post(ctx, client, nil, jobboard.MaxFailures(1)))
			if how == "was cancelled" {
				must(handle.Result(ctx))
			} else {
				contains(t, trashed(ctx, t, handle).LastFailure, `"mail" has not ended in time`)
			}
		})
	}
}

// leaveStep returns when a step has begun, which goes on until the second context ends.
func leaveStep(ctx, until context.Context) {
	begun := make(chan struct{})
	go jobboard.Step(ctx, "mail", func(context.Context) (any, error) { close(begun); <-until.Done(); return nil, until.Err() })
	<-begun
}

func TestAStoppingWorkerDoesNotCompleteAJobWhoseStepItHasCutOff(t *testing.T) {
	t.Parallel()
	ctx, client := setUp(t)
	running, stop := context.WithCancel(ctx)
	defer stop()
	worker := jobboard.NewWorker(client, jobboard.WorkerConfig{TTL: timeout, Grace: 200 * time.Millisecond})
	echo.Handle(worker, func(ctx context.Context, _ *job) (any, error) { leaveStep(ctx, ctx); stop(); return nil, nil })
	handle := must(echo.Post(ctx, client, nil))
	_ = worker.Run(running)
	job := must(handle.Job(ctx))
	equal(t, []any{job.State, job.Failures}, []any{jobboard.Unclaimed, 0})
}

func TestARunThatIsSuspendingStoresNothingMore(t *testing.T) {
	ctx, handle := runOne(t, func(ctx context.Context, _ *job) (any, error) {
		err := approve(ctx)
		return nil, errors.Join(jobboard.ReportProgress(ctx, err != nil), jobboard.SaveCheckpoint(ctx, err != nil))
	})
	job := when(ctx, t, handle, isSuspended)
	equal(t, bytes.Contains(slices.Concat(job.Checkpoint, job.Progress, job.LastProgress), []byte("true")), false)
}
