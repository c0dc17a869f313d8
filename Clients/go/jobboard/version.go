package jobboard

import (
	"context"
	"slices"
	"strings"
)

const versionPrefix = "$version:"

// HasVersion tells new code which path a job takes after a change. It is false for a job that had passed this point before
// the call was deployed, and true for all others. The answer is stored as the step "$version:NAME", so it never changes, and
// a run may ask again.
func HasVersion(ctx context.Context, name string) (has bool, err error) {
	s, err := handlerScope(ctx, "HasVersion")
	if err != nil {
		return false, err
	}
	if err := checkName(name); err != nil {
		return false, Reject(err)
	}
	name = versionPrefix + name
	// Branches that ask together take turns, so the name is used once.
	unlock, err := s.lockVersion(ctx, name)
	if err != nil {
		return false, err
	}
	defer unlock()
	r := s.run
	r.mu.Lock()
	step, isKnown := r.journal.steps[name]
	isKnown = isKnown && r.journal.used[name]
	isNew := !r.journal.hasStepsAhead(s.branch())
	r.mu.Unlock()
	if !isKnown {
		if step, err = s.runStep(ctx, name, func(context.Context) (any, error) { return isNew, nil }); err != nil {
			return false, err
		}
	}
	err = readValue(step, &has)
	return has, err
}

// lockVersion first lets the other branches replay, unless the version is recorded.
func (s *scope) lockVersion(ctx context.Context, name string) (unlock func(), err error) {
	r := s.run
	r.mu.Lock()
	if err = s.admit(ctx); err == nil {
		j := r.journal
		b := s.branch()
		err = s.letOthersReplay(ctx, b, func() bool { return j.steps[name].isSettled() || !j.hasStepsAhead(b) })
	}
	r.mu.Unlock()
	if err != nil {
		return nil, err
	}
	r.versioning.Lock()
	return r.versioning.Unlock, nil
}

// warnOfNewerCode is called with the run's lock before new work. Only the first call looks.
func (r *run) warnOfNewerCode() {
	j := r.journal
	steps := r.job.Steps
	if j.hasNewWork {
		return
	}
	j.hasNewWork = true
	isPassed := false
	for i, step := range slices.Backward(steps) {
		name, isVersion := strings.CutPrefix(step.Name, versionPrefix)
		if isVersion && string(step.Value) == "true" && !j.used[step.Name] && (isPassed || i == len(steps)-1) {
			r.warnOnce("a job has a version that its handler has not asked for; is this worker's code older?", "version", name)
		}
		isPassed = isPassed || j.used[step.Name]
	}
}
