package jobboard_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"jobboard.example/jobboard.git/Clients/go/jobboard"
)

var refund = jobboard.NewTask[any, []string]("refund")

// compensate makes the worker answer a job's trashing with the names of its steps.
func (it *trial) compensate() {
	refund.Handle(it.worker, func(ctx context.Context, _ *jobboard.Job[any]) (names []string, err error) {
		for _, step := range collect(jobboard.Parents(ctx))[0].Steps {
			names = append(names, step.Name)
		}
		return names, nil
	})
}

// isReleased reports whether the job no longer waits for a cancelled run, and has not just outlasted it.
func (it *trial) isReleased(uuid string) bool {
	job := must(it.client.Job(it.ctx, uuid))
	return job.NotBefore.Before(job.CreatedOn.Add(50*time.Second)) && time.Since(job.CreatedOn) < 50*time.Second
}

func TestCompensationSeesTheStepThatACancelHasMet(t *testing.T) {
	for _, how := range []string{"the record is refused", "a heartbeat tells", "the worker stops"} {
		t.Run(how, func(t *testing.T) {
			begun, cancelled := make(chan struct{}), make(chan struct{})
			var seen error
			it := newTrial(t, func(ctx context.Context, _ *job) (any, error) {
				seen = do(ctx, "charge", func() {
					close(begun)
					<-cancelled
					if how != "the record is refused" {
						<-ctx.Done()
					}
				})
				return nil, seen
			})
			handle := it.run(t, nil, jobboard.OnTrash(refund.Job(nil)))
			<-begun
			is(t, handle.Cancel(it.ctx), nil)
			close(cancelled)
			hook := must(handle.Job(it.ctx)).OnTrashJob
			it.compensate()
			if how == "the worker stops" {
				it.stop()
				equal(t, it.isReleased(hook), true)
				start(t, it.worker)
			}
			equal(t, must(refund.Lookup(it.client, hook).Result(it.ctx)), []string{"charge"})
			equal(t, it.isReleased(hook), true)
			it.stop()
			is(t, seen, jobboard.ErrClaimLost)
		})
	}
}

func TestARunReportsThatItsEndingCameTooLate(t *testing.T) {
	for i, options := range [][]jobboard.Option{nil, {jobboard.OnTrash(refund.Job(nil))}} {
		t.Run(fmt.Sprint(i), func(t *testing.T) {
			var reports atomic.Int64
			var it *trial
			cancelled := make(chan error)
			it = newTrial(t, func(_ context.Context, job *job) (any, error) {
				cancelled <- it.client.Cancel(it.ctx, job.UUID)
				return nil, nil
			}, throughLater(t, func(w http.ResponseWriter, r *http.Request, node http.Handler) {
				if strings.HasSuffix(r.URL.Path, "/wind-up") {
					reports.Add(1)
				}
				node.ServeHTTP(w, r)
			}))
			it.compensate()
			it.run(t, nil, options...)
			is(t, <-cancelled, nil)
			it.stop()
			equal(t, reports.Load() > 0, true)
		})
	}
}

func TestACancelledRunDoesNotActOnItsCancelledChild(t *testing.T) {
	begun, saw := make(chan struct{}), make(chan error, 1)
	it := newTrial(t, func(ctx context.Context, _ *job) (any, error) {
		return nil, jobboard.Parallel(ctx,
			func(ctx context.Context) error { return do(ctx, "long", func() { close(begun); <-ctx.Done() }) },
			func(ctx context.Context) error {
				<-begun
				_, err := echo.Call(ctx, "card", nil, jobboard.Delay(time.Hour))
				saw <- err
				return err
			})
	})
	handle := it.run(t, nil)
	it.awaitStep(t, handle, "card", "pending")
	is(t, handle.Cancel(it.ctx), nil)
	is(t, <-saw, jobboard.ErrClaimLost)
}

func TestARestoreReopensOnlyTheErrorsThatHaveEndedTheJob(t *testing.T) {
	var isRestored atomic.Bool
	it := newTrial(t, func(ctx context.Context, job *job) (any, error) {
		if job.CalledBy != nil {
			return "paid", map[bool]error{false: jobboard.Reject(errBoom)}[isRestored.Load()]
		}
		_, handled := echo.Call(ctx, "card", nil)
		_, err := jobboard.CallAll[any](ctx, "parts", []jobboard.NewJob{echo.Job(1), echo.Job(2)})
		if err != nil {
			return nil, fmt.Errorf("wrapped: %w", err)
		}
		return errors.As(handled, new(*jobboard.JobError)), nil
	})
	handle := it.run(t, nil)
	steps := slices.DeleteFunc(trashed(it.ctx, t, handle).Steps, func(step jobboard.StepInfo) bool { return step.Name[0] == '$' })
	equal(t, []bool{steps[0].Unhandled, steps[1].Unhandled, steps[2].Unhandled}, []bool{false, true, true})
	isRestored.Store(true)
	is(t, it.client.Restore(it.ctx, handle.UUID, jobboard.RestoreOptions{KeepSteps: true}), nil)
	equal(t, must(handle.Result(it.ctx)), true)
}

func TestTheWarningsOfARestoreAndAPurgeAreLogged(t *testing.T) {
	it := newTrial(t, func(ctx context.Context, job *job) (any, error) {
		if job.CalledBy != nil {
			return nil, nil
		}
		_, child := echo.Call(ctx, "child", nil)
		_, err := jobboard.Step(ctx, "declined", func(context.Context) (any, error) { return nil, jobboard.Keep(errBoom) })
		return nil, jobboard.Reject(errors.Join(child, err))
	}, withoutRecordedErrors(t, func() bool { return true }))
	handle := it.run(t, nil)
	trashed(it.ctx, t, handle)
	it.stop()
	is(t, it.client.Restore(it.ctx, handle.UUID, jobboard.RestoreOptions{}), nil)
	equal(t, it.log.count("level=WARN"), 1)
	is(t, errors.Join(handle.Cancel(it.ctx), it.client.Purge(it.ctx, handle.UUID)), nil)
	equal(t, it.log.count("level=WARN"), 2)
}

func TestOnlyTheDefaultLimitCountsFromTheLastNewStep(t *testing.T) {
	it := newTrial(t, func(ctx context.Context, job *job) (any, error) {
		for i := range 22 {
			if job.Failures == i {
				return nil, errBoom
			}
			if err := do(ctx, fmt.Sprint(i), nothing); err != nil {
				return nil, err
			}
		}
		return nil, nil
	})
	must(it.run(t, nil).Result(it.ctx))
	equal(t, it.log.count("goes to the trash"), 0)
	equal(t, trashed(it.ctx, t, must(echo.Post(it.ctx, it.client, nil, jobboard.MaxFailures(20)))).Failures, 20)
}

func TestChildrenBeyondAQuotaAreReportedButNotEachTime(t *testing.T) {
	it := newTrial(t, func(ctx context.Context, job *job) (any, error) {
		if job.CalledBy != nil {
			return nil, nil
		}
		var jobs []jobboard.NewJob
		for i := range 8 {
			jobs = append(jobs, echo.Job(i, jobboard.Group("small"), jobboard.Delay(time.Hour)))
		}
		return jobboard.CallAll[any](ctx, "parts", jobs)
	})
	administer(t, it.client, "/groups/set", `{"pattern": "small", "max_jobs": 1}`)
	suspended(it.ctx, t, it.run(t, nil))
	// 8, 4 and 2 children were refused.
	warnings := it.log.count("memory or quota")
	equal(t, 0 < warnings && warnings < 3, true)
}

func TestAChildsTimeLimitWaitsForItsHandlerOnlyBelowACompensation(t *testing.T) {
	t.Parallel()
	t.Run("the root is read", func(t *testing.T) { timeOutChildren(t, false) })
	t.Run("reading the root hangs", func(t *testing.T) { timeOutChildren(t, true) })
}

func timeOutChildren(t *testing.T, isSlow bool) {
	var root atomic.Value
	charge := jobboard.NewTask[any, any]("charge", jobboard.MaxFailures(1))
	it := newTrial(t, func(ctx context.Context, job *job) (any, error) {
		if job.CalledBy == nil {
			root.CompareAndSwap(nil, job.UUID)
			return echo.Call(ctx, "pay", nil)
		}
		return charge.Call(ctx, "charge", nil)
	}, throughLater(t, func(w http.ResponseWriter, r *http.Request, node http.Handler) {
		if isSlow && strings.HasSuffix(r.URL.Path, fmt.Sprint("/jobs/", root.Load())) {
			<-r.Context().Done()
			return
		}
		node.ServeHTTP(w, r)
	}))
	begun, mayEnd := make(chan string, 2), make(chan struct{})
	defer close(mayEnd)
	charge.Handle(it.worker, func(ctx context.Context, job *job) (any, error) {
		<-ctx.Done()
		begun <- job.UUID
		<-mayEnd
		return nil, nil
	}, jobboard.TimeLimit(time.Millisecond))
	it.run(t, nil, jobboard.OnTrash(refund.Job(nil, jobboard.Delay(time.Hour))))
	child := <-begun
	// It times out later, and is reported while its handler runs.
	trashed(it.ctx, t, must(echo.Post(it.ctx, it.client, nil)))
	equal(t, must(it.client.Job(it.ctx, child)).State, jobboard.Claimed)
}

func TestCallersAreReadOnceIfAChildHasTheIDOfAPurgedOne(t *testing.T) {
	var it *trial
	var reads atomic.Int64
	var middle atomic.Value
	charge := jobboard.NewTask[any, any]("charge", jobboard.MaxFailures(1))
	resumed := make(chan struct{})
	it = newTrial(t, func(ctx context.Context, job *job) (any, error) {
		if job.CalledBy == nil {
			return echo.Call(ctx, "pay", nil, jobboard.Detach())
		}
		if !middle.CompareAndSwap(nil, job.UUID) {
			close(resumed)
			return nil, nil
		}
		root := job.CalledBy.UUID
		is(t, errors.Join(it.client.Cancel(ctx, root), it.client.Purge(ctx, root)), nil)
		return charge.Call(ctx, "charge", nil, jobboard.UUID(root))
	}, throughLater(t, func(w http.ResponseWriter, r *http.Request, node http.Handler) {
		if strings.HasSuffix(r.URL.Path, fmt.Sprint("/jobs/", middle.Load())) {
			reads.Add(1)
		}
		node.ServeHTTP(w, r)
	}))
	charge.Handle(it.worker, func(context.Context, *job) (any, error) {
		<-resumed
		return nil, nil
	}, jobboard.TimeLimit(time.Millisecond))
	it.run(t, nil)
	<-resumed
	// A slow read is sent again.
	if count := reads.Load(); count < 1 || count > 10 {
		t.Errorf("the caller was read %d times", count)
	}
}

func TestAStepThatSucceedsAfterTheGracePeriodIsKeptWithAWarning(t *testing.T) {
	t.Parallel()
	var log logBook
	ctx, client := setUp(t, log.attach)
	running, stop := context.WithCancel(ctx)
	defer stop()
	worker := jobboard.NewWorker(client, jobboard.WorkerConfig{TTL: timeout, Grace: -1})
	echo.Handle(worker, func(ctx context.Context, _ *job) (any, error) {
		return nil, do(ctx, "charge", func() { stop(); <-ctx.Done() })
	})
	handle := must(echo.Post(ctx, client, nil))
	is(t, worker.Run(running), nil)
	equal(t, []any{must(handle.Job(ctx)).Steps[0].State, log.count("may count as done")}, []any{"done", 1})
}
