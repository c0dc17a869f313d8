package jobboard

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/replay"
	"jobboard.example/jobboard.git/Clients/go/internal/shell"
	"jobboard.example/jobboard.git/Clients/go/internal/worker"
)

// stepGrace is how long the steps that a handler has left running may go on. They may be waiting for the handler.
const stepGrace = time.Minute

var errLeftRunning = errors.New("jobboard: the handler has returned while a step was running")

// StepError is the error of a step's last attempt, which is stored with the job. It doesn't wrap the original error, which
// later runs wouldn't have: branch on its Type, Message and Details.
type StepError struct {
	Step    string `json:"-"`       // The step's name.
	Type    string `json:"type"`    // The original error's type, such as "*fs.PathError".
	Message string `json:"message"` // The original error's text.

	details string
}

// Details returns the JSON of the value that the step's function has given to [WithDetails], or nil.
func (e *StepError) Details() json.RawMessage {
	if e.details == "" {
		return nil
	}
	return json.RawMessage(e.details)
}

// Error names the step, and gives the message.
func (e *StepError) Error() string {
	return fmt.Sprintf("jobboard: the step %q has failed: %s", e.Step, e.Message)
}

type keptError struct{ error }

func (k keptError) Unwrap() error { return k.error }

// Keep wraps the error of a step's function, so that it is the step's last, as with [Reject]. This run and all later ones then
// get a [*StepError] from the step, which trashes the job if the handler returns it. Keep(nil) is nil.
func Keep(err error) error {
	if err == nil {
		return nil
	}
	return keptError{err}
}

// Step calls the function and stores its result with the handler's job. A later run gets that result without the call. Either
// way, the result is what its JSON decodes to. The function can run twice if the worker dies before that is stored. A result that
// JSON can't hold trashes the job, and the failure names the command that repeats the step.
//
// A function that fails or panics is tried again by the task's options, and Step returns [ErrSuspended] meanwhile. Its last error
// is stored, and every run gets it as a [*StepError]. [Reject] makes an error the last, and [RetryAfter] sets the next pause.
//
// Cancelling the job ends the function's context. Send a payment with [context.WithoutCancel], so that it is still recorded.
//
// A name may be used only once in a run. Steps may run concurrently. Once the handler has returned, those that are still
// running get a minute. If one of them fails or needs longer, the job fails, unless the handler has ended that step's context.
func Step[T any](ctx context.Context, name string, function func(ctx context.Context) (T, error)) (result T, err error) {
	return StepWith(ctx, name, function)
}

// StepWith is [Step] with its own [Attempts], backoff, [TimeLimit] or [RetryIf].
//
// At its time limit, the function's context ends. An error is then a failed attempt, and a result still counts. If it has not
// returned a minute later, its attempt fails with the type "Timeout" and an unknown outcome, and the job goes on in a new run.
// Such a function frees its slot, unless [WorkerConfig.Concurrency] of them are stuck already.
//
// A step inside another has no attempts: its error goes to the outer function.
func StepWith[T any](
	ctx context.Context, name string, function func(ctx context.Context) (T, error), options ...HandlerOption,
) (result T, err error) {
	s, err := handlerScope(ctx, "Step")
	if err != nil {
		return result, err
	}
	f := &s.run.flow
	defer f.locked(func() {
		f.hasHaltedInStep = f.hasHaltedInStep || (f.halted != nil && s.step != "" && err == ErrSuspended)
	})
	untyped := func(ctx context.Context) (any, error) { return function(ctx) }
	step, err := s.takeStep(ctx, name, s.run.handler.with(options), untyped)
	switch {
	case err != nil:
		return result, err
	case step.Failure() == replay.KeptError:
		return result, f.errors.ofSteps(readError(step), name)
	case step.Failure() == replay.Unstored:
		const text = "the step %q has run before, but that run couldn't store its result; to repeat it, run: %s"
		return result, final(newError(ErrTooLarge, text, name, restoreCommand(s.run.job, name)))
	}
	err = f.readValue(step, &result)
	return result, err
}

func (f *workflow) readValue(step replay.Step, into any) error {
	problem := step.Decoded.Decode(step.Value, into)
	if problem == nil {
		return nil
	}
	err := invalid("can't read the value of the step %q: %w", step.Name, problem)
	// Someone has sent it, or this code has just made it: no other worker would do better.
	switch {
	case step.Kind == "signal":
		err.cause = errors.Join(problem, ErrSignalType)
		f.locked(func() { f.misreadSignals = append(f.misreadSignals, failedSteps{err, []string{step.Name}}) })
		return final(err)
	case step.StartedOn.IsZero():
		return final(err)
	}
	f.mu.Lock()
	defer f.unlock()
	return f.hold(err.Message)
}

type stepFunction func(context.Context) (any, error)

// stepOutcome is what a step records. Its kind is "value", "error" or "unstored".
type stepOutcome struct {
	kind  string
	value any
	took  time.Duration
	// answers is the id of the request that the value answers or refuses, if any.
	answers string
	refuses bool
}

// beginStep returns the step if it is recorded. Otherwise it counts it as open, and returns the scope for its function.
func (s *scope) beginStep(ctx context.Context, name string) (step replay.Step, inner *scope, err error) {
	f := &s.run.flow
	f.mu.Lock()
	defer f.unlock()
	if err := s.admit(ctx); err != nil {
		return step, nil, err
	}
	if !replay.IsInternal(name) {
		if err := f.ask(); err != nil {
			return step, nil, err
		}
	}
	b := s.branch()
	isRecorded, err := f.core.AskStep(name)
	if err != nil {
		return step, nil, f.refused(err)
	}
	if !isRecorded {
		err = s.admitNew(ctx, func() error { return f.core.CheckNewStep(b, name) })
	}
	switch {
	case err != nil:
		f.core.SkipStep(b, name)
		return step, nil, err
	case isRecorded:
		step = f.core.ReplayStep(b, name, s.step != "")
	case s.run.loop.isCheck && !replay.IsInternal(name):
		s.awaited = append(s.awaited, f.core.SkipStep(b, name))
		return step, nil, ErrSuspended
	case s.step == "" && s.run.loop.isStopping() && !s.run.held.IsAtMostOnce:
		f.core.SkipStep(b, name)
		return step, nil, f.abandon()
	default:
		inner = &scope{run: s.run, step: name, deadline: s.deadline, own: f.core.RunStep(b, name, time.Now())}
		inner.running = &runningStep{outer: s.running}
		if f.stepContexts == nil {
			f.stepContexts = map[string]context.Context{}
		}
		if s.step == "" {
			f.stepContexts[name] = ctx
		}
	}
	f.review()
	return step, inner, nil
}

func (s *scope) runStep(ctx context.Context, name string, work func(context.Context) (stepOutcome, error)) (replay.Step, error) {
	step, inner, err := s.beginStep(ctx, name)
	if inner == nil {
		return step, err
	}
	r := s.run
	f := &r.flow
	defer f.leave(func() {
		f.core.EndStep(name, time.Now())
		delete(f.stepContexts, name)
		if !f.core.HasOpenSteps() && f.stepsEnded != nil {
			close(f.stepsEnded)
		}
		f.afterWork()
	})
	if err := f.mark(ctx, func() []replay.NewStep { return f.core.MarksBeforeStep(name) }); err != nil {
		return step, err
	}
	outcome, err := work(context.WithValue(ctx, scopeKey{}, inner))
	if err != nil {
		s.voidInner(name)
		return step, err
	}
	if cause := context.Cause(ctx); cause == ErrTimeLimit || cause == ErrWorkerStopped {
		const text = "a step returned a result after its context ended, and may count as done; if it stops early, return an error"
		r.logger().Warn(text, "step", name, "cause", cause)
	}
	// The work is done, so the end of a context must not keep it from being recorded.
	recording := context.WithoutCancel(ctx)
	// A step may return what a call has returned, and never read that. Its first run shows what JSON keeps of it.
	value, err := encodeAny(outcome.value, "it")
	if err == nil {
		step, err = f.record(recording, name, outcome, value)
	}
	if errors.Is(err, ErrInvalidArgument) || errors.Is(err, ErrTooLarge) {
		outcome.kind = "unstored"
		if _, problem := f.record(recording, name, outcome, nil); problem != nil {
			r.logger().Warn("can't record that a step has run", "step", name, "error", problem)
		}
		const text = "the step %q has run, but its result can't be stored: %w; " +
			"return only plain data that later steps need, and to repeat the step, run: %s"
		err = final(fmt.Errorf(text, name, err, restoreCommand(r.job, name)))
	} else if err != nil {
		err = f.unrecorded(err)
	}
	return step, err
}

// mark records the marks that are due before new work. It calls due with the lock.
func (f *workflow) mark(ctx context.Context, due func() []replay.NewStep) error {
	var marks []replay.NewStep
	f.locked(func() { marks = due() })
	if len(marks) == 0 {
		return nil
	}
	for _, batch := range replay.Batches(marks, nil) {
		body := worker.WithSteps(f.claim.about("record"), &f.claim.held, batch)
		// A signal may have taken their room.
		if err := f.claim.record(context.WithoutCancel(ctx), body); err == nil {
			f.locked(func() { f.core.Marked(batch...) })
		} else if !errors.Is(err, ErrTooLarge) {
			return f.unrecorded(err)
		}
	}
	return nil
}

func (f *workflow) record(ctx context.Context, name string, outcome stepOutcome, value []byte) (step replay.Step, err error) {
	result := replay.Result(name, outcome.kind, value).Timed(outcome.took)
	if outcome.kind == "value" && outcome.answers != "" {
		result = result.Answering(outcome.answers, outcome.refuses)
	}
	if outcome.kind == "error" {
		// The step has run, so its error is recorded even without the mark.
		_ = f.mark(ctx, func() []replay.NewStep { return f.core.MarksBeforeError(name) })
	}
	if err = f.claim.recordResult(ctx, result); err == nil {
		f.locked(func() { step = f.core.Recorded(result, value) })
	}
	return step, err
}

// restoreCommand is needed since a plain restore keeps the step, so that its work is not repeated by accident.
func restoreCommand(job *JobInfo, step string) string {
	board := shell.Option("--board", job.Board)
	return fmt.Sprintf("jobboard restore %s %s %s", job.UUID, board, shell.Option("--from-step", step))
}

// awaitSteps lets no further step start, and waits for the open ones, which the next run would do a second time.
// It leaves the steps behind that outlast their time, since the handler may have given up a step that hangs.
func (f *workflow) awaitSteps() {
	f.locked(func() {
		f.hasReturned = true
		if f.hasOpenSteps() {
			f.stepsEnded = make(chan struct{})
		}
	})
	endWithin := func(d time.Duration) bool {
		select {
		case <-f.stepsEnded:
			return true
		case <-time.After(d):
			return false
		}
	}
	warn := func(message string, attributes ...any) {
		var names []string
		f.locked(func() { names = f.core.OpenSteps() })
		f.claim.logger().With("steps", names).Warn(message, attributes...)
	}
	grace := f.stepGrace
	moment := min(worker.CleanUp, grace)
	if f.stepsEnded == nil || endWithin(moment) {
		return
	}
	warn("a handler has returned, and its job waits for steps that are still running", "limit", grace)
	if endWithin(grace - moment) {
		return
	}
	f.locked(func() {
		for _, name := range f.core.OpenSteps() {
			f.noteCutOff(name)
		}
	})
	f.claim.cancel(errLeftRunning)
	if !endWithin(moment) {
		warn("a run ends without steps that ignore the end of their context; if the job runs again, it repeats them")
	}
}

// noteCutOff takes an open step that the worker ends. Its job isn't complete, unless the handler had ended the step's context.
func (f *workflow) noteCutOff(name string) {
	ctx := f.stepContexts[name]
	if ctx == nil || !f.hasReturned || f.unawaited != nil {
		return
	}
	if cause := context.Cause(ctx); cause == nil || cause == context.Cause(f.claim.ctx) {
		const text = "the step %q has not ended in time after its handler returned; wait for it, or cancel its context"
		f.unawaited = fmt.Errorf(text, name)
	}
}
