package jobboard

import (
	"encoding/json"
	"errors"
	"slices"
	"sync"

	"jobboard.example/jobboard.git/Clients/go/internal/jsontext"
	"jobboard.example/jobboard.git/Clients/go/internal/replay"
	"jobboard.example/jobboard.git/Clients/go/internal/worker"
)

// suspension takes the handler's error. It returns nil if the job neither waits nor starts again.
func (f *workflow) suspension(err error, h *handler) *worker.Ending {
	job := &f.claim.held
	f.mu.Lock()
	waits := f.root.awaited
	var rule replay.RetryRule
	if f.core != nil {
		rule = f.core.RetryRule(waits)
	}
	f.unlock()
	needsRetry := rule.NeedsRetry(func() bool { return f.errors.isUnrecorded(err) }, func() bool { return h.isFinal(err) })
	f.mu.Lock()
	defer f.unlock()
	switch {
	case f.continuation != nil:
		return worker.Continuing(job, *f.continuation, f.core.Unread())
	case len(waits) == 0:
		return nil
	case needsRetry:
		f.claim.logger().Warn("a step has failed while another goroutine waits, and will be tried again", "error", err)
	}
	s := f.core.Suspend(waits, rule, needsRetry)
	if s.RunsAgain {
		return worker.Abandon(job, worker.BoardsDelay, true)
	}
	return worker.Suspend(job, s.Steps, s.Awaited, s.NeedsAll)
}

// warnOfLeftBranches is for a handler that has returned without a failure.
func (f *workflow) warnOfLeftBranches() {
	f.mu.Lock()
	defer f.unlock()
	if f.hasLeftBranches {
		f.claim.logger().Warn("a handler has gone on after Parallel failed, although other branches were still waiting; " +
			"they continue if the job runs again, so handle the failure inside its branch")
	}
}

// completed returns the consume, with the signals that it will lose.
func (f *workflow) completed(result json.RawMessage) *worker.Ending {
	e := worker.Consume(&f.claim.held, result, followUpsOf(f.followUps))
	f.mu.Lock()
	defer f.unlock()
	if f.core == nil && len(f.claim.job.Steps) == 0 {
		return e
	}
	f.makeCore()
	if slices.ContainsFunc(f.core.Unread(), func(step replay.Step) bool { return step.State == "pending" }) {
		f.unlock()
		f.readSteps()
		f.mu.Lock()
	}
	for _, step := range f.core.Unread() {
		if step.State == "done" {
			e.Abandoned = append(e.Abandoned, step.Name)
		}
	}
	e.Unread = f.core.InboxSize()
	return e
}

// withUnhandled first tells the cluster which steps the handler's error comes from, so that a restore reopens them.
func (f *workflow) withUnhandled(err error, e *worker.Ending) *worker.Ending {
	job := &f.claim.held
	if !job.HasFormat5 {
		return e
	}
	names := f.errors.stepsOf(err)
	var failed []string
	f.locked(func() {
		if f.core != nil {
			names = append(names, f.core.ChildrenGivenUpOn()...)
			failed = f.core.FailedChildren
		}
	})
	if e.Action == "trash" && len(names) == 0 && len(failed) > 0 && !job.IsStrict {
		command := restoreCommand(f.claim.job, failed[0])
		f.claim.logger().Warn("a plain restore won't repeat the job's failed child; to do that, run: " + command)
	}
	slices.Sort(names)
	for part := range slices.Chunk(slices.Compact(names), replay.MaxStepsAtOnce) {
		body := worker.About(job, "record").Raw("unhandled", jsontext.Must(part)).End()
		e = &worker.Ending{Job: job, Action: "record", Body: body, Then: e, Otherwise: e}
	}
	return e
}

// stepErrors has the errors that steps have given to a handler, to recognise the one that it returns.
// Comparing errors calls users' code, so that happens outside the lock. The lists only grow.
type stepErrors struct {
	mu       sync.Mutex
	recorded []failedSteps
	// unrecorded has the errors of steps' functions that were not kept.
	unrecorded []error
}

// failedSteps is an error that the handler has got, with the steps that it stands for.
type failedSteps struct {
	err   error
	names []string
}

// ofSteps returns the handler's error for steps that have failed or timed out.
func (s *stepErrors) ofSteps(err error, names ...string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.recorded = append(s.recorded, failedSteps{err, names})
	return Reject(err)
}

func (s *stepErrors) ofChildren(reply replay.Reply) error {
	failure := &JobError{UUID: reply.Cause.ChildUUID, Step: reply.Cause.Name}
	// The value is null if the child had no failure.
	_ = json.Unmarshal(reply.Cause.Value, &failure.Failure)
	return s.ofSteps(failure, reply.Failed...)
}

// stepsOf names the recorded steps that the handler's error comes from.
func (s *stepErrors) stepsOf(err error) (names []string) {
	s.mu.Lock()
	recorded := s.recorded
	s.mu.Unlock()
	for _, each := range recorded {
		if errors.Is(err, each.err) {
			names = append(names, each.names...)
		}
	}
	return names
}

func (s *stepErrors) noteUnrecorded(err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.unrecorded = append(s.unrecorded, err)
}

// isUnrecorded reports whether the handler's error comes from the function of a step.
func (s *stepErrors) isUnrecorded(err error) bool {
	s.mu.Lock()
	unrecorded := s.unrecorded
	s.mu.Unlock()
	return slices.ContainsFunc(unrecorded, func(each error) bool { return errors.Is(err, each) })
}
