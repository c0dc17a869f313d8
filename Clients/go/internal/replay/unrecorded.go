package replay

import (
	"cmp"
	"fmt"
	"slices"

	"jobboard.example/jobboard.git/Clients/go/internal/shell"
)

// A job has unrecorded errors if a worker began it that gave the errors of steps to the handler without recording them. Its
// steps don't show which of those the handler has caught. Its concurrent waits may also share a name.

// Mark is the record of [UnrecordedStep].
var Mark = Result(UnrecordedStep, "value", []byte("true"))

// CheckNewStep takes a step whose function is about to run. The steps that cause a refusal may be other branches', so the
// caller should give those time to ask for them.
func (c *Core) CheckNewStep(b *Branch, name string) error {
	// If the job has a record of its failure, the steps ahead are from inside it.
	if !c.journal.isNew(name) {
		return nil
	}
	return c.checkNew(b, name)
}

// CheckNewWait is CheckNewStep for a wait, a call or a race that has begun.
func (c *Core) CheckNewWait(w *Wait) error {
	if len(w.Unrecorded) == 0 {
		return nil
	}
	return c.checkNew(w.branch, w.Unrecorded[0].Name)
}

func (c *Core) checkNew(b *Branch, name string) error {
	if err := cmp.Or(c.CheckPath(), c.journal.checkOldPaths(name)); err != nil || !c.claim.HasUnrecordedErrors || b.isInStep {
		return err
	}
	j := c.journal
	passed := *c.positionOf(b)
	index := slices.IndexFunc(j.earlier, func(each string) bool { return j.isUnaskedAhead(passed, each) })
	if index < 0 {
		return nil
	}
	const text = "the step %q would begin although the job has the later step %q, so an earlier run may have caught its error " +
		"without recording it; skip it for this job with HasVersion. " +
		"Only if it should run as well as %[2]q, cancel the job and restore it with %[3]s or --afresh"
	return refuse(Changed, text, name, j.earlier[index], shell.Option("--from-step", j.earlier[index]))
}

func (j *journal) isUnaskedAhead(passed position, name string) bool {
	step, isRecorded := j.find(name)
	if !isRecorded || j.used[name] || IsInternal(name) || step.State == "withdrawn" {
		return false
	}
	// A step in the checkpoint has no place.
	place := j.places[name]
	return place == 0 || !passed.follows(*step, place)
}

// CheckFailure is for a run that ends with an error. Its code may expect a step's original error, which it no longer gets.
func (c *Core) CheckFailure() error {
	if !c.claim.HasUnrecordedErrors || c.lastFailed == "" {
		return nil
	}
	const text = "the step %q has failed, and the job began when a handler got a step's original error; " +
		"deploy code that handles the *StepError, or cancel the job"
	return refuse(Changed, text, c.lastFailed)
}

// matchConcurrent finds the request's own among recorded waits of one name that were open at the same time.
func (c *Core) matchConcurrent(s *series, r *Request) error {
	if !c.claim.HasUnrecordedErrors || len(s.unused) == 0 {
		return nil
	}
	anchors := c.anchorsOf(s, r.name)
	areConcurrent := func(a, b *numberedStep) bool {
		return (a.isOpenAt(b) && b.isOpenAt(a)) || (anchors[a.Digest] != "" && anchors[b.Digest] != "")
	}
	hasRival := func(steps []*numberedStep) bool {
		return slices.ContainsFunc(steps[1:], func(other *numberedStep) bool { return areConcurrent(steps[0], other) })
	}
	steps := slices.DeleteFunc(slices.Clone(s.unused), func(step *numberedStep) bool {
		return step.Kind != r.kind || step.Signal != r.signal
	})
	if len(steps) == 0 || !hasRival(steps) {
		return nil
	}
	s.wasConcurrent = true
	// The handler's goroutines share its digests.
	isOwn := func(step *numberedStep) bool { return step.Digest == r.digest && !r.branch.isHandler() }
	for _, speaksFor := range []func(*numberedStep) bool{
		func(step *numberedStep) bool { return isOwn(step) && !r.branch.isPositional },
		func(step *numberedStep) bool { return r.fits(*step.Step) },
		isOwn,
		func(step *numberedStep) bool {
			_, followsStep := c.journal.find(anchors[step.Digest])
			return !followsStep || c.journal.used[anchors[step.Digest]]
		},
	} {
		if slices.ContainsFunc(steps, speaksFor) {
			steps = slices.DeleteFunc(steps, func(step *numberedStep) bool { return !speaksFor(step) })
		}
	}
	if hasRival(steps) {
		const text = "the job has concurrent waits with the name %q, and nothing tells them apart; give each its own name, " +
			"and then cancel the job and restore it with %s or --afresh"
		return refuse(Ambiguous, text, r.name, shell.Option("--from-step", steps[0].Name))
	}
	r.match = steps[0]
	return nil
}

// isOpenAt reports whether the wait had not ended when the other began.
func (n *numberedStep) isOpenAt(other *numberedStep) bool {
	return n.State == "pending" || other.StartedOn.Before(n.EndedOn)
}

// goroutineAnchor is in the digests of stored waits that a handler's goroutine has begun before its first step.
const goroutineAnchor = "\ngo"

// anchorsOf maps the digests that show a wait of this name to be a branch's or a goroutine's to the step before that wait.
func (c *Core) anchorsOf(s *series, name string) map[string]string {
	if s.anchors == nil {
		s.anchors = map[string]string{}
		add := func(anchor string) { s.anchors[Digest(fmt.Appendf(nil, "%s\n%s\n1", anchor, name))] = anchor }
		add(goroutineAnchor)
		for _, step := range c.claim.Steps {
			add(step.Name)
		}
	}
	return s.anchors
}

// tellsApart reports whether a request can't be swapped with a blocked one of the same branch, name, kind and signal.
func (c *Core) tellsApart(s *series, r, blocked *Request, found likeness) bool {
	return c.claim.HasUnrecordedErrors && (found != unlike || (s.wasConcurrent && r.terms != blocked.terms))
}
