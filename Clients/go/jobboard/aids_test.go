package jobboard_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"testing"

	"jobboard.example/jobboard.git/Clients/go/jobboard"
)

type handlerFunction = func(context.Context, *job) (any, error)

var noBackoff = jobboard.Backoff(0, 0)

func workerWith(client *jobboard.Client, handler handlerFunction, options ...jobboard.HandlerOption) *jobboard.Worker {
	worker := newWorker(client)
	echo.Handle(worker, handler, options...)
	return worker
}

// effects notes what has happened, in order.
type effects struct {
	mu    sync.Mutex
	names []string
}

func (e *effects) add(name string) int {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.names = append(e.names, name)
	return len(slices.DeleteFunc(slices.Clone(e.names), func(each string) bool { return each != name }))
}

func (e *effects) String() string {
	e.mu.Lock()
	defer e.mu.Unlock()
	return strings.Join(e.names, " ")
}

// step fails that many times first.
func (e *effects) step(ctx context.Context, name string, failures int, options ...jobboard.HandlerOption) error {
	_, err := jobboard.StepWith(ctx, name, func(context.Context) (any, error) {
		if e.add(name) <= failures {
			return nil, errBoom
		}
		return nil, nil
	}, options...)
	return err
}

func hasFailed(err error) bool { return errors.As(err, new(*jobboard.StepError)) }

// when waits until the job meets the condition.
func when(
	ctx context.Context, t *testing.T, h jobboard.JobHandle[any], holds func(*jobboard.JobInfo) bool,
) (j *jobboard.JobInfo) {
	t.Helper()
	eventually(t, "the job's state", func() bool { j = must(h.Job(ctx)); return holds(j) })
	return j
}

func isSuspended(job *jobboard.JobInfo) bool { return job.Suspended != nil }

func isHeld(job *jobboard.JobInfo) bool { return job.Held != nil }

func inGoroutines(ctx context.Context, branches ...func(context.Context) error) (err error) {
	errs := make(chan error)
	for _, branch := range branches {
		go func() { errs <- branch(ctx) }()
	}
	for range branches {
		err = errors.Join(err, <-errs)
	}
	return err
}
