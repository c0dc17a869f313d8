package replay

import (
	"maps"
	"slices"
	"strconv"
	"time"
)

// Code outside steps may itself be waiting for a branch that waits, so it counts as work only for this long.
const (
	// branchQuiet is for a branch of Parallel, which is known to be there.
	branchQuiet = time.Second
	// goroutineQuiet is for the handler's own goroutines, which may all have ended.
	goroutineQuiet = 100 * time.Millisecond
)

// Branch takes steps: it is the handler, a branch of Parallel or a step's function, with the goroutines that share its context.
// The zero value is the handler's.
type Branch struct {
	// isInStep is set within the function of a step.
	isInStep bool
	// fork numbers the outermost call of Parallel that the branch belongs to, if any.
	fork int
	// path has the calls of Parallel that lead to the branch, from the outermost.
	path []forkPlace
	// anchor lets a later run recognise the branch: the name of its last step, or if isPositional is set, how it was started.
	anchor       string
	isPositional bool
	// repeats counts the waits and the calls of Parallel since the anchor.
	repeats map[string]int
	// blocked counts the waits and the calls of Parallel that the branch is in.
	blocked    int
	hasYielded bool
	// wokeAt is set from the end of a wait that was settled during this run, until the next wait.
	wokeAt time.Time
	// passed is how far the branch has got among the steps of earlier runs, or its parent had when it began.
	passed position
	// If goroutines are told apart, passed counts only for the owner, and the others have their own positions.
	owner  string
	others map[string]*position
}

// forkPlace is a branch of one call of Parallel.
type forkPlace struct{ call, index int }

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
func (p position) follows(step Step, place int) bool {
	beganEarlier := !step.StartedOn.IsZero() && step.StartedOn.Before(p.endedOn)
	return place <= p.place || (step.Order > 0 && step.Order < p.order) || beganEarlier
}

func (b *Branch) isHandler() bool { return b.fork == 0 }

// isCousinOf reports whether one call of Parallel leads to both branches, by different ways.
func (b *Branch) isCousinOf(other *Branch) bool {
	for i := range min(len(b.path), len(other.path)) {
		if b.path[i] != other.path[i] {
			return b.path[i].call == other.path[i].call
		}
	}
	return false
}

// pass notes a step whose name no other branch can use.
func (b *Branch) pass(name string) {
	if !b.isHandler() && !IsInternal(name) {
		b.anchor = name
		b.isPositional = false
		b.repeats = nil
	}
}

// next returns a text for its next use of a name, which is the same in every run.
func (b *Branch) next(name string) string {
	if b.repeats == nil {
		b.repeats = map[string]int{}
	}
	b.repeats[name]++
	return b.anchor + "\n" + name + "\n" + strconv.Itoa(b.repeats[name])
}

func (b *Branch) passStep(name string) {
	if !b.isInStep {
		b.pass(name)
	}
}

// openStep is a step whose function is running.
type openStep struct {
	branch *Branch
	began  time.Time
}

// Branches knows which branches of a run are working. A job can only be suspended as a whole, so while one branch charges
// a card, another's sleep is blocked. It suspends the job only once no branch works.
type Branches struct {
	open    map[string]openStep
	blocked []*Wait
	// settled has those of them that are settled, in the same order.
	settled []*Wait
	// unrecorded has the waits that the cluster may not know yet, including suspended ones.
	unrecorded []*Wait
	// running counts the branches of Parallel that are not blocked, and calls the calls of Parallel, and forks the
	// outermost of those.
	running, calls, forks int
	// delayed counts the branches that the library holds up, and that are about to go on.
	delayed       int
	hasGoroutines bool
	// Goroutine names the calling goroutine. The caller sets it for a job with unrecorded errors.
	Goroutine func() string
	// LastSeen is when a branch last asked for something or ended some work. The caller keeps it up to date.
	LastSeen time.Time
	// EndsAt is when the run reaches its time limit, if it has one. The caller sets it.
	EndsAt time.Time
	// longestWork is the longest that a branch has worked after its wokeAt.
	longestWork time.Duration
	// IsSuspending is set by the caller once a wait has returned ErrSuspended. Code outside steps is then ignored.
	IsSuspending bool
}

// OpenSteps names the steps whose functions are running.
func (bs *Branches) OpenSteps() []string { return slices.Sorted(maps.Keys(bs.open)) }

// HasOpenSteps reports whether there are any.
func (bs *Branches) HasOpenSteps() bool { return len(bs.open) > 0 }

// ExpectGoroutines makes the run give the user's goroutines time before it suspends its job.
func (bs *Branches) ExpectGoroutines() { bs.hasGoroutines = true }

// Enter takes the branch of a request. If that is in a step or a wait already, it has several goroutines.
func (bs *Branches) Enter(b *Branch) {
	if bs.hasGoroutines || b.isInStep {
		return
	}
	bs.hasGoroutines = b.blocked > 0
	for _, step := range bs.open {
		bs.hasGoroutines = bs.hasGoroutines || step.branch == b
	}
}

// Adopt gives what a branch of Parallel has inherited to the calling goroutine.
func (bs *Branches) Adopt(b *Branch) {
	if bs.Goroutine != nil {
		b.owner = bs.Goroutine()
	}
}

// positionOf returns how far the calling goroutine has got. Nothing shows when the user's own began, so they begin at the start.
func (bs *Branches) positionOf(b *Branch) *position {
	if bs.Goroutine == nil || b.isInStep {
		return &b.passed
	}
	id := bs.Goroutine()
	if id == b.owner {
		return &b.passed
	}
	if b.others == nil {
		b.others = map[string]*position{}
	}
	if b.others[id] == nil {
		b.others[id] = &position{}
	}
	return b.others[id]
}

// TimeLeft returns what is left of a limit on the code between steps.
func (bs *Branches) TimeLeft(limit time.Duration, now time.Time) time.Duration {
	if len(bs.open) > 0 || len(bs.blocked) > 0 || bs.delayed > 0 {
		return limit
	}
	return limit - now.Sub(bs.LastSeen)
}

// Fork blocks a branch that calls Parallel, and returns the new ones.
func (bs *Branches) Fork(parent *Branch, count int) []Branch {
	fork := parent.fork
	if fork == 0 && !parent.isInStep {
		bs.forks++
		fork = bs.forks
	}
	bs.calls++
	anchor := parent.next("")
	passed := *bs.positionOf(parent)
	branches := make([]Branch, count)
	for i := range branches {
		branches[i] = Branch{
			isInStep: parent.isInStep, fork: fork, anchor: memberName(anchor, i), isPositional: true, blocked: 1,
			passed: passed, wokeAt: parent.wokeAt, path: append(slices.Clip(parent.path), forkPlace{bs.calls, i}),
		}
		bs.block(&branches[i], -1)
	}
	bs.block(parent, 1)
	return branches
}

// Join takes a branch of Parallel that has returned. The parent goes on after the last one.
func (bs *Branches) Join(parent, b *Branch, isLast bool, now time.Time) {
	bs.noteWork(b, b.wokeAt, now)
	bs.block(b, 1)
	passed := bs.positionOf(parent)
	*passed = passed.later(b.passed)
	if isLast {
		bs.block(parent, -1)
	}
}

// Delay takes 1 when the library holds a branch up, as for a call to the cluster, and -1 afterwards. That counts as work.
func (bs *Branches) Delay(change int) { bs.delayed += change }

// Yield takes 1 when a branch begins to let the others replay, and -1 when it goes on.
func (bs *Branches) Yield(b *Branch, change int) {
	bs.block(b, change)
	bs.delayed += change
}

// YieldTime returns how long a branch should let the others replay.
func (bs *Branches) YieldTime() time.Duration {
	// The branch of a settled wait is about to go on.
	if slices.ContainsFunc(bs.blocked, (*Wait).IsSettled) {
		return branchQuiet
	}
	// It may have goroutines that it has not seen yet.
	return max(bs.quiet(), goroutineQuiet)
}

// block takes 1 when a branch stops, and -1 when it goes on.
func (bs *Branches) block(b *Branch, change int) {
	if b.fork != 0 && (b.blocked == 0 || b.blocked+change == 0) {
		bs.running -= change
	}
	b.blocked += change
}

// quiet returns how long branches may be silent and still count as working.
func (bs *Branches) quiet() time.Duration {
	switch {
	case bs.running > 0:
		return branchQuiet
	case bs.hasGoroutines:
		return goroutineQuiet
	}
	return 0
}

// busyFor returns how much longer the other branches count as working, unless they are seen again.
func (bs *Branches) busyFor(now time.Time) time.Duration {
	if bs.delayed > 0 {
		return goroutineQuiet
	}
	if len(bs.open) > 0 {
		return LongestPoll
	}
	if bs.IsSuspending {
		return 0
	}
	return bs.quiet() - now.Sub(bs.LastSeen)
}
