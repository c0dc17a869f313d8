package jobboard

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/jsontext"
)

var (
	// ErrSuspended is the error of a sleep, wait or call that has not ended. The handler should return it. The job then gives
	// up its claim, and runs again from the top once it can go on. It is suspended even if the handler ignores the error.
	ErrSuspended = errors.New("jobboard: the job has to wait")
	// ErrWaitTimeout says that a signal has not come in time. It trashes the job if the handler returns it.
	ErrWaitTimeout = errors.New("jobboard: the signal has not come in time")
)

// wait is one sleep, wait for a signal, or call of children. It is over when all its steps are settled.
type wait struct {
	kind       string
	names      []string
	unrecorded []newStep
}

// add takes a name, and makes its step unless the job has it.
func (w *wait) add(j *journal, name, subject string, members func(jsontext.Object) (jsontext.Object, error)) error {
	isRecorded, err := j.take(name, w.kind, subject)
	w.names = append(w.names, name)
	if isRecorded || err != nil {
		return err
	}
	body, err := members(stepBody(name, w.kind))
	step := newStep{name: name, body: body.End()}
	if w.kind == "child" {
		step.board = subject
	}
	w.unrecorded = append(w.unrecorded, step)
	return err
}

// beginWait calls fill with the run's lock.
func beginWait(ctx context.Context, kind string, fill func(*run, *wait) error) (*scope, *wait, error) {
	s, err := handlerScope(ctx, kindNames[kind])
	if err != nil {
		return nil, nil, err
	}
	if s.step != "" {
		return nil, nil, Reject(invalid("a job can't wait inside the step %q, whose work would be repeated", s.step))
	}
	s.run.mu.Lock()
	defer s.run.mu.Unlock()
	if _, err := s.admit(ctx); err != nil {
		return nil, nil, err
	}
	w := &wait{kind: kind}
	return s, w, Reject(fill(s.run, w))
}

// settled returns the wait's steps, or suspends the scope.
func (s *scope) settled(w *wait) ([]StepInfo, error) {
	s.run.mu.Lock()
	defer s.run.mu.Unlock()
	j := s.run.journal
	if len(j.pending(w.names)) > 0 {
		s.awaited = append(s.awaited, w)
		return nil, ErrSuspended
	}
	steps := make([]StepInfo, len(w.names))
	for i, name := range w.names {
		steps[i] = j.steps[name]
	}
	return steps, nil
}

// suspension returns nil if the handler has nothing to wait for.
func (r *run) suspension() *ending {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.root.awaited) == 0 {
		return nil
	}
	return r.journal.suspension(r.job, r.root.awaited)
}

// Sleep suspends the handler's job for a duration, during which it holds no worker. It returns [ErrSuspended] until then.
//
// A name that sleeps or waits have used in this run gets a number, as in "poll#2", so loops work.
// Like [WaitFor] and [Call], it can't be used inside a step.
func Sleep(ctx context.Context, name string, d time.Duration) error {
	delay := milliseconds(max(d, 0))
	return sleepStep(ctx, name, func(body jsontext.Object) jsontext.Object { return body.Int("delay_ms", delay) })
}

// SleepUntil is [Sleep] with a time.
func SleepUntil(ctx context.Context, name string, t time.Time) error {
	return sleepStep(ctx, name, func(body jsontext.Object) jsontext.Object { return body.String("until", timestamp(t)) })
}

func sleepStep(ctx context.Context, name string, deadline func(jsontext.Object) jsontext.Object) error {
	s, w, err := beginWait(ctx, "sleep", func(r *run, w *wait) error {
		return w.add(r.journal, r.journal.numbered(name), "", func(body jsontext.Object) (jsontext.Object, error) {
			if r.loop.isTest {
				return body.Int("delay_ms", 0), nil
			}
			return deadline(body), nil
		})
	})
	if err == nil {
		_, err = s.settled(w)
	}
	return err
}

// WaitOption changes what [WaitFor] waits for.
type WaitOption struct{ apply func(*waitOptions) }

type waitOptions struct {
	signal, until string
	timeout       *int64
}

// WaitTimeout limits how long the job waits.
func WaitTimeout(d time.Duration) WaitOption {
	return WaitOption{func(o *waitOptions) { o.timeout, o.until = pointer(milliseconds(max(d, 0))), "" }}
}

// WaitUntil limits until when the job waits.
func WaitUntil(t time.Time) WaitOption {
	return WaitOption{func(o *waitOptions) { o.timeout, o.until = nil, timestamp(t) }}
}

// SignalName names the signal, if it isn't named like the step.
func SignalName(name string) WaitOption { return WaitOption{func(o *waitOptions) { o.signal = name }} }

// WaitFor returns the value of the oldest signal with this name that the handler's job has not yet received, and
// [ErrSuspended] until there is one. After a timeout, this run and all later ones get [ErrWaitTimeout].
// A value that doesn't fit T is received too, and gives [ErrInvalidArgument].
func WaitFor[T any](ctx context.Context, name string, options ...WaitOption) (value T, err error) {
	o := waitOptions{signal: name}
	for _, option := range options {
		if option.apply != nil {
			option.apply(&o)
		}
	}
	step, err := awaitSignal(ctx, name, o)
	if err != nil {
		return value, err
	}
	if step.State == "timed_out" {
		return value, Reject(fmt.Errorf("%w: %s", ErrWaitTimeout, o.signal))
	}
	return stepValue[T](step)
}

func awaitSignal(ctx context.Context, name string, o waitOptions) (StepInfo, error) {
	s, w, err := beginWait(ctx, "signal", func(r *run, w *wait) error {
		j := r.journal
		return w.add(j, j.numbered(name), o.signal, func(body jsontext.Object) (jsontext.Object, error) {
			body = body.String("signal", o.signal).String("until", o.until)
			if o.timeout != nil {
				body = body.Int("timeout_ms", *o.timeout)
			}
			return body, checkName(o.signal)
		})
	})
	if err == nil && len(w.unrecorded) > 0 {
		err = s.run.receive(ctx, w.unrecorded[0], o.signal)
	}
	if err != nil {
		return StepInfo{}, err
	}
	steps, err := s.settled(w)
	if err != nil {
		return StepInfo{}, err
	}
	return steps[0], nil
}

// receive records a wait for a signal that came with the claim. Only this run can take it, so the wait's value is known,
// as long as such waits are recorded one at a time.
func (r *run) receive(ctx context.Context, step newStep, signal string) error {
	r.saving.Lock()
	defer r.saving.Unlock()
	r.mu.Lock()
	j := r.journal
	i := slices.IndexFunc(j.inbox, func(each SignalInfo) bool { return each.Name == signal })
	r.mu.Unlock()
	if i < 0 {
		return nil
	}
	if err := r.perform(context.WithoutCancel(ctx), withSteps(about(r.job, "record"), r.job, []newStep{step})); err != nil {
		return err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	value := j.inbox[i].Value
	j.inbox = slices.Delete(j.inbox, i, i+1)
	j.count--
	j.bytes -= stepOverhead + len(signal) + len(value)
	j.note(step.name, "signal", "done", value)
	return nil
}
