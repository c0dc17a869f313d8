package jobboard

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"
)

const (
	// A job's room for steps and signals, and what each takes besides its names and value.
	maxSteps     = 10_000
	maxStepBytes = 3 << 20
	stepOverhead = 96
	// maxStepsAtOnce limits the steps of one request, and the names that a job can wait for.
	maxStepsAtOnce = 1000
)

var kindNames = map[string]string{
	"value": "a result", "sleep": "a sleep", "signal": "a wait for a signal", "child": "a call", raceKind: "First",
}

// isInternal reports whether a step is a library's own, and not the job's work.
func isInternal(name string) bool {
	if !strings.HasPrefix(name, "$") {
		return false
	}
	base, _ := splitNumber(name)
	hasPrefix := strings.HasPrefix(name, versionPrefix) || strings.HasPrefix(name, "$schema:")
	return hasPrefix || base == retryStep || name == outcomeStep
}

// isSettled is false for the zero value, and for the losers of a race.
func (s StepInfo) isSettled() bool {
	return s.State != "" && s.State != "pending" && s.State != "withdrawn" && s.State != "reopened"
}

func checkName(name string) error {
	if name == "" || len(name) > 255 || !utf8.ValidString(name) || strings.ContainsFunc(name, unicode.IsControl) {
		return invalid("a name must have 1 to 255 bytes of UTF-8 without control characters; got %.80q", name)
	}
	return nil
}

// journal is a run's view of its job's steps. It does no I/O, and the run's lock guards it.
type journal struct {
	// steps has those that a run must not repeat, and reopened those that it must record again.
	steps, reopened map[string]StepInfo
	inbox           []SignalInfo
	// used has the names that this run has taken, and received the waits whose signals it has given to the handler.
	used, received map[string]bool
	series         map[string]*series
	// earlier has the names of what earlier runs have done, and settled their steps by order. Both lose their used front.
	earlier []string
	settled []*StepInfo
	// places has the place of each step in the claim, from 1.
	places map[string]int
	// skipsResults is set once a wait was held up in vain. A result from inside another step is never asked for again.
	skipsResults bool
	// All steps are known up to lastOrder. Before format 5, those in front of the offset firstOpen are.
	lastOrder, firstOpen int
	// What the steps and signals take, with those that have only begun.
	count, bytes int

	hasNewWork bool
	warned     map[string]bool
}

func newJournal(job *JobInfo) *journal {
	j := &journal{
		steps: make(map[string]StepInfo, len(job.Steps)), reopened: map[string]StepInfo{}, inbox: slices.Clone(job.Signals),
		used: map[string]bool{}, received: map[string]bool{}, series: map[string]*series{}, warned: map[string]bool{},
		places: make(map[string]int, len(job.Steps)),
	}
	for _, signal := range job.Signals {
		j.count++
		j.bytes += stepOverhead + len(signal.Name) + len(signal.Value)
	}
	for i, step := range job.Steps {
		j.earlier = append(j.earlier, step.Name)
		j.places[step.Name] = i + 1
		j.see(step, i)
		if step.Order > 0 && !isInternal(step.Name) {
			j.settled = append(j.settled, &job.Steps[i])
		}
		if step.State == "reopened" {
			j.reopened[step.Name] = step
			continue
		}
		j.steps[step.Name] = step
		j.count++
		j.bytes += stepOverhead + len(step.Name) + len(step.Signal) + len(step.Value)
		if step.Child != nil {
			j.bytes += len(step.Child.Board)
		}
	}
	slices.SortFunc(j.settled, func(a, b *StepInfo) int { return cmp.Compare(a.Order, b.Order) })
	j.addToSeries(job.Steps)
	// Other libraries keep steps in the checkpoint before format 4, and when a kept error has used the name.
	kept := envelope(job.Checkpoint)
	for _, section := range [...][2]string{{unstoredKey, "unstored"}, {errorsKey, "failed"}, {stepsKey, "done"}} {
		for name, value := range membersOf(kept[section[0]]) {
			if step, ok := j.steps[name]; !ok || (step.Kind == "value" && step.State != "done") {
				j.steps[name] = StepInfo{Name: name, Kind: "value", State: section[1], Value: value}
				j.earlier = append(j.earlier, name)
			}
		}
	}
	return j
}

// take uses up a name, and reports whether its step is recorded. If not, it keeps room for the step without its value,
// so that it can at least be marked as unstored. subject is the signal or board that it names.
func (j *journal) take(name, kind, subject string) (isRecorded bool, err error) {
	if err := checkName(name); err != nil {
		return false, err
	}
	if j.used[name] {
		return false, invalid("the step %q is used twice in one run; give each its own name", name)
	}
	step, isRecorded := j.steps[name]
	if isRecorded && step.Kind != kind {
		recorded := cmp.Or(kindNames[step.Kind], step.Kind)
		return false, invalid("the step %q was recorded as %s, but is now %s; rename it", name, recorded, kindNames[kind])
	}
	if size := stepOverhead + len(name) + len(subject); !isRecorded {
		if j.count >= maxSteps || j.bytes+size > maxStepBytes {
			const text = "the step %q was not started: a job has room for %d steps and signals, and 3 MiB; go on in a child"
			return false, newError(ErrTooLarge, text, name, maxSteps)
		}
		j.count++
		j.bytes += size
	}
	j.used[name] = true
	return isRecorded, nil
}

// release lets a step that has failed be tried again.
func (j *journal) release(name string) {
	if _, isRecorded := j.steps[name]; !isRecorded {
		delete(j.used, name)
		j.count--
		j.bytes -= stepOverhead + len(name)
	}
}

// note takes a step that the cluster has recorded.
func (j *journal) note(step StepInfo) StepInfo {
	// The job may only refer to a child's result.
	if step.Kind != "child" {
		j.bytes += len(step.Value) - len(j.steps[step.Name].Value)
	}
	j.steps[step.Name] = step
	return step
}

func (j *journal) see(step StepInfo, offset int) {
	j.lastOrder = max(j.lastOrder, step.Order)
	if offset == j.firstOpen && step.isSettled() {
		j.firstOpen++
	}
}

// learn takes a page of the job's steps, which begins at an offset.
func (j *journal) learn(steps []StepInfo, offset int) {
	for i, step := range steps {
		j.see(step, offset+i)
		if step.Kind != "value" && step.isSettled() && !j.steps[step.Name].isSettled() {
			j.note(step)
		}
	}
}

// lookUp also finds a reopened step.
func (j *journal) lookUp(name string) (StepInfo, bool) {
	if step, ok := j.steps[name]; ok {
		return step, true
	}
	step, ok := j.reopened[name]
	return step, ok
}

// members returns the steps "NAME[0]", "NAME[1]" and so on.
func (j *journal) members(name string) (steps []StepInfo) {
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
	for len(j.earlier) > 0 && (j.used[j.earlier[0]] || isInternal(j.earlier[0])) {
		j.earlier = j.earlier[1:]
	}
	return len(j.earlier) == 0
}

// advance notes that a branch has asked for a step. A version may have been recorded long after the steps that follow it.
func (j *journal) advance(b *branch, name string) {
	if place, isEarlier := j.places[name]; isEarlier && !isInternal(name) {
		step := j.steps[name]
		b.passed = b.passed.later(position{place, step.Order, step.EndedOn})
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
func (j *journal) oldestSignal(steps []newStep) (signal, step int) {
	for signal, each := range j.inbox {
		if step := slices.IndexFunc(steps, func(step newStep) bool { return step.signal == each.Name }); step >= 0 {
			return signal, step
		}
	}
	return -1, -1
}

func (j *journal) takeSignal(index int) json.RawMessage {
	signal := j.inbox[index]
	j.inbox = slices.Delete(j.inbox, index, index+1)
	j.count--
	j.bytes -= stepOverhead + len(signal.Name) + len(signal.Value)
	return signal.Value
}

// unread returns the waits that have taken a signal, or still may, which the handler has not got.
func (j *journal) unread(waits []*wait) (steps []StepInfo) {
	var lastBegun time.Time
	for _, step := range j.steps {
		if step.StartedOn.After(lastBegun) {
			lastBegun = step.StartedOn
		}
	}
	for name, step := range j.steps {
		// This run has skipped it, but an earlier one has gone on after it.
		wasPassed := !j.used[name] && step.State == "done" && lastBegun.After(step.EndedOn)
		if step.Kind == "signal" && !j.received[name] && !wasPassed && (step.State == "done" || step.State == "pending") {
			steps = append(steps, step)
		}
	}
	// Their record may be on its way.
	for _, step := range j.missing(waits) {
		if step.kind == "signal" {
			steps = append(steps, step.info("pending", nil))
		}
	}
	slices.SortFunc(steps, func(a, b StepInfo) int { return cmp.Or(cmp.Compare(a.State, b.State), cmp.Compare(a.Name, b.Name)) })
	return steps
}

// awaited returns the steps of a wait that are not settled. If all are by now, it returns one, which wakes the job at once.
func (j *journal) awaited(w *wait) []string {
	if w.kind == raceKind {
		return w.names
	}
	names := slices.DeleteFunc(slices.Clone(w.names), func(name string) bool { return j.steps[name].isSettled() })
	if len(names) == 0 {
		return w.names[:1]
	}
	return names
}

func (j *journal) missing(waits []*wait) (steps []newStep) {
	for _, w := range waits {
		for _, step := range w.unrecorded {
			if _, ok := j.steps[step.name]; !ok {
				steps = append(steps, step)
			}
		}
	}
	return steps
}

// suspension returns the ending of a job that has these waits.
func (j *journal) suspension(job *JobInfo, waits []*wait) *ending {
	if len(waits) == 1 {
		names := j.awaited(waits[0])
		return suspend(job, j.missing(waits), names[max(len(names)-maxStepsAtOnce, 0):], waits[0].kind != raceKind)
	}
	// Each can go on alone, but not before its last step is settled. If they are too many, some children are left out.
	var names, children []string
	for _, w := range waits {
		if pending := j.awaited(w); w.kind == "child" {
			children = append(children, pending[len(pending)-1])
		} else {
			names = append(names, pending...)
		}
	}
	names = append(names, children...)
	return suspend(job, j.missing(waits), names[:min(len(names), maxStepsAtOnce)], false)
}
