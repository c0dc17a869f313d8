package jobboard

import (
	"context"
	"errors"
	"fmt"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/replay"
)

var (
	// ErrSuspended is the error of a sleep, wait or call that has not ended. The handler should return it. The job then gives
	// up its claim, and runs again from the top once it can go on. It is suspended even if the handler ignores the error.
	ErrSuspended = errors.New("jobboard: the job has to wait")
	// ErrWaitTimeout says that a signal has not come in time. It trashes the job if the handler returns it.
	ErrWaitTimeout = errors.New("jobboard: the signal has not come in time")
	// ErrSignalType says that a signal's value doesn't fit its type. The signal is used up, so the handler can wait again.
	// The error also matches [ErrInvalidArgument], and trashes the job if the handler returns it.
	ErrSignalType = errors.New("jobboard: a signal has a value of the wrong type")
)

// awaitOne returns the settled step of a sleep or of a wait for a signal.
func awaitOne(ctx context.Context, step replay.NewStep) (replay.Step, error) {
	reply, err := await(ctx, step.Kind, func(s *scope, core *replay.Core, b *replay.Branch) (*replay.Wait, error) {
		if step.Kind == "sleep" && s.run.loop.isTest {
			step.Deadline = replay.After(0)
		}
		return s.beginWait(ctx, core.AskWait(b, step))
	})
	if err != nil {
		return replay.Step{}, err
	}
	return reply.Steps[0], nil
}

// Sleep suspends the handler's job for a duration, during which it holds no worker. It returns [ErrSuspended] until then.
// A negative duration is none. While other goroutines of the handler run steps, it blocks instead, as all waits do.
//
// A name that sleeps or waits have used in this run gets a number, as in "poll#2", so loops work.
// Like [WaitFor] and [Call], it can't be used inside a step.
func Sleep(ctx context.Context, name string, d time.Duration) error {
	_, err := awaitOne(ctx, replay.NewStep{Name: name, Kind: "sleep", Deadline: replay.After(d)})
	return err
}

// SleepUntil suspends the handler's job until a time, as [Sleep] does for a duration. If that is past, it ends at once.
func SleepUntil(ctx context.Context, name string, t time.Time) error {
	_, err := awaitOne(ctx, replay.NewStep{Name: name, Kind: "sleep", Deadline: replay.At(t)})
	return err
}

// WaitOption changes what [WaitFor] or [NextRequest] waits for.
type WaitOption struct{ apply func(*replay.NewStep) }

// WaitTimeout limits how long the job waits. The deadline of a context doesn't, since the job may be suspended. Cancelling the
// context does abandon the wait.
func WaitTimeout(d time.Duration) WaitOption {
	return WaitOption{func(step *replay.NewStep) { step.Deadline = replay.After(d) }}
}

// WaitUntil limits until when the job waits.
func WaitUntil(t time.Time) WaitOption {
	return WaitOption{func(step *replay.NewStep) { step.Deadline = replay.At(t) }}
}

// SignalName names the signal, if it isn't named like the step.
func SignalName(name string) WaitOption {
	return WaitOption{func(step *replay.NewStep) { step.Signal = name }}
}

// WaitFor returns the value of the oldest signal with this name that the handler's job has not yet received, and [ErrSuspended]
// until there is one. After a timeout, this run and all later ones get [ErrWaitTimeout]. A value that doesn't fit T is received
// too, and gives [ErrSignalType]. If a deployment has changed T since the job received the value, returning that error holds the
// job.
func WaitFor[T any](ctx context.Context, name string, options ...WaitOption) (value T, err error) {
	step, err := awaitSignal(ctx, name, options)
	if err == nil {
		err = scopeOf(ctx).run.flow.readValue(step, &value)
	}
	return value, err
}

// awaitSignal returns the step of a wait that has taken a signal.
func awaitSignal(ctx context.Context, name string, options []WaitOption) (replay.Step, error) {
	wanted := replay.NewStep{Name: name, Kind: "signal", Signal: name}
	for _, option := range options {
		if option.apply != nil {
			option.apply(&wanted)
		}
	}
	step, err := awaitOne(ctx, wanted)
	if step.Failure() == replay.TimedOut {
		err = scopeOf(ctx).run.flow.errors.ofSteps(fmt.Errorf("%w: %s", ErrWaitTimeout, wanted.Signal), step.Name)
	}
	return step, err
}
