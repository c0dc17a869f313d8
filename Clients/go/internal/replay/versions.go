package replay

import (
	"cmp"
	"math"
	"slices"
)

// IsSureOfVersion is false while the steps that seem to lie ahead of the branch may be other branches'. The caller should
// give those time to ask for their steps.
func (c *Core) IsSureOfVersion(b *Branch, name string) bool {
	return c.journal.step(name).isSettled() || !c.journal.hasStepsAhead(*c.positionOf(b))
}

// Version returns a version's step if this run has had it before. Otherwise the caller takes that step like any other, with
// a function that returns isNew.
func (c *Core) Version(b *Branch, name string) (step Step, isKnown, isNew bool) {
	recorded, isKnown := c.journal.find(name)
	step = *recorded
	isNew = !c.journal.hasStepsAhead(*c.positionOf(b))
	if string(step.Value) == "false" || (!isKnown && !isNew) {
		c.journal.noteFalse(name)
	}
	return step, isKnown && c.journal.used[name], isNew
}

// hasStepsAhead reports whether the job has work that this run has not asked for, and that may lie ahead of the branch.
// Two kinds of step are never asked for again: a result from inside another step, and the pause after an unrecorded error of a
// step that has since succeeded. Such a pause has the digest of that step's name.
func (j *journal) hasStepsAhead(passed position) bool {
	// A failed attempt stands for its step, until that is recorded.
	var attempts []string
	for owner, names := range j.attempts {
		if _, isRecorded := j.lookUp(owner); !isRecorded && j.isUnaskedAttempt(*j.step(names[0])) {
			attempts = append(attempts, names...)
		}
	}
	if j.isReplayed() && len(attempts) == 0 {
		return false
	}
	lastResult := 0
	// The place of each result that this run has asked for, by its name's digest.
	results := map[string]int{}
	for name := range j.used {
		if step, isRecorded := j.find(name); !IsInternal(name) && (!isRecorded || step.Kind == "value") {
			lastResult = max(lastResult, j.places[name])
			results[Digest([]byte(name))] = cmp.Or(j.places[name], math.MaxInt)
		}
	}
	return slices.ContainsFunc(slices.Concat(attempts, j.earlier), func(name string) bool {
		step, _ := j.lookUp(name)
		place := j.places[name]
		isAttempt := slices.Contains(attempts, name)
		isResult := step.Kind == "value" && step.State != "reopened"
		wasInside := (isResult || isAttempt) && 0 < place && place < lastResult && passed.follows(step, place)
		wasPause := step.Kind == "sleep" && place < results[step.Digest]
		return !j.used[name] && (isAttempt || !IsInternal(name)) && !wasInside && !wasPause && !j.isInner(step)
	})
}
