package jobboard_test

import (
	"context"
	"fmt"
	"net/http"
	"sync"
	"testing"

	"jobboard.example/jobboard.git/Clients/go/jobboard"
)

type branch = func(context.Context) error

// group runs branches as errgroup.WithContext does.
func group(ctx context.Context, branches ...branch) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	var all sync.WaitGroup
	for _, each := range branches {
		all.Add(1)
		go func() {
			defer all.Done()
			if err := each(ctx); err != nil {
				cancel(err)
			}
		}()
	}
	all.Wait()
	return context.Cause(ctx)
}

func inBothKindsOfBranches(t *testing.T, test func(t *testing.T, together func(context.Context, ...branch) error)) {
	t.Parallel()
	t.Run("Parallel", func(t *testing.T) { test(t, jobboard.Parallel) })
	t.Run("goroutines", func(t *testing.T) { test(t, group) })
}

// throughLater is through for a test that is not parallel yet, and whose proxy would count as another test's leak.
func throughLater(t *testing.T, serve func(http.ResponseWriter, *http.Request, http.Handler)) func(*jobboard.Config) {
	return func(config *jobboard.Config) { through(t, serve)(config) }
}

// trial is a worker on its own board, with its log.
type trial struct {
	ctx    context.Context
	client *jobboard.Client
	worker *jobboard.Worker
	log    *logBook
	stop   func()
}

func newTrial(t *testing.T, handler func(context.Context, *job) (any, error), changes ...func(*jobboard.Config)) *trial {
	t.Parallel()
	it := &trial{log: &logBook{}}
	it.ctx, it.client = setUp(t, append(changes, it.log.attach)...)
	it.worker = newWorker(it.client)
	echo.Handle(it.worker, handler, jobboard.Backoff(0, 0))
	return it
}

// run posts a job with signals, whose values are their names and indexes, and then starts the worker.
func (it *trial) run(t *testing.T, signals []string, options ...jobboard.Option) jobboard.JobHandle[any] {
	handle := must(echo.Post(it.ctx, it.client, nil, options...))
	for i, name := range signals {
		is(t, handle.Signal(it.ctx, name, fmt.Sprint(name, i)), nil)
	}
	it.stop = start(t, it.worker)
	return handle
}

func (it *trial) awaitStep(t *testing.T, handle jobboard.JobHandle[any], name, state string) {
	t.Helper()
	eventually(t, name+" is "+state, func() bool {
		for _, step := range must(handle.Job(it.ctx)).Steps {
			if step.Name == name && step.State == state {
				return true
			}
		}
		return false
	})
}

func do(ctx context.Context, name string, work func()) error {
	_, err := jobboard.Step(ctx, name, func(context.Context) (any, error) { work(); return nil, nil })
	return err
}

func nothing() {}

func awaitAny(ctx context.Context, name string, options ...jobboard.WaitOption) error {
	_, err := jobboard.WaitFor[any](ctx, name, options...)
	return err
}
