package replay

import (
	"maps"
	"slices"
	"strings"
)

// A mark is an internal step that records a decision which leaves no step of its own, so that later runs can be held to it.
const (
	markPrefix = retryStep + "#"
	// The libraries of 0.6.0 skip only these.
	runPrefix = markPrefix + "parts:#"
	// The job has begun new work without asking for this version or wait.
	skippedMark = runPrefix + "skipped:"
	// This step has begun inside another, so that later runs may not come to it.
	innerMark = runPrefix + "inner:"
	// This list of children was empty.
	emptyMark = runPrefix + "empty:"
	// Its value has the fingerprints of children, by their digests.
	callsMark = runPrefix + "calls:"
	// The cluster adds this when output from outside steps becomes final. Its value counts that output.
	outputMark = runPrefix + "emitted:"
	// An operator has let the job go on, whatever the steps before this one say.
	acceptedMark = markPrefix + "accepted"
)

// orAccept ends the reason of each hold that an operator can lift.
const orAccept = ", or run 'jobboard accept'"

// orBothPaths takes its place after a version.
const orBothPaths = orAccept + " to take this path too"

// IsMark reports whether a step is one.
func IsMark(name string) bool { return strings.HasPrefix(name, markPrefix) }

// stem shortens a step's name, so that it fits into another.
func stem(name string) string { return strings.ToValidUTF8(name[:min(len(name), 200)], "") }

func flag(prefix, name string) NewStep { return mark(prefix+stem(name), []byte("true")) }

func mark(name string, value []byte) NewStep {
	step := Result(name, "value", value)
	step.value = value
	return step
}

func (j *journal) has(name string) bool {
	_, isRecorded := j.find(name)
	return isRecorded
}

func (j *journal) isAccepted(name string) bool {
	return 0 < j.places[name] && j.places[name] < j.accepted
}

// isBoundBy reports whether the job has a mark that no operator has lifted.
func (j *journal) isBoundBy(prefix, name string) bool {
	return j.has(prefix+stem(name)) && !j.isAccepted(prefix+stem(name))
}

// isInner reports whether a step, or the one whose attempt it is, is known to have begun inside another.
func (j *journal) isInner(step Step) bool {
	_, isMarked := j.lookUp(innerMark + stem(step.workName()))
	return isMarked
}

// isNew reports whether the first start of a step is new work.
func (j *journal) isNew(name string) bool {
	_, isKnown := j.lookUp(name)
	return !isKnown && len(j.attempts[name]) == 0 && !IsInternal(name)
}

// MarksBeforeStep returns the marks that must be recorded before the function of an open step starts. Marked must follow.
func (c *Core) MarksBeforeStep(name string) []NewStep {
	var marks []NewStep
	if c.journal.isNew(name) {
		marks = c.dueMarks()
	}
	if c.open[name].branch.isInStep && c.journal.hasVersion {
		marks = append(marks, flag(innerMark, name))
	}
	return c.journal.recordable(marks)
}

// MarksBeforeError is MarksBeforeStep for the error of an open step. A restore reopens that, even if no run comes to it again.
func (c *Core) MarksBeforeError(name string) []NewStep {
	if !c.open[name].branch.isInStep {
		return nil
	}
	return c.journal.recordable([]NewStep{flag(innerMark, name)})
}

// MarksBeforeWaits returns the marks that must be recorded before or with the new steps of these waits.
func (c *Core) MarksBeforeWaits(waits ...*Wait) []NewStep {
	if len(c.journal.missing(waits)) == 0 {
		return nil
	}
	return c.journal.recordable(append(c.dueMarks(), c.journal.fingerprintMarks(waits)...))
}

// dueMarks describes what this run has passed over so far.
func (c *Core) dueMarks() (marks []NewStep) {
	for _, version := range c.journal.unaskedVersions() {
		marks = append(marks, flag(skippedMark, version.Name))
	}
	for _, wait := range c.skippedWaits() {
		marks = append(marks, flag(skippedMark, wait.Name))
	}
	maps.DeleteFunc(c.unmarkedLists, func(name string, _ bool) bool { return c.journal.has(emptyMark + name) })
	for _, name := range slices.Sorted(maps.Keys(c.unmarkedLists)) {
		marks = append(marks, flag(emptyMark, name))
	}
	return marks
}

// recordable leaves out the marks that the job has, or has no room for. Room for their work is kept already.
func (j *journal) recordable(marks []NewStep) (kept []NewStep) {
	bytes := j.bytes
	isKept := map[string]bool{}
	for _, each := range marks {
		hasRoom := j.count+len(kept) < maxSteps && bytes+each.size() <= maxStepBytes
		if hasRoom && !j.has(each.Name) && !isKept[each.Name] {
			kept = append(kept, each)
			isKept[each.Name] = true
			bytes += each.size()
		}
	}
	return kept
}

func (s NewStep) hasFingerprints() bool { return strings.HasPrefix(s.Name, callsMark) }

func (s NewStep) size() int { return stepOverhead + len(s.Name) + len(s.value) }

// Marked takes marks that the cluster has accepted.
func (c *Core) Marked(marks ...NewStep) {
	j := c.journal
	for _, each := range marks {
		if !j.has(each.Name) {
			j.changed[each.Name] = &Step{Name: each.Name, Kind: "value", State: "done", Value: each.value}
			j.outputMarkBytes = 0
			j.count++
			j.bytes += each.size()
			j.noteFingerprints(j.step(each.Name))
		}
	}
}
