package jobboard

import (
	"errors"
	"slices"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/jsontext"
)

// The sleeps "$retry", "$retry#2" and so on double from a second.
const (
	retryStep      = "$retry"
	maxRetryTimers = 20
)

// suspension takes the handler's error. It returns nil if the job neither waits nor starts again.
func (r *run) suspension(err error) *ending {
	r.mu.Lock()
	waits := r.root.awaited
	hasFailedSince := r.activity.hasFailedSince
	r.mu.Unlock()
	isHandlers := func(w *wait) bool { return !w.branch.isGoroutine }
	needsRetry := len(waits) > 0 && !slices.ContainsFunc(waits, isHandlers) && r.isStepsError(err) && !r.isFinal(err)
	if hasFailedSince {
		// The handler may have returned only the error of the wait, which came first.
		needsRetry = !r.isStepsError(err) || !r.isFinal(err)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	switch {
	case r.continuation != nil:
		return continuing(r.job, *r.continuation, r.journal.unread(r.blocking.unrecorded))
	case len(waits) == 0:
		return nil
	case r.activity.hasUnwound && !hasFailedSince && !needsRetry:
		// Other goroutines may have been refused their next step, and must go on at once.
		return abandon(r.job, boardsDelay, true)
	case needsRetry:
		r.logger().Warn("a step has failed while another goroutine waits, and will be tried again", "error", err)
		waits = slices.Concat(r.journal.retryTimer(), waits)
	}
	return r.journal.suspension(r.job, waits)
}

// isStepsError reports whether the handler's error comes from the function of a step.
func (r *run) isStepsError(err error) bool {
	r.mu.Lock()
	stepErrors := slices.Clone(r.stepErrors)
	r.mu.Unlock()
	return slices.ContainsFunc(stepErrors, func(each error) bool { return errors.Is(err, each) })
}

func (r *run) isFinal(err error) bool {
	return errors.As(err, &rejection{}) || (r.handler.retryIf != nil && !r.handler.retryIf(err))
}

// retryTimer returns a sleep that wakes the job for a step that has failed, since the other waits may need that step's work.
// A failure would do that too, but could trash the job. It returns none after the last retry, or if the job is full.
func (j *journal) retryTimer() []*wait {
	for number := 1; number <= maxRetryTimers; number++ {
		name := numbered(retryStep, number)
		if j.steps[name].isSettled() {
			continue
		}
		if _, err := j.take(name, "sleep", ""); err != nil {
			break
		}
		body := deadlineAfter(time.Second<<(number-1)).addTo(stepBody(name, "sleep"), "delay_ms").End()
		return []*wait{{kind: "sleep", names: []string{name}, unrecorded: []newStep{{name: name, kind: "sleep", body: body}}}}
	}
	return nil
}

// completed returns the consume, with what it will lose.
func (r *run) completed() *ending {
	e := consume(r.job, r.result, r.followUps)
	if slices.ContainsFunc(r.unread(), func(step StepInfo) bool { return step.State == "pending" }) {
		r.readSteps()
	}
	for _, step := range r.unread() {
		if step.State == "done" {
			e.abandoned = append(e.abandoned, step.Name)
		}
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.journal != nil {
		e.unread = len(r.journal.inbox)
	}
	return e
}

func (r *run) unread() []StepInfo {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.journal == nil && len(r.job.Steps) == 0 {
		return nil
	}
	if r.journal == nil {
		r.journal = newJournal(r.job)
	}
	return r.journal.unread(r.blocking.unrecorded)
}

// failedSteps is an error that the handler has got, with the steps that it stands for.
type failedSteps struct {
	err   error
	names []string
}

// stepsFailed returns the handler's error for steps that have failed or timed out.
func (r *run) stepsFailed(err error, names ...string) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.failedSteps = append(r.failedSteps, failedSteps{err, names})
	return Reject(err)
}

func (r *run) noteFailedChildren(names []string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.failedChildren = names
	r.hasStepFailed = false
}

func (r *run) noteStepEnd(hasFailed bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.hasStepFailed = hasFailed
}

// childrenGivenUpOn returns the failed children if they may be why the handler has returned an error of its own: the job
// has since taken only plain steps, and the last of those has succeeded. The caller holds the run's lock.
func (r *run) childrenGivenUpOn() []string {
	if len(r.failedChildren) == 0 || r.hasStepFailed || !r.job.hasFormat5() {
		return nil
	}
	j := r.journal
	last := j.steps[r.failedChildren[0]]
	for _, name := range r.failedChildren {
		if j.steps[name].Order > last.Order {
			last = j.steps[name]
		}
	}
	for _, step := range j.steps {
		isLater := step.StartedOn.IsZero() || (step.StartedOn.After(last.StartedOn) && !step.StartedOn.Before(last.EndedOn))
		if step.Kind != "value" && !isInternal(step.Name) && isLater {
			return nil
		}
	}
	return r.failedChildren
}

// withUnhandled first tells the cluster which steps the handler's error comes from, so that a restore reopens them.
func (r *run) withUnhandled(err error, e *ending) *ending {
	r.mu.Lock()
	all := slices.Clone(r.failedSteps)
	names := slices.Clone(r.childrenGivenUpOn())
	r.mu.Unlock()
	for _, each := range all {
		if r.job.hasFormat5() && errors.Is(err, each.err) {
			names = append(names, each.names...)
		}
	}
	slices.Sort(names)
	for part := range slices.Chunk(slices.Compact(names), maxStepsAtOnce) {
		body := about(r.job, "record").Raw("unhandled", jsontext.Must(part)).End()
		e = &ending{job: r.job, action: "record", body: body, then: e, otherwise: e}
	}
	return e
}
