package jobboard

import (
	"errors"
	"slices"

	"jobboard.example/jobboard.git/Clients/go/internal/jsontext"
)

// suspension takes the handler's error. It returns nil if the job neither waits nor starts again.
func (r *run) suspension(err error) *ending {
	r.mu.Lock()
	stepErrors := slices.Clone(r.stepErrors)
	r.mu.Unlock()
	hasFailed := slices.ContainsFunc(stepErrors, func(each error) bool { return errors.Is(err, each) })
	r.mu.Lock()
	defer r.mu.Unlock()
	switch {
	case r.continuation != nil:
		return continuing(r.job, *r.continuation, r.journal.unread(r.blocking.unrecorded))
	case hasFailed && !slices.ContainsFunc(r.root.awaited, func(w *wait) bool { return !w.branch.isGoroutine }):
		// As in Parallel, a step's retry must not wait for the other goroutines, which may need its work.
		return nil
	case len(r.root.awaited) > 0:
		return r.journal.suspension(r.job, r.root.awaited)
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

// withUnhandled first tells the cluster which steps the handler's error comes from, so that a restore reopens them.
func (r *run) withUnhandled(err error, e *ending) *ending {
	r.mu.Lock()
	all := slices.Clone(r.failedSteps)
	r.mu.Unlock()
	var names []string
	for _, each := range all {
		if r.job.hasFormat5() && errors.Is(err, each.err) {
			names = append(names, each.names...)
		}
	}
	for part := range slices.Chunk(names, maxStepsAtOnce) {
		body := about(r.job, "record").Raw("unhandled", jsontext.Must(part)).End()
		e = &ending{job: r.job, action: "record", body: body, then: e, otherwise: e}
	}
	return e
}
