package jobboard

import (
	"context"
	"slices"

	"jobboard.example/jobboard.git/Clients/go/internal/replay"
)

// unrecordedErrors reports whether a worker has begun the job that didn't record the errors of steps, and whether the job has
// the step that says so.
func (j *JobInfo) unrecordedErrors() (has, isMarked bool) {
	isMarked = slices.ContainsFunc(j.Steps, func(step StepInfo) bool { return step.Name == replay.UnrecordedStep })
	return isMarked || (j.Strict == "" && j.hasOwnSteps()), isMarked
}

// markEarly is for such a job whose steps are all in its checkpoint: the cluster would take its first record for its beginning.
func (c *claim) markEarly() error {
	if !c.held.NeedsMark || len(c.job.Steps) > 0 {
		return nil
	}
	return c.perform(c.ctx, c.about("record").Array("steps", c.held.WithMark()))
}

// admitNew holds the job if the check still refuses new work once the other branches have had their time.
// The caller holds the lock.
func (s *scope) admitNew(ctx context.Context, check func() error) error {
	if check() == nil {
		return nil
	}
	f := &s.run.flow
	if err := s.letOthersReplay(ctx, f.core.BranchGrace, func() bool { return check() == nil }); err != nil {
		return err
	}
	return f.refused(check())
}
