package jobboard

import (
	"context"
	"fmt"
	"slices"
	"time"
)

// Code outside steps may itself be waiting for a branch that waits, so it counts as work only for this long.
const (
	// branchQuiet is for a branch of Parallel, which is known to be there.
	branchQuiet = time.Second
	// goroutineQuiet is for the handler's own goroutines, which may all have ended.
	goroutineQuiet = 100 * time.Millisecond
)

// branch is a goroutine that takes steps: the handler's, one of Parallel, or one that either has started.
// The run's lock guards it.
type branch struct {
	isGoroutine bool
	// fork numbers the outermost call of Parallel that it belongs to, if any.
	fork int
	// anchor lets a later run recognise it. It is the name of its last step, unless isPositional says that it has had none.
	anchor       string
	isPositional bool
	// repeats counts the waits and the calls of Parallel since the anchor.
	repeats map[string]int
	// blocked counts the waits and the calls of Parallel that it is in.
	blocked    int
	hasYielded bool
	// failedStep names its last step if that has failed without a record, until its next wait.
	failedStep string
	// passed is how far it has got among the steps of earlier runs, or its parent had when it began.
	passed position
}

// position is a point in a job's steps. Its zero value precedes them all.
type position struct {
	// place counts the claim's steps up to this point. A wait has its place from when it begins.
	place int
	// order and endedOn are those of the last step that was settled.
	order   int
	endedOn time.Time
}

func (p position) later(other position) position {
	if other.endedOn.After(p.endedOn) {
		p.endedOn = other.endedOn
	}
	return position{max(p.place, other.place), max(p.order, other.order), p.endedOn}
}

// follows reports whether the step had begun before this point, so that the code after it can't have made the step.
func (p position) follows(step StepInfo, place int) bool {
	beganEarlier := !step.StartedOn.IsZero() && step.StartedOn.Before(p.endedOn)
	return place <= p.place || (step.Order > 0 && step.Order < p.order) || beganEarlier
}

func (b *branch) isHandler() bool { return !b.isGoroutine && b.fork == 0 }

func (b *branch) mayRunBeside(other *branch) bool {
	return b != other && (b.isGoroutine || other.isGoroutine || (b.fork != 0 && b.fork == other.fork))
}

// pass notes a step whose name no other branch can use.
func (b *branch) pass(name string) {
	if !b.isHandler() && !isInternal(name) {
		b.anchor = name
		b.isPositional = false
		b.repeats = nil
	}
}

// next returns a text for its next use of a name, which is the same in every run.
func (b *branch) next(name string) string {
	if b.repeats == nil {
		b.repeats = map[string]int{}
	}
	b.repeats[name]++
	return fmt.Sprintf("%s\n%s\n%d", b.anchor, name, b.repeats[name])
}

// branch returns the caller's. The caller holds the run's lock, as for the functions that follow.
func (s *scope) branch() *branch {
	if s.step != "" {
		// Its goroutines are part of the step.
		return &s.own
	}
	id := s.run.guesses().UserGoroutine()
	if id == "" {
		return &s.own
	}
	if s.goroutines == nil {
		s.goroutines = map[string]*branch{}
		s.run.activity.hasGoroutines = true
	}
	if s.goroutines[id] == nil {
		// Its parent may have gone through a wait since it started this goroutine, so the end of that says nothing.
		passed := position{place: s.own.passed.place}
		s.goroutines[id] = &branch{isGoroutine: true, anchor: s.own.anchor + "\ngo", isPositional: true, passed: passed}
	}
	return s.goroutines[id]
}

// activity is what a run knows about the work of its branches.
type activity struct {
	// running counts the branches of Parallel that are not blocked, and forks the calls of Parallel.
	running, forks int
	// calls counts the branches that are delayed in this package, and about to go on.
	calls         int
	hasGoroutines bool
	// last is when a branch was last seen.
	last time.Time
	// isSuspending is set once a wait has returned ErrSuspended.
	isSuspending bool
	// hasUnwound is set once waits were ended to free their locks, and hasFailedSince if a step has then failed.
	hasUnwound, hasFailedSince bool
	// hasLeftBranches is set once Parallel has returned a failure while another of its branches had to wait.
	hasLeftBranches bool
}

// block takes 1 when a branch stops, and -1 when it goes on.
func (a *activity) block(b *branch, change int) {
	if b.fork != 0 && (b.blocked == 0 || b.blocked+change == 0) {
		a.running -= change
	}
	b.blocked += change
}

// quiet returns how long branches may be silent and still count as working.
func (a *activity) quiet() time.Duration {
	switch {
	case a.running > 0:
		return branchQuiet
	case a.hasGoroutines:
		return goroutineQuiet
	}
	return 0
}

// letOthersReplay gives the other branches time to ask for their recorded steps, until isDone says that it needn't.
// It releases the run's lock meanwhile, so it checks again that the scope may go on.
func (s *scope) letOthersReplay(ctx context.Context, b *branch, isDone func() bool) error {
	r := s.run
	a := &r.activity
	limit := func() time.Duration {
		// Such a branch is about to go on.
		if slices.ContainsFunc(r.blocking.waits, func(w *wait) bool { return w.isSettled }) {
			return branchQuiet
		}
		return a.quiet()
	}
	a.block(b, 1)
	a.calls++
	for began := time.Now(); !isDone() && time.Since(began) < limit() && ctx.Err() == nil; {
		r.mu.Unlock()
		sleep(ctx, 2*time.Millisecond)
		r.mu.Lock()
	}
	a.calls--
	a.block(b, -1)
	return s.admit(ctx)
}
