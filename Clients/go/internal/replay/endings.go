package replay

import (
	"cmp"
	"slices"
	"time"
)

// Suspension ends a run whose job has to wait.
type Suspension struct {
	// The job records Marks and Steps, and waits for all or any of Awaited.
	Marks, Steps []NewStep
	Awaited      []string
	NeedsAll     bool
}

// Suspend takes at least one wait.
func (c *Core) Suspend(waits []*Wait) Suspension {
	j := c.journal
	s := Suspension{Marks: c.MarksBeforeWaits(waits...), Steps: j.missing(waits)}
	if len(waits) == 1 {
		names := j.awaited(waits[0])
		s.Awaited = names[max(len(names)-MaxStepsAtOnce, 0):]
		s.NeedsAll = waits[0].kind != RaceKind
		return s
	}
	// Each wait can go on alone, but not before its last step is settled. If they are too many, some children are left out.
	var names, children []string
	for _, w := range waits {
		if pending := j.awaited(w); w.kind == "child" {
			children = append(children, pending[len(pending)-1])
		} else {
			names = append(names, pending...)
		}
	}
	names = append(names, children...)
	s.Awaited = names[:min(len(names), MaxStepsAtOnce)]
	return s
}

// awaited returns the steps of a wait that are not settled. If all are by now, it returns one, which wakes the job at once.
func (j *journal) awaited(w *Wait) []string {
	if w.kind == RaceKind {
		return w.Names
	}
	names := slices.DeleteFunc(slices.Clone(w.Names), func(name string) bool { return j.step(name).isSettled() })
	if len(names) == 0 {
		return w.Names[:1]
	}
	return names
}

// IsReplayed reports whether this run has asked for all the work of the earlier ones. Until then, a signal that another
// branch has used in an earlier run would count as unread.
func (c *Core) IsReplayed() bool { return c.journal.isReplayed() }

// HasAsked reports whether this run has asked for the step.
func (c *Core) HasAsked(name string) bool { return c.journal.used[name] }

// Unread returns the waits that have taken a signal, or still may, which the handler has not got.
func (c *Core) Unread() (steps []Step) {
	j := c.journal
	var lastBegun time.Time
	for step := range j.steps {
		if step.StartedOn.After(lastBegun) && !IsMark(step.Name) {
			lastBegun = step.StartedOn
		}
	}
	for step := range j.steps {
		if step.Kind != "signal" || j.received[step.Name] {
			continue
		}
		name := step.Name
		// This run has skipped the wait, but an earlier run has gone on after it.
		wasPassed := !j.used[name] && step.State == "done" && lastBegun.After(step.EndedOn) && !j.isBoundBy(skippedMark, name)
		if !wasPassed && (step.State == "done" || step.State == "pending") {
			steps = append(steps, *step)
		}
	}
	// The records of these may be on their way.
	for _, step := range j.missing(c.unrecorded) {
		if step.Kind == "signal" {
			steps = append(steps, Step{Name: step.Name, State: "pending"})
		}
	}
	slices.SortFunc(steps, func(a, b Step) int { return cmp.Or(cmp.Compare(a.State, b.State), cmp.Compare(a.Name, b.Name)) })
	return steps
}
