package jobboard

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/jsontext"
)

// stepGrace is how long the steps that a handler has left running may go on. They may be waiting for the handler.
const stepGrace = time.Minute

var errLeftRunning = errors.New("jobboard: the handler has returned while a step was running")

// StepError is a step's error that is stored with the job; see [Keep]. It doesn't wrap the original error, which later
// runs wouldn't have: branch on its Type and Message.
type StepError struct {
	Step    string `json:"-"`       // The step's name.
	Type    string `json:"type"`    // The original error's type, such as "*fs.PathError".
	Message string `json:"message"` // The original error's text.
}

// Error names the step, and gives the message.
func (e *StepError) Error() string {
	return fmt.Sprintf("jobboard: the step %q has failed: %s", e.Step, e.Message)
}

type keptError struct{ error }

func (k keptError) Unwrap() error { return k.error }

// Keep wraps the error of a step's function, so that it is stored like a result. This run and all later ones then get a
// [*StepError] from the step, which trashes the job if the handler returns it. Keep(nil) is nil.
//
// Nothing is stored if the context that was given to [Step] has ended. To keep a timeout, set it inside the function.
func Keep(err error) error {
	if err == nil {
		return nil
	}
	return keptError{err}
}

// Step calls the function and stores its result with the handler's job. A later run gets that result without the call.
// Either way, the result is what its JSON decodes to. The function can run twice if the worker dies before that is stored.
//
// A function that fails can be tried again under the same name. Otherwise a name may be used only once in a run.
// Steps may run concurrently. Once the handler has returned, those that are still running get a minute.
func Step[T any](ctx context.Context, name string, function func(ctx context.Context) (T, error)) (result T, err error) {
	s, err := handlerScope(ctx, "Step")
	if err != nil {
		return result, err
	}
	var step StepInfo
	defer func() { s.run.noteStepEnd(step.State != "done") }()
	step, err = s.runStep(ctx, name, func(ctx context.Context) (any, error) { return function(ctx) })
	switch {
	case err != nil:
		return result, err
	case step.State == "failed":
		failure := &StepError{Step: name}
		if json.Unmarshal(step.Value, failure) != nil {
			failure.Message = string(step.Value)
		}
		return result, s.run.stepsFailed(failure, name)
	case step.State == "unstored":
		const text = "the step %q has run before, but that run couldn't store its result; to repeat it, run: %s"
		return result, Reject(newError(ErrTooLarge, text, name, restoreCommand(s.run.job, name)))
	}
	err = readValue(step, &result)
	return result, err
}

func readValue(step StepInfo, into any) error {
	problem := jsontext.Decode(step.Value, into)
	if problem == nil {
		return nil
	}
	err := invalid("can't read the value of the step %q: %w", step.Name, problem)
	// Someone has sent it, or this code has just made it: no other worker would do better.
	switch {
	case step.Kind == "signal":
		err.cause = errors.Join(problem, ErrSignalType)
		return Reject(err)
	case step.StartedOn.IsZero():
		return Reject(err)
	}
	return leaveToAnother(err)
}

// admit says whether the scope may go on to a step, and makes sure that there is a journal. The caller holds the run's lock.
func (s *scope) admit(ctx context.Context) error {
	r := s.run
	r.activity.last = time.Now()
	switch {
	case r.continuation != nil && s.step == "":
		return errContinued
	case len(s.awaited) > 0:
		return ErrSuspended
	case ctx.Err() != nil:
		return interrupted(ctx)
	case r.ctx.Err() != nil:
		return interrupted(r.ctx)
	case r.hasReturned && (s.step == "" || len(r.openSteps) == 0):
		return invalid("a step can't begin after the handler has returned")
	case r.journal == nil:
		r.journal = newJournal(r.job)
		r.openSteps = map[string]openStep{}
	}
	return nil
}

// openStep is a step whose function is running. It has no branch if it is inside another step.
type openStep struct {
	branch    *branch
	began     time.Time
	goroutine string
}

// beginStep returns the step if it is recorded. Otherwise it counts it as open, and returns the scope for its function.
func (s *scope) beginStep(ctx context.Context, name string) (step StepInfo, inner *scope, err error) {
	r := s.run
	r.mu.Lock()
	defer r.mu.Unlock()
	if err := s.admit(ctx); err != nil {
		return step, nil, err
	}
	isRecorded, err := r.journal.take(name, "value", "")
	if err != nil {
		return step, nil, Reject(err)
	}
	open := openStep{began: r.activity.last}
	b := s.branch()
	if s.step == "" {
		open.branch = b
		b.pass(name)
		b.failedStep = ""
	}
	// The goroutines of a step share its branch, and one must not advance the others.
	if isRecorded && (s.step == "" || r.guesses().UserGoroutine() == "") {
		r.journal.advance(b, name)
	}
	if !isRecorded {
		open.goroutine = r.guesses().Goroutine()
		r.openSteps[name] = open
		inner = &scope{run: r, step: name, own: branch{passed: b.passed}}
	}
	if !isRecorded && !isInternal(name) {
		r.warnOfNewerCode()
	}
	r.review()
	return r.journal.steps[name], inner, nil
}

func (s *scope) runStep(ctx context.Context, name string, function func(context.Context) (any, error)) (StepInfo, error) {
	step, inner, err := s.beginStep(ctx, name)
	if inner == nil {
		return step, err
	}
	r := s.run
	defer r.leave(func() {
		r.journal.release(name)
		if b := r.openSteps[name].branch; b != nil && !r.journal.used[name] {
			b.failedStep = name
			r.activity.hasFailedSince = r.activity.hasUnwound
		}
		delete(r.openSteps, name)
		if len(r.openSteps) == 0 && r.stepsEnded != nil {
			close(r.stepsEnded)
		}
		r.afterWork()
	})
	result, err := function(context.WithValue(ctx, scopeKey{}, inner))
	kind := "value"
	state := "done"
	// An error that comes from the end of the run says nothing about the step.
	if kept := (keptError{}); errors.As(err, &kept) && ctx.Err() == nil {
		kind = "error"
		state = "failed"
		result = StepError{Type: fmt.Sprintf("%T", kept.error), Message: failureText(err.Error())}
	} else if err != nil {
		if ctx.Err() == nil && !errors.Is(err, ErrSuspended) {
			r.mu.Lock()
			defer r.mu.Unlock()
			r.stepErrors = append(r.stepErrors, err)
		}
		return step, err
	}
	if cause := context.Cause(ctx); cause == ErrTimeLimit || cause == ErrWorkerStopped {
		const text = "a step returned a result after its context ended, and may count as done; if it stops early, return an error"
		r.logger().Warn(text, "step", name, "cause", cause)
	}
	// The work is done, so the end of a context must not keep it from being recorded.
	recording := context.WithoutCancel(ctx)
	value, err := encodeValue(result, "it")
	if err == nil {
		step, err = r.record(recording, name, stepBody(name, kind).Raw("value", value), state, value)
	}
	if errors.Is(err, ErrInvalidArgument) || errors.Is(err, ErrTooLarge) {
		if _, problem := r.record(recording, name, stepBody(name, "unstored"), "unstored", nil); problem != nil {
			r.logger().Warn("can't record that a step has run", "step", name, "error", problem)
		}
		const text = "the step %q has run, but its result can't be stored: %w; " +
			"return only plain data that later steps need, and to repeat the step, run: %s"
		err = Reject(fmt.Errorf(text, name, err, restoreCommand(r.job, name)))
	}
	return step, err
}

// restoreCommand is needed since a plain restore keeps the step, so that its work is not repeated by accident.
func restoreCommand(job *JobInfo, step string) string {
	quoted := "'" + strings.ReplaceAll(step, "'", `'\''`) + "'"
	return fmt.Sprintf("jobboard restore %s --board %s --from-step=%s", job.UUID, job.Board, quoted)
}

// awaitSteps lets no further step start, and waits for the open ones, which the next run would do a second time.
// It leaves those behind that outlast their time, since the handler may have given up a step that hangs.
func (r *run) awaitSteps() {
	r.mu.Lock()
	r.hasReturned = true
	if len(r.openSteps) > 0 {
		r.stepsEnded = make(chan struct{})
	}
	r.mu.Unlock()
	grace := r.loop.worker.stepGrace
	moment := min(cleanUp, grace)
	if r.stepsEnded == nil || r.stepsEndWithin(moment) {
		return
	}
	r.warnOfOpenSteps("a handler has returned, and its job waits for steps that are still running", "limit", grace)
	if r.stepsEndWithin(grace - moment) {
		return
	}
	r.cancel(errLeftRunning)
	if !r.stepsEndWithin(moment) {
		r.warnOfOpenSteps("a job goes on without steps that ignore the end of their context; another run repeats them")
	}
}

func (r *run) stepsEndWithin(d time.Duration) bool {
	select {
	case <-r.stepsEnded:
		return true
	case <-time.After(d):
		return false
	}
}

func (r *run) warnOfOpenSteps(message string, attributes ...any) {
	r.mu.Lock()
	names := slices.Sorted(maps.Keys(r.openSteps))
	r.mu.Unlock()
	r.logger().With("steps", names).Warn(message, attributes...)
}

func (r *run) record(ctx context.Context, name string, body jsontext.Object, state string, value []byte) (StepInfo, error) {
	steps := [][]byte{body.End()}
	err := r.perform(ctx, about(r.job, "record").Array("steps", steps))
	if err != nil && r.job.hasFormat5() && (errors.Is(err, ErrClaimLost) || context.Cause(r.ctx) == ErrClaimLost) {
		// The work is done, so the job's compensation and its next run must know of it.
		if refusal := r.windUp(ctx, jsontext.Object{}.Array("steps", steps)); refusal.has(ErrTooLarge) {
			err = errors.Join(err, refusal)
		}
	}
	if err != nil {
		return StepInfo{}, err
	}
	r.noteProgress(name)
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.journal.note(StepInfo{Name: name, Kind: "value", State: state, Value: value}), nil
}
