package jobboard

import (
	"cmp"
	"context"
	"math"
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

// hasStepsAhead reports whether the job has work that this run has not asked for, and that may lie ahead of the branch.
// Two kinds of step are never asked for again: a result from inside another step, and the pause of a retry that has succeeded.
func (j *journal) hasStepsAhead(b *branch) bool {
	if j.isReplayed() {
		return false
	}
	lastResult := 0
	// The place of each result that this run has asked for, by its name's digest.
	results := map[string]int{}
	for name := range j.used {
		if step, isRecorded := j.steps[name]; !isInternal(name) && (!isRecorded || step.Kind == "value") {
			lastResult = max(lastResult, j.places[name])
			results[digestOf([]byte(name))] = cmp.Or(j.places[name], math.MaxInt)
		}
	}
	return slices.ContainsFunc(j.earlier, func(name string) bool {
		step, _ := j.lookUp(name)
		place := j.places[name]
		wasInside := step.Kind == "value" && 0 < place && place < lastResult && b.passed.follows(step, place)
		wasPause := step.Kind == "sleep" && place < results[step.Digest]
		return !j.used[name] && !isInternal(name) && !wasInside && !wasPause
	})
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
