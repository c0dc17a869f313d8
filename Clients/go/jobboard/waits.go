package jobboard

import (
	"context"
	"encoding/json"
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
	// ErrSignalType says that a signal's value doesn't fit its type. The signal is used up, so the handler can wait again.
	// The error also matches [ErrInvalidArgument], and trashes the job if the handler returns it.
	ErrSignalType = errors.New("jobboard: a signal has a value of the wrong type")
)

// wait is one sleep, wait for a signal, call of children, or race. The run's lock guards it.
type wait struct {
	ctx        context.Context
	scope      *scope
	branch     *branch
	kind       string
	names      []string
	unrecorded []newStep

	isSettled bool
	// order is its place among the settled steps, or 0 if it needn't keep one.
	order int

	// These are for the time in which it is blocked.
	since    time.Time
	ended    chan struct{}
	hasEnded bool
	err      error
}

// beginWait calls fill with the run's lock.
func beginWait(ctx context.Context, kind string, fill func(*wait) error) (*wait, error) {
	s, err := handlerScope(ctx, kindNames[kind])
	if err != nil {
		return nil, err
	}
	if s.step != "" {
		return nil, Reject(invalid("a job can't wait inside the step %q, whose work would be repeated", s.step))
	}
	s.run.mu.Lock()
	defer s.run.mu.Unlock()
	if err := s.admit(ctx); err != nil {
		return nil, err
	}
	w := &wait{ctx: ctx, scope: s, branch: s.branch(), kind: kind}
	if err := fill(w); err != nil {
		return nil, err
	}
	if len(w.unrecorded) > 0 {
		s.run.warnOfNewerCode()
	}
	return w, nil
}

// choose returns the name of the recorded wait that is meant, or a new one.
func (w *wait) choose(wanted *waitRequest) (string, error) {
	r := w.scope.run
	b := w.branch
	wanted.digest = digestOf([]byte(b.next(wanted.name)))
	if b.failedStep != "" && (wanted.kind == "sleep" || (wanted.kind == "signal" && b.isHandler())) {
		// A run in which that step succeeds may skip it, which HasVersion and passedWait must recognise.
		wanted.digest = digestOf([]byte(b.failedStep))
	}
	b.failedStep = ""
	s := r.journal.seriesOf(wanted.name)
	isSequential := b.isHandler() && !r.activity.hasGoroutines
	isSure := func() bool { _, _, isSure := s.best(wanted, b, isSequential); return isSure }
	if !isSequential && !b.hasYielded && !isSure() {
		if err := w.scope.letOthersReplay(w.ctx, b, isSure); err != nil {
			return "", err
		}
		b.hasYielded = !isSure()
	}
	if passed := s.passedWait(wanted); isSequential && passed != nil {
		r.warnOnce("a job has passed this wait with another signal, and keeps that outcome", "step", passed.Name)
		wanted.signal = passed.Signal
	}
	name, isAmbiguous := s.take(wanted, b, isSequential)
	r.journal.dropFromSeries(wanted.name)
	if isAmbiguous {
		r.warnOnce("concurrent waits are ambiguous, and may be swapped between runs; give each its own name", "step", name)
	}
	return name, nil
}

// add takes the step's name, and keeps the step for recording unless the job has it. job is for a child.
func (w *wait) add(step newStep, digest string, job *NewJob, trace string) error {
	r := w.scope.run
	isRecorded, err := r.journal.take(step.name, step.kind, step.signal+step.board)
	w.names = append(w.names, step.name)
	if isRecorded || err != nil {
		return Reject(err)
	}
	body := stepBody(step.name, step.kind)
	switch step.kind {
	case "sleep":
		body = step.deadline.addTo(body, "delay_ms")
	case "signal":
		body = step.deadline.addTo(body.String("signal", step.signal), "timeout_ms")
		err = checkName(step.signal)
	case "child":
		body, err = withChild(body, *job, step.board, trace, r.job.hasFormat5())
	}
	if r.job.hasFormat5() {
		body = body.String("digest", digest)
	}
	step.body = body.End()
	w.unrecorded = append(w.unrecorded, step)
	return Reject(err)
}

// update looks at its steps. A race is settled with any of them, and other waits with all.
func (w *wait) update(j *journal) {
	count := 0
	for _, name := range w.names {
		if step := j.steps[name]; step.isSettled() {
			count++
			if !w.branch.isHandler() {
				w.order = max(w.order, step.Order)
			}
		}
	}
	w.isSettled = count == len(w.names) || (w.kind == raceKind && count > 0)
}

// steps returns its steps once it is settled.
func (w *wait) steps() ([]StepInfo, error) {
	if err := w.await(); err != nil {
		return nil, err
	}
	r := w.scope.run
	r.mu.Lock()
	defer r.mu.Unlock()
	steps := make([]StepInfo, len(w.names))
	for i, name := range w.names {
		steps[i] = r.journal.steps[name]
		r.journal.advance(w.branch, name)
		if steps[i].Kind == "signal" {
			r.journal.received[name] = true
		}
	}
	return steps, nil
}

// receive records a wait for a signal that came with the claim. Only this run can take it, so the wait's value is known,
// as long as such waits are recorded one at a time. The oldest signal also wins a race.
func (w *wait) receive() error {
	r := w.scope.run
	if !slices.ContainsFunc(w.unrecorded, func(step newStep) bool { return step.signal != "" }) {
		return nil
	}
	return r.keepBusy(func() error {
		r.saving.Lock()
		defer r.saving.Unlock()
		r.mu.Lock()
		signal, winner := r.journal.oldestSignal(w.unrecorded)
		r.mu.Unlock()
		if signal < 0 {
			return nil
		}
		if err := r.perform(context.WithoutCancel(w.ctx), withSteps(about(r.job, "record"), r.job, w.unrecorded)); err != nil {
			return err
		}
		r.noteProgress(w.names[0])
		r.mu.Lock()
		defer r.mu.Unlock()
		for _, step := range w.unrecorded {
			r.journal.note(step.info("withdrawn", nil))
		}
		r.journal.note(w.unrecorded[winner].info("done", r.journal.takeSignal(signal)))
		return nil
	})
}

// deadline is when a sleep or a wait ends: after a delay, at a time, or never.
type deadline struct {
	delay Milliseconds
	at    time.Time
	isSet bool
}

func deadlineAfter(d time.Duration) deadline {
	return deadline{delay: Milliseconds(milliseconds(max(d, 0))), isSet: true}
}

func deadlineAt(t time.Time) deadline {
	// The cluster takes no time before 1970.
	return deadline{at: time.UnixMilli(max(t.UnixMilli(), 0)), isSet: true}
}

func (d deadline) addTo(body jsontext.Object, delayKey string) jsontext.Object {
	switch {
	case !d.isSet:
		return body
	case d.at.IsZero():
		return body.Int(delayKey, int64(d.delay))
	}
	return body.String("until", timestamp(d.at))
}

// from returns the zero time if there is no deadline.
func (d deadline) from(start time.Time) time.Time {
	if d.isSet && d.at.IsZero() {
		return start.Add(d.delay.Duration())
	}
	return d.at
}

func (d deadline) fits(step StepInfo) bool { return d.from(step.StartedOn).Equal(step.Until) }

func (d deadline) terms() string { return string(d.addTo(nil, "delay_ms")) }

// awaitOne returns the settled step of a sleep or of a wait for a signal.
func awaitOne(ctx context.Context, step newStep) (StepInfo, error) {
	w, err := beginWait(ctx, step.kind, func(w *wait) (err error) {
		if step.kind == "sleep" && w.scope.run.loop.isTest {
			step.deadline = deadlineAfter(0)
		}
		wanted := &waitRequest{name: step.name, kind: step.kind, signal: step.signal}
		wanted.terms = step.deadline.terms()
		wanted.fits = step.deadline.fits
		if step.name, err = w.choose(wanted); err != nil {
			return err
		}
		return w.add(step, wanted.digest, nil, "")
	})
	if err != nil {
		return StepInfo{}, err
	}
	steps, err := w.steps()
	if err != nil {
		return StepInfo{}, err
	}
	return steps[0], nil
}

// Sleep suspends the handler's job for a duration, during which it holds no worker. It returns [ErrSuspended] until then.
// A negative duration is none. While other goroutines of the handler run steps, it blocks instead, as all waits do.
//
// A name that sleeps or waits have used in this run gets a number, as in "poll#2", so loops work.
// Like [WaitFor] and [Call], it can't be used inside a step.
func Sleep(ctx context.Context, name string, d time.Duration) error {
	_, err := awaitOne(ctx, newStep{name: name, kind: "sleep", deadline: deadlineAfter(d)})
	return err
}

// SleepUntil suspends the handler's job until a time, as [Sleep] does for a duration. If that is past, it ends at once.
func SleepUntil(ctx context.Context, name string, t time.Time) error {
	_, err := awaitOne(ctx, newStep{name: name, kind: "sleep", deadline: deadlineAt(t)})
	return err
}

// WaitOption changes what [WaitFor] waits for.
type WaitOption struct{ apply func(*newStep) }

// WaitTimeout limits how long the job waits.
func WaitTimeout(d time.Duration) WaitOption {
	return WaitOption{func(step *newStep) { step.deadline = deadlineAfter(d) }}
}

// WaitUntil limits until when the job waits.
func WaitUntil(t time.Time) WaitOption {
	return WaitOption{func(step *newStep) { step.deadline = deadlineAt(t) }}
}

// SignalName names the signal, if it isn't named like the step.
func SignalName(name string) WaitOption {
	return WaitOption{func(step *newStep) { step.signal = name }}
}

// WaitFor returns the value of the oldest signal with this name that the handler's job has not yet received, and
// [ErrSuspended] until there is one. After a timeout, this run and all later ones get [ErrWaitTimeout].
// A value that doesn't fit T is received too, and gives [ErrSignalType].
func WaitFor[T any](ctx context.Context, name string, options ...WaitOption) (value T, err error) {
	wanted := newStep{name: name, kind: "signal", signal: name}
	for _, option := range options {
		if option.apply != nil {
			option.apply(&wanted)
		}
	}
	step, err := awaitOne(ctx, wanted)
	if err != nil {
		return value, err
	}
	if step.State == "timed_out" {
		return value, scopeOf(ctx).run.stepsFailed(fmt.Errorf("%w: %s", ErrWaitTimeout, wanted.signal), step.Name)
	}
	err = readValue(step, &value)
	return value, err
}

// info returns the step as the cluster has just recorded it.
func (s newStep) info(state string, value json.RawMessage) StepInfo {
	return StepInfo{Name: s.name, Kind: s.kind, State: state, Value: value, Signal: s.signal, Until: s.deadline.from(time.Now())}
}
