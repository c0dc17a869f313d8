// Package replay decides which recorded step each request of a handler gets, what a run records, and when its job is suspended.
//
// A handler runs again from the top after each wait, so it asks for steps that earlier runs have recorded. Most are found by
// their names. But a loop repeats a name, branches ask in another order each time, and the code may have changed.
//
// The package has no goroutine, lock, clock, I/O or log: times are arguments, and warnings are collected for the caller.
package replay

import (
	"fmt"
	"time"
)

// Claim is what a job brings to a run.
type Claim struct {
	Steps   []Step
	Signals []Signal
	// Kept has the steps that other libraries have stored in the checkpoint.
	Kept []Step
	// HasUnrecordedErrors says that earlier runs may have caught errors of steps, of which the job has no record.
	HasUnrecordedErrors bool
}

// Core decides for one run of a job. It is not safe for concurrent use.
type Core struct {
	Branches
	claim   Claim
	journal *journal

	// BranchGrace is how long other branches get to ask for their steps before the job is held for those. The caller sets it.
	BranchGrace time.Duration

	// emptyLists has the stems of the lists that were empty in this run, and unmarkedLists those that may still need a mark.
	emptyLists, unmarkedLists map[string]bool
	// openWaits is nil until skippedWaits is called.
	openWaits []Step
	// hasSkippedStep is set once a branch has stopped at a step that may not run. Its recorded waits may come after that.
	hasSkippedStep bool
	// isInboxStale is set once a wait was left to take its signal on the cluster.
	isInboxStale bool
	// raised has the steps for Handled.
	raised map[string]bool
	// lastFailed is the last step whose function's error the handler has got.
	lastFailed string
	// unreplayed names the steps for IsReplaying. Those that this run has passed are cut off the front.
	unreplayed []string
	output     outputCounts
	warnings   []Warning
	warned     map[string]bool
}

// New returns the core for a run.
func New(claim Claim) *Core {
	j := newJournal(claim)
	return &Core{
		Branches: Branches{open: map[string]openStep{}}, claim: claim, journal: j, unreplayed: j.earlier,
		warned: map[string]bool{}, raised: map[string]bool{},
		emptyLists: map[string]bool{}, unmarkedLists: map[string]bool{},
	}
}

// Reason is the kind of a [Refusal].
type Reason string

// The reasons for which a request is refused.
const (
	BadName   Reason = "bad_name"
	UsedTwice Reason = "used_twice"
	Changed   Reason = "changed"
	Full      Reason = "full"
	Ambiguous Reason = "ambiguous"
)

// Refusal is the error for a request that the job's steps don't allow.
type Refusal struct {
	Reason  Reason
	Message string
}

func (r *Refusal) Error() string { return r.Message }

func refuse(reason Reason, format string, arguments ...any) error {
	return &Refusal{reason, fmt.Sprintf(format, arguments...)}
}

// Holds reports whether a refusal holds the job at once, whatever its handler would make of an error.
func (c *Core) Holds(r *Refusal) bool {
	return r.Reason == Changed || (c.claim.HasUnrecordedErrors && (r.Reason == BadName || r.Reason == Ambiguous))
}

// Warning is for the worker's log.
type Warning struct {
	Subject    string
	Attributes []any
}

var messages = map[string]string{
	"other_child": "a call gets the outcome of a child with other details, which an older library has recorded",
	"stalled": "a step has run for a minute while another branch waits; if that branch holds a lock that " +
		"the step needs, such as a file's, release it before the wait",
}

// Message returns the text for people.
func (w Warning) Message() string { return messages[w.Subject] }

// warn gives each subject once in a run.
func (c *Core) warn(subject string, attributes ...any) {
	if !c.warned[subject] {
		c.warned[subject] = true
		c.warnings = append(c.warnings, Warning{subject, attributes})
	}
}

// TakeWarnings returns the warnings since the last call.
func (c *Core) TakeWarnings() []Warning {
	warnings := c.warnings
	c.warnings = nil
	return warnings
}
