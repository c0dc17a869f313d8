package jobboard

import (
	"slices"

	"jobboard.example/jobboard.git/Clients/go/internal/replay"
)

// A plain task may post and signal, at least once like its other effects. A workflow would do so again in each of its runs.

const postInStep = "do it inside Step, with the context of the step's function, or use FollowUp"

// mistake is an error in the handler's code. It holds a job that has steps, since their work would be lost in the trash.
type mistake struct{ error }

func (m mistake) Unwrap() error { return m.error }

// CheckPost is exported for the package handling.
func (s *scope) CheckPost() error {
	if s.step != "" {
		return nil
	}
	f := &s.run.flow
	f.mu.Lock()
	defer f.unlock()
	if !f.isWorkflow() {
		f.barToSteps = "the handler has posted or signalled before its first step or wait, and each run would do it again; " +
			postInStep
		return nil
	}
	const text = "a workflow can't post or signal outside a step, since each run would do it again; " + postInStep
	if f.claim.hasUnrecordedErrors {
		return f.hold(text)
	}
	return final(mistake{invalid(text)})
}

// ask comes before a step or a wait. The caller holds the lock.
func (f *workflow) ask() error {
	if f.barToSteps != "" {
		return f.trash(f.barToSteps)
	}
	f.hasAsked = true
	return nil
}

func (f *workflow) isWorkflow() bool { return f.hasAsked || f.hasSteps() }

// hasSteps reports whether the job has any of its own by now, or a failed attempt of one.
func (f *workflow) hasSteps() bool {
	job := f.claim.job
	return f.claim.hasProgressed.Load() || job.hasOwnSteps() ||
		slices.ContainsFunc(job.Steps, func(step StepInfo) bool { return step.AttemptOf != "" })
}

// hasOwnSteps leaves out those that the libraries make for themselves.
func (j *JobInfo) hasOwnSteps() bool {
	return slices.ContainsFunc(j.Steps, func(step StepInfo) bool { return !replay.IsInternal(step.Name) }) ||
		slices.ContainsFunc(keptSteps(j.Checkpoint), func(step replay.Step) bool { return !replay.IsInternal(step.Name) })
}
