package replay

import (
	"slices"
	"strings"
)

// These checks find code that doesn't fit its job's steps. A refusal with the reason Changed holds the job.

const listKind = "call_all"

// checkKind takes a request that has no recorded step. The steps of lists and races have names of their own, so taking the
// name would not show that the job has it for something else.
func (c *Core) checkKind(name, kind string) error {
	j := c.journal
	step, isRecorded := j.binding(name)
	recorded := step.Kind
	if !isRecorded || j.used[name] {
		step, isRecorded = j.binding(memberName(name, 0))
		if recorded = listKind; step.Race != 0 {
			recorded = RaceKind
		}
		isRecorded = isRecorded && (step.Race != 0 || step.Kind == "child")
	}
	if !isRecorded || j.used[step.Name] || recorded == kind {
		return nil
	}
	return otherKind(name, recorded, kind)
}

// checkWait takes a request before its series does.
func (c *Core) checkWait(s *series, r *Request) error {
	index, found, _ := s.best(r)
	// Goroutines that share a context share its branch, so nothing tells their waits apart.
	isTwin := func(w *Wait) bool {
		return w.branch == r.branch && w.request.isLike(r) && !c.tellsApart(s, r, w.request, found)
	}
	if slices.ContainsFunc(c.blocked, isTwin) {
		return ambiguous(r.name)
	}
	for i, step := range s.unused {
		// Another library's digest says nothing, so the first one counts in a branch too.
		isInItsPlace := i == 0 || step.Digest == r.digest
		isOther := step.Kind != r.kind || step.Signal != r.signal
		// A later one that fits may be the request's if the two were begun side by side.
		hasOwn := found != unlike && (step.EndedOn.IsZero() || s.unused[index].StartedOn.Before(step.EndedOn) || !r.isSequential)
		switch {
		case !isOther && !s.isMixed:
			// Neither is any later one.
			return nil
		case !isInItsPlace || !isOther || hasOwn || step.State == "reopened":
		case step.Kind != r.kind:
			return otherKind(step.Name, step.Kind, r.kind)
		default:
			const text = "the step %q was recorded as a wait for the signal %q, but now waits for %q"
			return refuse(Changed, text, step.Name, step.Signal, r.signal)
		}
	}
	if found == unlike && len(s.unused) == 0 {
		return c.checkKind(r.name, r.kind)
	}
	return nil
}

func (r *Request) isLike(other *Request) bool {
	return r != nil && r.name == other.name && r.kind == other.kind && r.signal == other.signal
}

func ambiguous(name string) error {
	return refuse(Ambiguous, "concurrent waits have the name %q, and could be swapped between runs; give each its own", name)
}

// checkCall takes the children, and the steps that the job has for them.
func (c *Core) checkCall(name string, children []NewStep, recorded []Step, isList bool) error {
	if len(recorded) == 0 && isList {
		return c.checkKind(name, listKind)
	} else if len(recorded) == 0 {
		return c.checkKind(name, "child")
	}
	count := len(children)
	if len(recorded) == count {
		return nil
	}
	wanted := map[string]bool{"": true}
	for _, child := range children {
		wanted[child.Digest] = true
	}
	// A quota, the size of a request or a restore may have left out the rest of the same list.
	isOther := func(step Step) bool {
		if wanted[step.Digest] {
			return false
		}
		// Matching finds out whether a child with a fingerprint fits.
		_, isChecked := c.journal.fingerprintOf(step.Digest)
		return !isChecked && !c.journal.isAccepted(step.Name)
	}
	if len(recorded) < count && !slices.ContainsFunc(recorded, isOther) && !c.hasPassedAll(recorded) {
		return nil
	}
	return refuse(Changed, "the step %q was recorded with %d children, but now has %d", name, len(recorded), count)
}

// IsSureOfList is false while the job seems to have passed a part of a list. The later steps may be other branches', so the
// caller should give those time to ask for them.
func (c *Core) IsSureOfList(name string, count int) bool {
	recorded := c.journal.members(name)
	return len(recorded) == 0 || len(recorded) >= count || !c.hasPassedAll(recorded)
}

// hasPassedAll takes the children of a call. A step that this run has asked for already can't have come from the code after it.
func (c *Core) hasPassedAll(children []Step) bool {
	last := children[0]
	for _, step := range children {
		if !step.isSettled() {
			return false
		} else if !step.EndedOn.Before(last.EndedOn) {
			last = step
		}
	}
	used, mayBeInside := c.journal.used, false
	for _, step := range slices.Backward(c.claim.Steps) {
		// No run asks again for a step inside one that has its result, nor while that one waits for its next attempt.
		if !used[step.Name] && !(mayBeInside && step.Kind == "value") && c.follows(step, last) {
			return true
		}
		if c.journal.isUnaskedAttempt(step) && !mayBeInside && c.beganAfter(step, last) {
			return true
		}
		isResult := step.Kind == "value" && step.State != "reopened" && !IsInternal(step.Name)
		mayBeInside = mayBeInside || (isResult && used[step.Name]) || used[step.AttemptOf] || c.journal.reached[step.AttemptOf]
	}
	return false
}

// checkMembers takes the steps that the job has for a race.
func (c *Core) checkMembers(name string, members []NewStep, recorded []Step) error {
	if recorded[0].State != "reopened" {
		recorded = slices.DeleteFunc(slices.Clone(recorded), func(step Step) bool { return step.State == "reopened" })
	}
	if slices.EqualFunc(members, recorded, NewStep.isKindOf) || slices.ContainsFunc(recorded, c.hasPassed) {
		return nil
	}
	var before, now []string
	for _, step := range recorded {
		before = append(before, strings.TrimSpace(step.Kind+" "+step.Signal))
	}
	for _, step := range members {
		now = append(now, strings.TrimSpace(step.Kind+" "+step.Signal))
	}
	const text = "the race %q was recorded with [%.500s], but now has [%.500s]"
	return refuse(Changed, text, name, strings.Join(before, ", "), strings.Join(now, ", "))
}

// hasPassed reports whether an earlier run has recorded a step after this one was settled.
func (c *Core) hasPassed(settled Step) bool {
	return settled.isSettled() && c.hasStep(func(step Step) bool { return c.follows(step, settled) })
}

// hasStep begins with the claim's last step, which follows nearly all others.
func (c *Core) hasStep(isWanted func(Step) bool) bool {
	for _, step := range slices.Backward(c.claim.Steps) {
		if isWanted(step) {
			return true
		}
	}
	return false
}

// HasGoneFurther reports whether an earlier run has passed a step, and this one has asked for nothing that came after it.
func (c *Core) HasGoneFurther(name string) bool {
	settled := *c.journal.step(name)
	isAsked := func(step Step) bool { return c.journal.used[step.Name] && c.follows(step, settled) }
	return !settled.EndedOn.IsZero() && c.hasPassed(settled) && !slices.ContainsFunc(c.claim.Steps, isAsked)
}

func (c *Core) follows(step, settled Step) bool {
	isRival := step.Name == settled.Name || (step.Race != 0 && step.Race == settled.Race)
	return c.beganAfter(step, settled) && !isRival && !IsInternal(step.Name) && step.State != "reopened"
}

func (c *Core) beganAfter(step, settled Step) bool {
	return step.StartedOn.After(settled.EndedOn) ||
		(step.StartedOn.Equal(settled.EndedOn) && c.journal.places[step.Name] > c.journal.places[settled.Name])
}

// CheckAbandoned takes waits that are about to be recorded. If the code has renamed or removed a wait that the job is in,
// that one would take the next signal, or has done so.
func (c *Core) CheckAbandoned(waits []*Wait) error {
	index := slices.IndexFunc(waits, func(w *Wait) bool {
		return (w.kind == "signal" || w.kind == RaceKind) && len(c.journal.missing([]*Wait{w})) > 0
	})
	if c.hasSkippedStep || index < 0 {
		return nil
	}
	if step := c.unaskedWait(); step != nil {
		const text = "the job is in the wait %q for the signal %q, but the code now waits in %q instead"
		return refuse(Changed, text, step.Name, step.Signal, waits[index].Names[0])
	}
	return nil
}

// unaskedWait returns a wait for a signal that the job hasn't passed, and that no branch has asked for; or nil.
func (c *Core) unaskedWait() *Step {
	for i, step := range c.claim.Steps {
		isUnasked := step.Kind == "signal" && !c.journal.used[step.Name]
		if isUnasked && (step.State == "pending" || (step.isSettled() && !c.hasWaitedSince(step))) {
			return &c.claim.Steps[i]
		}
	}
	return nil
}

// hasWaitedSince reports whether a wait for a signal or a race was recorded after this step was settled. Changed code can
// record any other step without asking for this one.
func (c *Core) hasWaitedSince(settled Step) bool {
	isLater := func(step Step) bool { return (step.Kind == "signal" || step.Race != 0) && c.follows(step, settled) }
	return c.hasStep(isLater)
}
