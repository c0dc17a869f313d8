package jobboard

import (
	"context"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/replay"
)

// HasVersion tells new code which path a job takes after a change. It is false for a job that had passed this point before the
// call was deployed, and true for all others. The answer is stored as the step "$version:NAME", so it never changes, and a run
// may ask again.
//
// Ask before you start branches. A job counts as old if it has a step that no branch asks for, and none asks for a step inside a
// finished one. So a nested step of another branch can make a new job look old. The pause of a retry can't.
func HasVersion(ctx context.Context, name string) (has bool, err error) {
	s, err := handlerScope(ctx, "HasVersion")
	if err != nil {
		return false, err
	}
	problem := replay.CheckName(name)
	name = replay.VersionPrefix + name
	f := &s.run.flow
	f.locked(func() {
		if err = s.admit(ctx); err == nil {
			err = f.refused(problem)
		}
		if err == nil {
			b := s.branch()
			err = s.letOthersReplay(ctx, 0, func() bool { return f.core.IsSureOfVersion(b, name) })
		}
	})
	if err != nil {
		return false, err
	}
	// Branches that ask together take turns, so the name is used once.
	f.versioning.Lock()
	defer f.versioning.Unlock()
	var step replay.Step
	var isKnown, isNew bool
	f.locked(func() { step, isKnown, isNew = f.core.Version(s.branch(), name) })
	if !isKnown {
		// The duration says that the job's inner steps are marked from here on.
		answer := stepOutcome{kind: "value", value: isNew, took: 2 * time.Millisecond}
		work := func(context.Context) (stepOutcome, error) { return answer, nil }
		if step, err = s.runStep(ctx, name, work); err != nil {
			return false, err
		}
	}
	err = f.readValue(step, &has)
	return has, err
}
