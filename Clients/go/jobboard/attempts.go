package jobboard

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/jsontext"
	"jobboard.example/jobboard.git/Clients/go/internal/replay"
	"jobboard.example/jobboard.git/Clients/go/internal/wire"
	"jobboard.example/jobboard.git/Clients/go/internal/worker"
)

const maxAttemptMessage = 1 << 10

// errAttemptFailed never reaches a handler.
var errAttemptFailed = errors.New("jobboard: a step has failed, and will be tried again")

// errGoexit ends an attempt whose goroutine exits.
var errGoexit error = &PanicError{}

// Attempts sets how often a step is tried, for [StepWith] or for all steps of the task.
// Default: the job's [MaxFailures], or 20 if it has no limit.
func Attempts(count int) HandlerOption {
	return HandlerOption{func(h *handler) { h.attempts = max(count, 1) }}
}

type detailedError struct {
	error
	details string
}

func (d detailedError) Unwrap() error { return d.error }

// WithDetails wraps the error of a step's function, so that a value is stored with it; see [StepError.Details].
// A value that can't be written as JSON is left out, and the message says so. If err is nil, so is the result.
func WithDetails(err error, details any) error {
	if err == nil {
		return nil
	}
	data, problem := encodeValue(details, "its details")
	if problem != nil {
		return fmt.Errorf("%w (%v)", err, problem)
	}
	return detailedError{err, string(data)}
}

// storedError is the value of a failed step or attempt, in all languages.
type storedError struct {
	Type    string          `json:"type"`
	Message string          `json:"message"`
	Details json.RawMessage `json:"details,omitempty"`
	Stack   string          `json:"stack,omitempty"`
}

// readError also takes the errors that other libraries have stored with their attributes instead of details.
func readError(step replay.Step) *StepError {
	var stored struct {
		storedError
		Attributes json.RawMessage
	}
	if json.Unmarshal(step.Value, &stored) != nil {
		stored.Message = string(step.Value)
	}
	details := cmp.Or(string(stored.Details), string(stored.Attributes))
	return &StepError{step.Name, stored.Type, stored.Message, details}
}

// describeError names the type of the error inside the library's wrappers.
func describeError(err error) storedError {
	if overdue, is := err.(overdueError); is {
		return storedError{Type: "Timeout", Message: overdue.Error()}
	}
	subject := err
	for each := err; each != nil; each = errors.Unwrap(each) {
		switch each.(type) {
		case keptError, rejection, mistake, *retryError, detailedError:
			if inner := errors.Unwrap(each); inner != nil {
				subject = inner
			}
		}
	}
	var detailed detailedError
	errors.As(err, &detailed)
	message, stack := messageAndStack(err)
	return storedError{fmt.Sprintf("%T", subject), worker.FailureText(message), json.RawMessage(detailed.details), stack}
}

// takeStep takes a step through its attempts. A backoff is a wait like any other.
func (s *scope) takeStep(ctx context.Context, name string, rules *handler, function stepFunction) (replay.Step, error) {
	f := &s.run.flow
	if rules.isAtMostOnce && (rules.retries() || !s.run.held.IsAtMostOnce) {
		const text = "the step %q has wrong options: AtMostOnce is for a whole task, whose steps can't have %s"
		return replay.Step{}, final(invalid(text, name, retryOptions))
	}
	if rules.batchWait != nil {
		return replay.Step{}, final(invalid("the step %q has the option BatchWait, which is for HandleBatch", name))
	}
	work := func(ctx context.Context) (stepOutcome, error) { return s.attempt(ctx, name, rules, function) }
	for hasFailed := false; ; hasFailed = true {
		// The handler must not see a step give up before its last attempt, so the end of its own context doesn't count.
		backoff := &wait{ctx: context.WithoutCancel(ctx), scope: s}
		var err error
		f.locked(func() {
			if err = s.admit(backoff.ctx); err == nil {
				backoff.Wait = f.core.Backoff(s.branch(), name)
			}
		})
		if backoff.Wait != nil {
			err = backoff.block()
		}
		if err == nil && (hasFailed || backoff.Wait != nil) && ctx.Err() != nil {
			f.locked(func() { err = f.abandon() })
		}
		if err != nil {
			return replay.Step{}, err
		}
		if step, err := s.runStep(ctx, name, work); err != errAttemptFailed {
			return step, err
		}
	}
}

// attempt calls a step's function once.
func (s *scope) attempt(ctx context.Context, name string, rules *handler, function stepFunction) (stepOutcome, error) {
	r := s.run
	f := &r.flow
	if err := f.beforeAttempt(ctx, name); err != nil {
		return stepOutcome{}, err
	}
	inner := scopeOf(ctx)
	observed, observeEnd := s.observe(ctx, name)
	defer observeEnd(errGoexit)
	if s.step == "" {
		began := time.Now()
		inner.deadline = &deadline{fail: func(err overdueError) {
			inner.endAttempt()
			observeEnd(err)
			s.giveUp(ctx, name, rules, time.Since(began), err)
		}}
	}
	outcome, err := inner.callWithin(observed, rules.timeLimit, function)
	isLate := s.step == "" && !inner.deadline.meet()
	inner.endAttempt()
	observeEnd(err)
	var isHalted bool
	f.locked(func() { isHalted = f.hasHaltedInStep })
	switch {
	case isLate && context.Cause(r.ctx) == worker.ErrOverdue:
		return outcome, ErrSuspended
	case err == nil:
		return outcome, nil
	case r.ctx.Err() != nil:
		f.locked(func() { f.noteCutOff(name) })
		return outcome, wire.Interruption(r.ctx).Public()
	case isHalted:
		return outcome, ErrSuspended
	case errors.Is(err, ErrSuspended):
		return outcome, err
	}
	return s.fail(ctx, name, rules, outcome.took, err)
}

// endAttempt stops the output of a step's function, whose goroutines may still be running. It takes the lock.
func (s *scope) endAttempt() { s.run.flow.locked(func() { s.running.hasEnded = true }) }

// beforeAttempt records what the cluster must know before a step's function starts.
func (f *workflow) beforeAttempt(ctx context.Context, name string) error {
	var failures int
	f.locked(func() { failures = f.core.FailedAttempts(name) })
	if failures > 0 {
		return nil
	}
	return f.tellHandled(ctx, 0)
}

// fail takes the error of an attempt. It records that and returns errAttemptFailed, or else returns the step's last error as its
// outcome.
func (s *scope) fail(ctx context.Context, name string, rules *handler, took time.Duration, err error) (stepOutcome, error) {
	r := s.run
	f := &r.flow
	var retry *retryError
	hasDelay := errors.As(err, &retry)
	isLast := errors.As(err, &keptError{}) || (!hasDelay && rules.isFinal(err))
	if s.step != "" && (!isLast || ctx.Err() != nil) {
		// A job can't wait inside a step, so the attempts are the outer step's.
		return stepOutcome{}, err
	}
	var failures int
	var hasRoomForStack bool
	f.locked(func() { failures, hasRoomForStack = f.core.FailedAttempts(name), f.core.HasRoomForStack() })
	failure := describeError(err)
	if !hasRoomForStack {
		failure.Stack = ""
	}
	log := r.logger().With("step", name, "attempt", failures+1, "error", worker.FailureText(err.Error()))
	if !isLast && !rules.isAtMostOnce && failures+1 < cmp.Or(rules.attempts, r.job.MaxFailures, defaultMaxFailures) {
		if !hasDelay {
			retry = &retryError{delay: r.delay(rules, failures, err)}
		}
		// Without room for the attempt, it is the last.
		if problem := f.recordAttempt(ctx, name, failure, retry.delay, took); problem == nil {
			log.Warn("a step has failed, and will be tried again")
			s.noteFailure(ctx, name, failure, false)
			return stepOutcome{}, errAttemptFailed
		} else if !errors.Is(problem, ErrTooLarge) {
			return stepOutcome{}, f.unrecorded(problem)
		}
	}
	log.Error("a step has failed for good")
	s.noteFailure(ctx, name, failure, true)
	return stepOutcome{kind: "error", value: failure, took: took}, nil
}

// noteFailure keeps a failure that the handler can't get, since it has returned without cancelling the step.
func (s *scope) noteFailure(ctx context.Context, name string, failure storedError, isLast bool) {
	f := &s.run.flow
	f.mu.Lock()
	defer f.unlock()
	if !f.hasReturned || s.step != "" || ctx.Err() != nil || f.unawaited != nil {
		return
	}
	const text = "the step %q has failed after its handler returned; wait for it, or cancel its context: %s"
	if f.unawaited = fmt.Errorf(text, name, failure.Message); isLast {
		f.unawaited = f.errors.ofSteps(f.unawaited, name)
	}
}

func (f *workflow) recordAttempt(ctx context.Context, name string, failure storedError, delay, took time.Duration) error {
	failure.Message = cutText(failure.Message, maxAttemptMessage)
	value, err := encodeValue(failure, "the error")
	if err != nil {
		return err
	}
	var attempt replay.NewStep
	var hasRoom bool
	f.locked(func() { attempt, hasRoom = f.core.Attempt(name, value, delay) })
	if !hasRoom {
		return ErrTooLarge
	}
	body := f.claim.about("record").Array("steps", f.claim.held.WithMark(attempt.Timed(took).Body))
	if err = f.claim.record(context.WithoutCancel(ctx), body); err == nil {
		f.locked(func() { f.core.Attempted(name, attempt, value, time.Now()) })
	}
	return err
}

// tellHandled tells the cluster which errors the handler has got, if they are more than the next record can take along.
func (f *workflow) tellHandled(ctx context.Context, room int) error {
	var names []string
	f.locked(func() {
		if f.core != nil {
			names = f.core.Handled()
		}
	})
	if len(names) <= room {
		return nil
	}
	for part := range slices.Chunk(names, replay.MaxStepsAtOnce) {
		body := f.claim.about("record").Raw("handled", jsontext.Must(part))
		if err := f.claim.record(context.WithoutCancel(ctx), body); err != nil {
			return f.unrecorded(err)
		}
		f.locked(func() { f.core.Told(part) })
	}
	return nil
}
