package jobboard

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"sync"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/replay"
	"jobboard.example/jobboard.git/Clients/go/internal/worker"
)

// workflow lets the goroutines of one handler share a replay core. The core decides, and the workflow locks, blocks and sends.
type workflow struct {
	claim  *claim
	root   scope
	errors stepErrors
	// stepGrace is how long the steps that the handler has left running may go on.
	stepGrace time.Duration
	// endsAt is when the run reaches the job's MaxRun, if it has one.
	endsAt time.Time
	// branchGrace is how long a branch may work outside steps before the job is held for the steps that it hasn't asked for.
	branchGrace time.Duration
	// Goroutines take turns at asking for a version, and at recording a wait whose signal came with the claim.
	versioning, receiving sync.Mutex

	// mu guards the rest, and the scopes.
	mu sync.Mutex
	// core is nil until the handler asks for a step, which most never do.
	core *replay.Core
	// blocked has the waits that keep their goroutines. wakeUp is set while a watcher looks after them.
	blocked   []*wait
	wakeUp    chan struct{}
	followUps []NewJob
	// continuation has the details with which the job starts again.
	continuation *json.RawMessage
	hasReturned  bool
	// requests counts those that the handler has got, by name.
	requests map[string]int
	// hasAsked is set by the first step or wait. barToSteps says why none may follow what the handler has done before.
	hasAsked   bool
	barToSteps string
	// hasSavedCheckpoint is set by one outside steps.
	hasSavedCheckpoint bool
	// halted is the ending of a run that is being unwound.
	halted *worker.Ending
	// hasHaltedInStep is set once the function of a step has been interrupted by that. Its error then says nothing of the step.
	hasHaltedInStep bool
	// misreadSignals has the errors for signals whose values don't fit.
	misreadSignals []failedSteps
	// hasLateRequest is set if a scope has asked for a step after its suspension. The run can't tell whether that came
	// from another goroutine. So from then on, the task's runs have awaitsGoroutines set, and give those time.
	hasLateRequest, awaitsGoroutines bool
	// hasLeftBranches is set once Parallel has returned a failure while another of its branches had to wait.
	hasLeftBranches bool
	// unawaited is the first failure of a step that the handler has left running.
	unawaited error
	// stepContexts has the callers' contexts of the open steps that aren't inside another.
	stepContexts map[string]context.Context
	// stepsEnded, if set, is closed when no step is open any more.
	stepsEnded chan struct{}
	// isRunning is set until the handler's ending is known, and isUnreported if the cluster has not taken that ending.
	isRunning, isUnreported bool
}

// unlock first logs the core's warnings.
func (f *workflow) unlock() {
	defer f.mu.Unlock()
	if f.core != nil {
		for _, warning := range f.core.TakeWarnings() {
			f.claim.logger().Warn(warning.Message(), warning.Attributes...)
		}
	}
}

func (f *workflow) locked(do func()) {
	f.mu.Lock()
	defer f.unlock()
	do()
}

// makeCore is called with the lock, as hasOpenSteps is.
func (f *workflow) makeCore() {
	if f.core != nil {
		return
	}
	job := f.claim.job
	claimed := replay.Claim{Steps: f.claim.cachedSteps, Kept: keptSteps(job.Checkpoint)}
	if claimed.Steps == nil {
		claimed.Steps = stepsToReplay(job.Steps)
	}
	claimed.HasUnrecordedErrors = f.claim.hasUnrecordedErrors
	for _, signal := range job.Signals {
		claimed.Signals = append(claimed.Signals, replay.Signal{Name: signal.Name, Request: signal.Request, Value: signal.Value})
	}
	f.core = replay.New(claimed)
	if claimed.HasUnrecordedErrors {
		f.core.Goroutine = goroutineID
	}
	f.core.EndsAt = f.endsAt
	f.core.BranchGrace = f.branchGrace
	if f.awaitsGoroutines = f.claim.loop.worker.expectsGoroutines(job.Name); f.awaitsGoroutines {
		f.core.ExpectGoroutines()
	}
}

func (f *workflow) hasOpenSteps() bool { return f.core != nil && f.core.HasOpenSteps() }

func stepsToReplay(all []StepInfo) []replay.Step {
	steps := make([]replay.Step, len(all))
	for i, s := range all {
		child := cmp.Or(s.Child, &JobLink{})
		steps[i] = replay.Step{
			Name: s.Name, Kind: s.Kind, State: s.State, Signal: s.Signal, Value: s.Value,
			StartedOn: s.StartedOn, EndedOn: s.EndedOn, Until: s.Until, ChildUUID: child.UUID, ChildBoard: child.Board,
			IsReferenced: s.Referenced, Order: s.Order, Race: s.Race, Digest: s.Digest, AttemptOf: s.AttemptOf,
			IsHandled: s.Handled, IsTimed: s.Duration > 1, Request: s.Request,
		}
	}
	return steps
}

// refused returns the handler's error for one of the core's, or nil. The caller holds the lock.
func (f *workflow) refused(err error) error {
	refusal, isRefusal := err.(*replay.Refusal)
	switch {
	case f.claim.hasUnrecordedErrors && errors.As(err, &mistake{}):
		// Code that ignores this error may once have gone on without it.
		return f.hold(err.Error())
	case !isRefusal:
		return final(err)
	case f.core.Holds(refusal):
		return f.hold(refusal.Message)
	case refusal.Reason == replay.Ambiguous:
		// Which wait gets the error may differ between runs.
		return f.trash(refusal.Message)
	case refusal.Reason == replay.BadName:
		return final(mistake{invalid("%s", refusal.Message)})
	case refusal.Reason == replay.Full:
		return final(newError(ErrTooLarge, "%s", refusal.Message))
	}
	return final(invalid("%s", refusal.Message))
}

// holdsUpCompensation reports whether a failure could start the job's own OnTrash job beside a step, also through a retry or
// a cancel.
func (f *workflow) holdsUpCompensation() bool {
	f.mu.Lock()
	defer f.unlock()
	return f.claim.job.OnTrash != nil && f.hasOpenSteps()
}

// owesEnd reports whether the cluster is waiting for this run, which has really ended. It says so only once.
// The caller holds the lock.
func (f *workflow) owesEnd() bool {
	if !f.isUnreported || f.isRunning || f.hasOpenSteps() {
		return false
	}
	f.isUnreported = false
	return true
}

// leave makes a change by which the handler or a step ends. If that has outlasted the claim's ending, it reports the end.
func (f *workflow) leave(change func()) {
	f.mu.Lock()
	change()
	owesEnd := f.owesEnd()
	f.unlock()
	if owesEnd {
		f.claim.reportEnd(f.claim.loop.cluster.Life)
	}
}
