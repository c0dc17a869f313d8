package replay

import (
	"cmp"
	"slices"
	"time"
)

// The sleeps "$retry", "$retry#2" and so on double from a second, this many times.
const maxRetryTimers = 20

// Suspension ends a run whose job has to wait.
type Suspension struct {
	// The job records Steps, and waits for all or any of Awaited.
	Steps    []NewStep
	Awaited  []string
	NeedsAll bool
	// RunsAgain says that it doesn't wait after all. The waits were ended to free their locks, so other goroutines may have
	// been refused their next step, and must go on at once.
	RunsAgain bool
}

// RetryRule says whether a job that is suspended must also wake for a step that has failed. For example, one goroutine waits
// for a signal that only comes once another's step succeeds. A failure would wake the job too, but could trash it.
type RetryRule struct{ onlyGoroutinesWait, hasFailedSince bool }

// RetryRule takes the waits that have suspended the handler.
func (c *Core) RetryRule(waits []*Wait) RetryRule {
	isHandlers := func(w *Wait) bool { return !w.branch.isGoroutine }
	return RetryRule{len(waits) > 0 && !slices.ContainsFunc(waits, isHandlers), c.hasFailedSince}
}

// NeedsRetry takes whether the handler's error is a step's, and whether it is final. Both call users' code, which is why
// the rule is apart from the core.
func (r RetryRule) NeedsRetry(isStepsError, isFinal func() bool) bool {
	needsRetry := r.onlyGoroutinesWait && isStepsError() && !isFinal()
	if r.hasFailedSince {
		// The handler may have returned only the error of the wait, which came first.
		needsRetry = !isStepsError() || !isFinal()
	}
	return needsRetry
}

// Suspend takes at least one wait, their rule, and what that has said.
func (c *Core) Suspend(waits []*Wait, rule RetryRule, needsRetry bool) Suspension {
	j := c.journal
	if needsRetry {
		waits = slices.Concat(j.retryTimer(), waits)
	} else if c.hasUnwound && !rule.hasFailedSince {
		return Suspension{RunsAgain: true}
	}
	s := Suspension{Steps: j.missing(waits)}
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
	names := slices.DeleteFunc(slices.Clone(w.Names), func(name string) bool { return j.steps[name].isSettled() })
	if len(names) == 0 {
		return w.Names[:1]
	}
	return names
}

// retryTimer returns the next sleep for a step's retry. It returns none after the last retry, or if the job is full.
func (j *journal) retryTimer() []*Wait {
	for number := 1; number <= maxRetryTimers; number++ {
		name := numbered(retryStep, number)
		if j.steps[name].isSettled() {
			continue
		}
		if _, err := j.take(name, "sleep", ""); err != nil {
			break
		}
		body := After(time.Second<<(number-1)).addTo(stepBody(name, "sleep"), "delay_ms").End()
		return []*Wait{{kind: "sleep", Names: []string{name}, Unrecorded: []NewStep{{Name: name, Kind: "sleep", Body: body}}}}
	}
	return nil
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
	for _, step := range j.steps {
		if step.StartedOn.After(lastBegun) {
			lastBegun = step.StartedOn
		}
	}
	for name, step := range j.steps {
		// This run has skipped the wait, but an earlier run has gone on after it.
		wasPassed := !j.used[name] && step.State == "done" && lastBegun.After(step.EndedOn)
		if step.Kind == "signal" && !j.received[name] && !wasPassed && (step.State == "done" || step.State == "pending") {
			steps = append(steps, step)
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

// InboxSize counts the signals that no wait has taken.
func (c *Core) InboxSize() int { return len(c.journal.inbox) }
