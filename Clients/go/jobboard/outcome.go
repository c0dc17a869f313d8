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

// suspension returns nil if the job neither waits nor starts again.
func (f *workflow) suspension() *worker.Ending {
	job := &f.claim.held
	f.mu.Lock()
	defer f.unlock()
	switch {
	case f.continuation != nil:
		return worker.Continuing(job, *f.continuation, f.core.Unread())
	case len(f.root.awaited) == 0:
		return nil
	}
	return worker.Suspend(job, f.core.Suspend(f.root.awaited))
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

// completed returns the consume, or a hold if the code has passed over a decision.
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
	if f.refused(f.core.CheckResult()) != nil {
		return f.halted
	}
	return e.Returning(f.core.Unread())
}

// withUnhandled first tells the cluster which steps the handler's error comes from, so that a restore reopens them.
func (f *workflow) withUnhandled(err error, e *worker.Ending) *worker.Ending {
	job := &f.claim.held
	names := f.errors.stepsOf(err)
	slices.Sort(names)
	for part := range slices.Chunk(slices.Compact(names), replay.MaxStepsAtOnce) {
		body := worker.About(job, "record").Raw("unhandled", jsontext.Must(part)).End()
		e = &worker.Ending{Job: job, Action: "record", Body: body, Then: e, Otherwise: e}
	}
	return e
}

// stepErrors has the errors that steps have given to a handler, to recognise the one that it returns.
// Comparing errors calls users' code, so that happens outside the lock. The list only grows.
type stepErrors struct {
	mu       sync.Mutex
	recorded []failedSteps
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
	return final(err)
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
