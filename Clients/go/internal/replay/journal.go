package replay

import (
	"cmp"
	"slices"
	"strings"
)

const (
	// A job's room for steps and signals, and what each takes besides its names and value.
	maxSteps     = 10_000
	maxStepBytes = 3 << 20
	stepOverhead = 96
)

// KindNames names the kinds of wait and step in messages.
var KindNames = map[string]string{
	"value": "a result", "sleep": "a sleep", "signal": "a wait for a signal", "child": "a call", RaceKind: "First",
	listKind: "CallAll",
}

func otherKind(name, recorded, kind string) error {
	const text = "the step %q was recorded as %s, but is now %s; rename it"
	return refuse(Changed, text, name, cmp.Or(KindNames[recorded], recorded), KindNames[kind])
}

// journal is a run's view of its job's steps.
type journal struct {
	decisions
	// claimed has the steps of the claim, which other runs may share.
	claimed []Step
	// changed has the steps that differ from those, and reopened what a restore has left to be recorded again.
	changed  map[string]*Step
	reopened map[string]Step
	inbox    []Signal
	// used has the names that this run has taken, and received the waits whose signals it has given to the handler.
	used, received map[string]bool
	series         map[string]*series
	// attempts names the failed attempts of each step that still count.
	attempts map[string][]string
	// reached has the steps with attempts that this run has come to. Their names are in use only while their functions run.
	reached map[string]bool
	// earlier names the steps of earlier runs, and settled has those steps by order. Used steps are cut off the front of both.
	earlier []string
	settled []*Step
	// places has the place of each step in the claim, from 1.
	places map[string]int
	// accepted is the place of the job's last mark of that kind, or 0.
	accepted int
	// fingerprints is nil until fingerprintOf is called.
	fingerprints map[string]string
	// A result from inside another step is never asked for again, so skipsResults is set once a wait was held up in vain.
	skipsResults bool
	// All steps are known up to lastOrder.
	lastOrder int
	// count and bytes are the room that the steps and signals take, including the steps that have only begun.
	count, bytes int
	// outputMarkBytes is the part of that which is kept for the next mark of output, or 0.
	outputMarkBytes int
}

func newJournal(claim Claim) *journal {
	j := &journal{
		claimed: claim.Steps, changed: map[string]*Step{}, reopened: map[string]Step{}, inbox: slices.Clone(claim.Signals),
		used: make(map[string]bool, len(claim.Steps)), received: map[string]bool{}, series: map[string]*series{},
		places: make(map[string]int, len(claim.Steps)), attempts: map[string][]string{}, reached: map[string]bool{},
		earlier: make([]string, 0, len(claim.Steps)),
	}
	for _, signal := range claim.Signals {
		j.count++
		j.bytes += stepOverhead + len(signal.Name) + len(signal.Value)
	}
	for i := range claim.Steps {
		step := &claim.Steps[i]
		j.earlier = append(j.earlier, step.Name)
		j.places[step.Name] = i + 1
		j.lastOrder = max(j.lastOrder, step.Order)
		if step.Order > 0 && !IsInternal(step.Name) {
			j.settled = append(j.settled, step)
		}
		if step.State == "reopened" {
			j.reopened[step.Name] = *step
			continue
		}
		if strings.HasPrefix(step.Name, acceptedMark) {
			j.accepted = i + 1
		}
		if step.AttemptOf != "" && step.State != "withdrawn" {
			j.attempts[step.AttemptOf] = append(j.attempts[step.AttemptOf], step.Name)
		}
		j.count++
		j.bytes += stepOverhead + len(step.Name) + len(step.Signal) + len(step.Value) + len(step.ChildBoard) + len(step.AttemptOf)
	}
	slices.SortFunc(j.settled, func(a, b *Step) int { return cmp.Compare(a.Order, b.Order) })
	j.addToSeries()
	j.addToDecisions()
	for _, kept := range claim.Kept {
		if step, ok := j.find(kept.Name); !ok || (step.Kind == "value" && step.State != "done") {
			j.changed[kept.Name] = &kept
			j.earlier = append(j.earlier, kept.Name)
		}
	}
	return j
}

// find returns a step that the run must not repeat, or else one with zero values. The caller must not change it.
func (j *journal) find(name string) (step *Step, isRecorded bool) {
	if step := j.changed[name]; step != nil {
		return step, true
	}
	if place := j.places[name]; place > 0 && j.claimed[place-1].State != "reopened" {
		return &j.claimed[place-1], true
	}
	return &noStep, false
}

var noStep Step

func (j *journal) step(name string) *Step {
	step, _ := j.find(name)
	return step
}

// steps yields all that find finds.
func (j *journal) steps(yield func(*Step) bool) {
	for i := range j.claimed {
		if step := &j.claimed[i]; step.State != "reopened" && j.changed[step.Name] == nil && !yield(step) {
			return
		}
	}
	for _, step := range j.changed {
		if !yield(step) {
			return
		}
	}
}

// take uses up a name, and reports whether its step is recorded. If not, it keeps room for the step without its value,
// so that it can at least be marked as unstored. subject is the signal or board that it names.
func (j *journal) take(name, kind, subject string) (isRecorded bool, err error) {
	// The checkpoint can have a step under any name.
	step, isRecorded := j.find(name)
	if !isRecorded {
		if err := CheckName(name); err != nil {
			return false, err
		}
	}
	if j.used[name] {
		return false, refuse(UsedTwice, "the step %q is used twice in one run; give each its own name", name)
	}
	if isRecorded && step.Kind != kind {
		return false, otherKind(name, step.Kind, kind)
	}
	if size := stepOverhead + len(name) + len(subject); !isRecorded {
		if j.count >= maxSteps || j.bytes+size > maxStepBytes {
			const text = "the step %q was not started: a job has room for %d steps and signals, and 3 MiB; go on in a child"
			return false, refuse(Full, text, name, maxSteps)
		}
		j.count++
		j.bytes += size
	}
	j.used[name] = true
	return isRecorded, nil
}

// release lets a step that has failed be tried again.
func (j *journal) release(name string) {
	if _, isRecorded := j.find(name); !isRecorded {
		delete(j.used, name)
		j.count--
		j.bytes -= stepOverhead + len(name)
	}
}

// note takes a step that the cluster has recorded.
func (j *journal) note(step Step) Step {
	// The job may only refer to a child's result.
	if step.Kind != "child" {
		j.bytes += len(step.Value) - len(j.step(step.Name).Value)
	}
	j.changed[step.Name] = &step
	j.outputMarkBytes = 0
	return step
}

// lookUp also finds a reopened step.
func (j *journal) lookUp(name string) (Step, bool) {
	if step, ok := j.find(name); ok {
		return *step, true
	}
	step, ok := j.reopened[name]
	return step, ok
}

// binding finds a step that the code must fit. A reopened call or race is one: another request would repeat its children.
func (j *journal) binding(name string) (Step, bool) {
	step, ok := j.lookUp(name)
	if step.State != "reopened" || step.Kind == "child" {
		return step, ok
	}
	for _, rival := range j.reopened {
		if step.Race != 0 && rival.Race == step.Race && rival.Kind == "child" {
			return step, true
		}
	}
	return Step{}, false
}

// members returns the steps "NAME[0]", "NAME[1]" and so on.
func (j *journal) members(name string) (steps []Step) {
	for {
		step, ok := j.lookUp(memberName(name, len(steps)))
		if !ok {
			return steps
		}
		steps = append(steps, step)
	}
}

// isReplayed reports whether this run has asked for all the work of the earlier ones.
func (j *journal) isReplayed() bool {
	for len(j.earlier) > 0 && (j.used[j.earlier[0]] || IsInternal(j.earlier[0])) {
		j.earlier = j.earlier[1:]
	}
	return len(j.earlier) == 0
}

// advance notes that a branch has asked for a step. A version may have been recorded long after the steps that follow it.
func (j *journal) advance(passed *position, name string) {
	if place, isEarlier := j.places[name]; isEarlier && !IsInternal(name) {
		step := j.step(name)
		*passed = passed.later(position{place, step.Order, step.EndedOn})
	}
}

// reaches reports whether this run has asked for all steps before this order. If it is late, it gives up on the others.
func (j *journal) reaches(order int, isLate bool) bool {
	for len(j.settled) > 0 && j.settled[0].Order < order {
		if step := j.settled[0]; !j.used[step.Name] && !(j.skipsResults && step.Kind == "value") {
			if !isLate {
				return false
			}
			j.skipsResults = true
		}
		j.settled = j.settled[1:]
	}
	return true
}

// oldestSignal returns the indexes of the oldest signal that one of the steps waits for, and of that step; or else -1.
func (j *journal) oldestSignal(steps []NewStep) (signal, step int) {
	for signal, each := range j.inbox {
		if step := slices.IndexFunc(steps, func(step NewStep) bool { return step.Signal == each.Name }); step >= 0 {
			return signal, step
		}
	}
	return -1, -1
}

func (j *journal) takeSignal(index int) Signal {
	signal := j.inbox[index]
	j.inbox = slices.Delete(j.inbox, index, index+1)
	j.count--
	j.bytes -= stepOverhead + len(signal.Name) + len(signal.Value)
	return signal
}

func (j *journal) missing(waits []*Wait) (steps []NewStep) {
	for _, w := range waits {
		for _, step := range w.Unrecorded {
			if _, ok := j.find(step.Name); !ok {
				steps = append(steps, step)
			}
		}
	}
	return steps
}
