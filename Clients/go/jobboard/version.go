package jobboard

import (
	"context"

	"jobboard.example/jobboard.git/Clients/go/internal/replay"
)

// HasVersion tells new code which path a job takes after a change. It is false for a job that had passed this point before
// the call was deployed, and true for all others. The answer is stored as the step "$version:NAME", so it never changes, and
// a run may ask again.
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
		work := func(context.Context) (stepOutcome, error) { return stepOutcome{kind: "value", value: isNew}, nil }
		if step, err = s.runStep(ctx, name, work); err != nil {
			return false, err
		}
	}
	err = f.readValue(step, &has)
	return has, err
}
