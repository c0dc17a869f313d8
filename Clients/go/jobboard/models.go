package jobboard

import (
	"encoding/json"
	"time"
)

// Milliseconds is a duration as the cluster reports it.
type Milliseconds int64

// Duration returns the same length of time as a [time.Duration].
func (m Milliseconds) Duration() time.Duration { return time.Duration(m) * time.Millisecond }

// State is where a job is in its life.
type State string

// The states of a job.
const (
	Unclaimed State = "UNCLAIMED" // It is ready, delayed or suspended.
	Claimed   State = "CLAIMED"   // A worker has it.
	Complete  State = "COMPLETE"  // It has a result.
	Trashed   State = "TRASHED"   // It has failed for good, or was cancelled.
)

// Priority orders the jobs that are ready.
type Priority string

// The priorities, from the first to be claimed to the last.
const (
	VeryHigh Priority = "VERY_HIGH"
	High     Priority = "HIGH"
	Normal   Priority = "NORMAL"
	Low      Priority = "LOW"
	VeryLow  Priority = "VERY_LOW"
)

// JobInfo is a job as it was when it was read or claimed. What the job lacks has its zero value, but missing JSON may be
// either nil or null.
type JobInfo struct {
	UUID         string          `json:"uuid"`                  // Its id.
	Board        string          `json:"board"`                 // The board that it is on.
	Name         string          `json:"name"`                  // The kind of work, which selects the task.
	State        State           `json:"state"`                 // Where it is in its life.
	Priority     Priority        `json:"priority"`              // Jobs of a higher priority are claimed first.
	RawDetails   json.RawMessage `json:"details"`               // Its details, not yet decoded.
	Result       json.RawMessage `json:"result"`                // What its handler has returned, once it is complete.
	Book         *Book           `json:"book"`                  // The logbook that it points to.
	Tags         []string        `json:"tags"`                  // Its labels, for filters.
	Group        string          `json:"group,omitempty"`       // The group whose limits apply to it.
	Key          string          `json:"key,omitempty"`         // Only one job of a board can hold this at a time.
	KeyUntil     string          `json:"key_until,omitempty"`   // When the key becomes free: "claimed", "ended" or a time.
	Traceparent  string          `json:"traceparent,omitempty"` // Its W3C trace context.
	PostedBy     string          `json:"posted_by,omitempty"`   // The job whose follow-up this is.
	Position     int64           `json:"position"`              // Where its post is in the cluster's log.
	CreatedOn    time.Time       `json:"created_on"`            // When it was posted.
	LastModified time.Time       `json:"last_modified"`         // When it last changed.
	NotBefore    time.Time       `json:"not_before"`            // When it can first be claimed.
	ExpiresOn    time.Time       `json:"expires_on"`            // When it goes to the trash if it is unfinished.
	Schedule     string          `json:"schedule,omitempty"`    // The schedule that has posted it.
	ScheduledFor time.Time       `json:"scheduled_for"`         // The time of the schedule's run.

	// GroupInherited says that Group is its caller's. That counts for turns, pauses, Running and Rates, but not for the group's
	// order, its MaxJobs or a fan-in.
	GroupInherited bool `json:"group_inherited,omitempty"`
	// Superseded says that a newer job has taken its key, so that it is neither retried nor restored.
	Superseded bool `json:"superseded,omitempty"`

	Owner string `json:"owner,omitempty"` // The worker that has claimed it.
	// ClaimedOn is when the current claim began.
	ClaimedOn time.Time `json:"claimed_on"`
	// Fence increases with every claim. Pass it to the systems you write to, so that they can refuse an earlier owner.
	Fence        int64           `json:"fence,omitempty"`
	Session      int64           `json:"session,omitempty"`    // The session that owns the claim, which then has no lease.
	Lease        Milliseconds    `json:"lease_ms,omitempty"`   // The lease of claims that name none.
	LeaseUntil   time.Time       `json:"lease_until"`          // When the current claim's lease ends.
	MaxRun       Milliseconds    `json:"max_run_ms,omitempty"` // A claim that has lasted this long ends as a failure.
	RunUntil     time.Time       `json:"run_until"`            // When the current claim reaches MaxRun.
	Progress     json.RawMessage `json:"progress"`             // What its owner has reported last.
	LastProgress json.RawMessage `json:"last_progress"`        // What an earlier owner reported last, as before a suspension.
	Checkpoint   json.RawMessage `json:"checkpoint"`           // As it is stored; a handler uses LoadCheckpoint.

	Claims        int    `json:"claims"`                 // The number of attempts, with the current one.
	Failures      int    `json:"failures"`               // How many attempts have failed.
	MaxFailures   int    `json:"max_failures,omitempty"` // It is trashed after this many failures; 0 means no limit.
	LastFailure   string `json:"last_failure,omitempty"` // Why it last failed, or was trashed.
	LostClaims    int    `json:"lost_claims"`            // How many of its leases or sessions have expired.
	MaxLostClaims *int   `json:"max_lost_claims"`        // Its limit of LostClaims: nil for the default, 0 for none.
	// StepFailures counts the failed attempts of its steps. They set LastFailure too, but don't count towards MaxFailures.
	StepFailures int `json:"step_failures,omitempty"`
	// MaxFailuresIsDefault says that the limit leaves out OvercomeFailures.
	MaxFailuresIsDefault bool `json:"max_failures_is_default,omitempty"`
	OvercomeFailures     int  `json:"overcome_failures,omitempty"` // The failures before its last new step.

	After             []string    `json:"after"`                         // The jobs that it still waits for.
	AfterGroup        string      `json:"after_group,omitempty"`         // The group that it still waits for.
	AfterFailed       FailureRule `json:"after_failed,omitempty"`        // What happens if a job that it waits for is trashed.
	AfterUnknownGroup bool        `json:"after_unknown_group,omitempty"` // No job of ParentGroup was known.
	Parents           []string    `json:"parents"`                       // All jobs that it was posted after.
	ParentGroup       string      `json:"parent_group,omitempty"`        // The group that it was posted after.
	FollowUps         []string    `json:"follow_ups"`                    // The jobs that were posted when it was consumed.

	OnTrash      *NewJob      `json:"on_trash"`                // The job that is posted if this one is trashed.
	OnTrashJob   string       `json:"on_trash_job,omitempty"`  // The job that OnTrash has become.
	CalledBy     *JobLink     `json:"called_by"`               // The job whose child it is.
	Suspended    *Suspension  `json:"suspended"`               // What it waits for.
	Steps        []StepInfo   `json:"steps"`                   // Its steps in order, except in a list.
	Signals      []SignalInfo `json:"signals"`                 // The signals that no wait has taken.
	OmittedSteps int          `json:"omitted_steps,omitempty"` // In a list, the number of its steps and signals.
	LostSignals  int          `json:"lost_signals,omitempty"`  // How many signals were in its inbox when it became complete.
	StepsVersion int          `json:"steps_version,omitempty"` // While it is claimed: the version of its worker's rules.
	// Strict is "begun" if all errors of its steps are recorded, and "required" once it has had an attempt, error or hold.
	Strict string `json:"strict,omitempty"`
	Held   *Hold  `json:"held"` // Why a worker couldn't go on with it.

	Partial bool `json:"partial,omitempty"` // The answer was a repeat, and lacks some fields.
	Gone    bool `json:"gone,omitempty"`    // The answer was a repeat, and the board has forgotten the job.

	// MayBeOutdated says that a lost part of the archive may have had a later run of the job, or its purge.
	MayBeOutdated bool `json:"may_be_outdated,omitempty"`
}

// countedFailures returns the failures that count towards the job's limit and its backoff.
func (j *JobInfo) countedFailures() int {
	if j.MaxFailuresIsDefault {
		return j.Failures - j.OvercomeFailures
	}
	return j.Failures
}

func (j *JobInfo) path() string { return "/v1/boards/" + j.Board + "/jobs/" + j.UUID }

// LostRange is a run of event positions whose finished jobs no node has any more.
type LostRange struct {
	First int64 `json:"first"` // The first lost position.
	Last  int64 `json:"last"`  // The last lost position.
}

// Book is a logbook that a job points to.
type Book struct {
	UUID string `json:"uuid"` // The logbook's id.
	Name string `json:"name"` // The logbook's name.
}

// JobLink names a job on any board.
type JobLink struct {
	UUID  string `json:"uuid"`  // The job's id.
	Board string `json:"board"` // The job's board.
}

// StepInfo is a recorded step of a workflow.
type StepInfo struct {
	Name string `json:"name"` // Unique within its job.
	Kind string `json:"kind"` // "value", "sleep", "signal" or "child".
	// State is "pending", "done", "failed", "timed_out", "unstored", "reopened" or "withdrawn".
	State      string          `json:"state"`
	Value      json.RawMessage `json:"value"`                // The result, the signal's value, or the error of a failed step.
	StartedOn  time.Time       `json:"started_on"`           // When it was recorded.
	EndedOn    time.Time       `json:"ended_on"`             // When it was settled.
	Until      time.Time       `json:"until"`                // When a sleep ends, or a wait times out.
	Signal     string          `json:"signal,omitempty"`     // The name of the awaited signal.
	Request    string          `json:"request,omitempty"`    // The id of the request that the wait has taken.
	Child      *JobLink        `json:"child"`                // The job that it has called.
	Referenced bool            `json:"referenced,omitempty"` // The value is a large result, which only Client.Steps has.

	Order     int    `json:"order,omitempty"`     // Numbers the job's steps from 1 as they are settled.
	Digest    string `json:"digest,omitempty"`    // What later runs recognise a wait or a child by.
	Race      int    `json:"race,omitempty"`      // The same for all steps of one call of First.
	Unhandled bool   `json:"unhandled,omitempty"` // Its error has ended the job's run.
	Late      bool   `json:"late,omitempty"`      // It ended after its run was cancelled. The next run repeats it.

	Handled   bool         `json:"handled,omitempty"`     // The job has begun another step after it got this one's error.
	Duration  Milliseconds `json:"duration_ms,omitempty"` // How long its function ran, if its worker has recorded that.
	AttemptOf string       `json:"attempt_of,omitempty"`  // In the sleep after a failed attempt: that step. Value is the error.
}

// Hold says why a job can't go on. It is offered again after a backoff.
type Hold struct {
	Reason string    `json:"reason"` // For people, such as what differs between the job's steps and the code.
	Since  time.Time `json:"since"`  // When it was first held.
	Count  int       `json:"count"`  // How often in a row it was held.
}

// SignalInfo is a signal in a job's inbox.
type SignalInfo struct {
	Name    string          `json:"name"`              // The name that a wait asks for.
	Value   json.RawMessage `json:"value"`             // What its sender has given.
	SentOn  time.Time       `json:"sent_on"`           // When it arrived.
	Request string          `json:"request,omitempty"` // Its id, if its sender awaits an answer.
}

// Suspension says what a suspended job waits for.
type Suspension struct {
	Since time.Time `json:"since"` // When the job was suspended.
	Step  StepInfo  `json:"step"`  // One of the steps that it waits for.
	Count int       `json:"count"` // How many there are.
	All   bool      `json:"all"`   // It needs all of them, not just one.
}

// Event is a change of a job or a board.
type Event struct {
	Kind     string    `json:"event"`             // Such as "POSTED" or "CONSUMED".
	Cursor   string    `json:"cursor"`            // Resumes a watch after this event.
	Position int64     `json:"position"`          // Where it is in the cluster's log.
	At       time.Time `json:"at"`                // When it happened.
	Board    string    `json:"board"`             // Where it happened.
	UUID     string    `json:"uuid,omitempty"`    // The job's id. Events of a whole board have none.
	Name     string    `json:"name,omitempty"`    // The job's name.
	Group    string    `json:"group,omitempty"`   // The job's group.
	Tags     []string  `json:"tags,omitempty"`    // The job's tags.
	Owner    string    `json:"owner,omitempty"`   // The worker whose claim it concerns.
	Fence    int64     `json:"fence,omitempty"`   // The fence of that claim.
	Failure  string    `json:"failure,omitempty"` // Why the job was trashed, or it or a step failed; or a signal's name.
	Step     string    `json:"step,omitempty"`    // The steps that were recorded, waited for or settled.
	In       *bool     `json:"in,omitempty"`      // Whether a pause or resume concerns posts.
	Out      *bool     `json:"out,omitempty"`     // Whether it concerns claims.
	Bulk     int64     `json:"bulk,omitempty"`    // The id of a bulk operation.
}
