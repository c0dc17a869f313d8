package replay

import (
	"cmp"
	"encoding/json"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"jobboard.example/jobboard.git/Clients/go/internal/jsontext"
)

// Step is a recorded step. Kinds and states are spelled as in HTTP.
type Step struct {
	Name, Kind, State, Signal string
	Value                     json.RawMessage
	StartedOn, EndedOn, Until time.Time
	ChildUUID, ChildBoard     string
	// IsReferenced says that the value is a large result, which has to be read from the cluster.
	IsReferenced bool
	// Order numbers the job's steps from 1 as they are settled, and Race is the same for all members of a race.
	Order, Race int
	Digest      string
	// AttemptOf is set in the sleep after a failed attempt. IsHandled says that the job has gone on after the step's error.
	AttemptOf string
	IsHandled bool
	// IsTimed says that it has a duration of over 1 ms, which no version of 0.6.0 has.
	IsTimed bool
	// Request is set in a wait that has taken a signal whose sender awaits an answer.
	Request string
	// Decoded is set if several runs share the step. It belongs to Value.
	Decoded *jsontext.Memo
}

// Signal is in a job's inbox.
type Signal struct {
	Name, Request string
	Value         json.RawMessage
}

// The names of the steps that the libraries make for themselves.
const (
	VersionPrefix = "$version:"
	// OutcomeStep takes a refused outcome that the checkpoint can't hold.
	OutcomeStep = "$refused outcome"
	// UnrecordedStep marks a job with unrecorded errors, since the cluster forgets that at its first hold, attempt or error.
	UnrecordedStep = markPrefix + "unrecorded-errors"
	// Stored jobs have sleeps of this name. All libraries skip it, and every name that continues with a "#".
	retryStep     = "$retry"
	attemptPrefix = "$attempt:"
)

// IsInternal reports whether a step is a library's own, and not the job's work.
func IsInternal(name string) bool {
	if !strings.HasPrefix(name, "$") {
		return false
	}
	has := func(prefix string) bool { return strings.HasPrefix(name, prefix) }
	hasPrefix := has(VersionPrefix) || has("$schema:") || has(attemptPrefix) || has(markPrefix)
	return hasPrefix || name == retryStep || name == OutcomeStep
}

// workName is the step's name, or that of the step whose failed attempt it is.
func (s Step) workName() string { return cmp.Or(s.AttemptOf, s.Name) }

// isSettled is false for the zero value, and for the losers of a race.
func (s Step) isSettled() bool {
	return s.State != "" && s.State != "pending" && s.State != "withdrawn" && s.State != "reopened"
}

// AnswerName names the step that answers the request which a wait has taken.
func AnswerName(wait string) string {
	name := "$answer:" + wait
	if len(name) > maxNameBytes {
		return stem(name) + ":" + Digest([]byte(wait))
	}
	return name
}

const maxNameBytes = 255

// CheckName takes the name of a step or signal.
func CheckName(name string) error {
	if name == "" || len(name) > maxNameBytes || !utf8.ValidString(name) || strings.ContainsFunc(name, unicode.IsControl) {
		return refuse(BadName, "a name must have 1 to 255 bytes of UTF-8 without control characters; got %.80q", name)
	}
	return nil
}

// Failure is why a settled step has no value for the handler.
type Failure string

// The failures of a step.
const (
	KeptError   Failure = "kept"
	Unstored    Failure = "unstored"
	TimedOut    Failure = "timed_out"
	ChildFailed Failure = "child_failed"
)

// Failure returns "" if there is none.
func (s Step) Failure() Failure {
	switch {
	case s.State == "failed" && s.Kind == "child":
		return ChildFailed
	case s.State == "failed":
		return KeptError
	case s.State == "unstored" || s.State == "timed_out":
		return Failure(s.State)
	}
	return ""
}

// AskStep uses up the name of a step with a function. ReplayStep must follow if the step is recorded, and otherwise RunStep.
func (c *Core) AskStep(name string) (isRecorded bool, err error) {
	if err := c.checkKind(name, "value"); err != nil {
		return false, err
	}
	c.journal.hasVersion = c.journal.hasVersion || strings.HasPrefix(name, VersionPrefix)
	return c.journal.take(name, "value", "")
}

// ReplayStep returns a recorded step. The goroutines that a step's function starts share that step's branch, and one must
// not advance the others, so isInStep says that the caller is such a function.
func (c *Core) ReplayStep(b *Branch, name string, isInStep bool) Step {
	b.passStep(name)
	if !isInStep {
		c.advance(b, name)
	}
	step := *c.journal.step(name)
	c.raise(step)
	return step
}

// advance notes that a branch has asked for a step, unless that may have been another goroutine with the same branch.
func (c *Core) advance(b *Branch, name string) {
	if c.Goroutine != nil || !c.hasGoroutines || !b.isHandler() {
		c.journal.advance(c.positionOf(b), name)
	}
}

// RunStep counts a step as open until EndStep, and returns the branch for its function.
func (c *Core) RunStep(b *Branch, name string, now time.Time) Branch {
	b.passStep(name)
	c.open[name] = openStep{b, now}
	c.noteNewWork(name)
	return Branch{isInStep: true, passed: *c.positionOf(b)}
}

// Recorded takes a [Result] that the cluster has accepted, and returns the step that later runs will get.
func (c *Core) Recorded(result NewStep, value []byte) Step {
	state := "done"
	switch result.Kind {
	case "error":
		state = "failed"
	case "unstored":
		state = "unstored"
	}
	step := c.journal.note(Step{Name: result.Name, Kind: "value", State: state, Value: value})
	c.raise(step)
	return step
}

// EndStep closes a step. Unless the step was recorded, its name is free for another try.
func (c *Core) EndStep(name string, now time.Time) {
	c.noteWork(c.open[name].branch, c.open[name].began, now)
	c.journal.release(name)
	delete(c.open, name)
}
