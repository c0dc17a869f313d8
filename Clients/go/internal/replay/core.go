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
	// Kept has the steps that other libraries keep in the checkpoint: before format 4, and when a kept error has used the name.
	Kept       []Step
	HasFormat5 bool
	IsStrict   bool
}

// Core decides for one run of a job. It is not safe for concurrent use.
type Core struct {
	Branches
	claim   Claim
	journal *journal

	// BranchGrace is how long other branches get to ask for their steps before the job is held for those. The caller sets it.
	BranchGrace time.Duration

	hasNewWork bool
	// hasSkippedStep is set once a branch has stopped at a step that may not run. Its recorded waits may come after that.
	hasSkippedStep bool
	// isInboxStale is set once a wait was left to take its signal on the cluster.
	isInboxStale bool
	// raised has the steps for Handled.
	raised map[string]bool
	// Pitfall is the last that a run without strict has met. The caller clears it.
	Pitfall  Pitfall
	warnings []Warning
	warned   map[string]bool
	// FailedChildren has the steps of the last call that has failed.
	// The caller sets HasStepFailed to whether the latest step since has given the handler an error.
	FailedChildren []string
	HasStepFailed  bool
}

// New takes the time for which the step of a user's goroutine keeps the handler's waits blocked.
func New(claim Claim, stepGrace time.Duration) *Core {
	branches := Branches{stepGrace: stepGrace, open: map[string]openStep{}, isStrict: claim.IsStrict}
	return &Core{
		Branches: branches, claim: claim, journal: newJournal(claim), warned: map[string]bool{}, raised: map[string]bool{},
	}
}

// Pitfall is something that can't happen in a strict run, in words.
type Pitfall string

// The pitfalls that the core sees.
const (
	ErrorCaught Pitfall = "a step has begun after another's error, which isn't recorded, so a later run may take both paths"
	RaceChanged Pitfall = "a race has changed while a job was in it, and the job keeps the old members"
)

// Reason is the kind of a [Refusal].
type Reason string

// The reasons for which a request is refused.
const (
	BadName     Reason = "bad_name"
	UsedTwice   Reason = "used_twice"
	Changed     Reason = "changed"
	Full        Reason = "full"
	Unsupported Reason = "unsupported"
	Ambiguous   Reason = "ambiguous"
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

// NeedFormat5 refuses a function of the library if the cluster is older.
func (c *Core) NeedFormat5(function string) error {
	if c.claim.HasFormat5 {
		return nil
	}
	return refuse(Unsupported, "%s needs format 5; upgrade all nodes and run 'jobboard upgrade finalize'", function)
}

// Warning is for the worker's log.
type Warning struct {
	Subject    string
	Attributes []any
}

var messages = map[string]string{
	"renamed":     "a job has passed this wait with another signal, and keeps that outcome",
	"ambiguous":   "concurrent waits are ambiguous, and may be swapped between runs; give each its own name",
	"other_child": "a call matches no recorded child, and gets the outcome of one with other details",
	"older_code":  "a job has a version that its handler has not asked for; is this worker's code older?",
	"deadlock":    "a step waits for a mutex while another branch waits, which is ended early; don't hold a lock across a wait",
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
