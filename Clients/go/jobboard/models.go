package jobboard

import (
	"encoding/json"
	"time"
)

// Milliseconds is a duration as the cluster reports it.
type Milliseconds int64

// Duration converts it.
func (m Milliseconds) Duration() time.Duration { return time.Duration(m) * time.Millisecond }

// milliseconds rounds away from zero, so that a short delay is not dropped and a negative one is refused.
func milliseconds(d time.Duration) int64 {
	switch rest := d % time.Millisecond; {
	case rest > 0:
		return d.Milliseconds() + 1
	case rest < 0:
		return d.Milliseconds() - 1
	}
	return d.Milliseconds()
}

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
	UUID         string          `json:"uuid"`
	Board        string          `json:"board"`
	Name         string          `json:"name"`
	State        State           `json:"state"`
	Priority     Priority        `json:"priority"`
	RawDetails   json.RawMessage `json:"details"`
	Result       json.RawMessage `json:"result"`
	Book         *Book           `json:"book"`
	Tags         []string        `json:"tags"`
	Group        string          `json:"group,omitempty"`
	Key          string          `json:"key,omitempty"`
	KeyUntil     string          `json:"key_until,omitempty"` // "claimed", "ended" or a time.
	Traceparent  string          `json:"traceparent,omitempty"`
	PostedBy     string          `json:"posted_by,omitempty"` // The job whose follow-up this is.
	Position     int64           `json:"position"`
	CreatedOn    time.Time       `json:"created_on"`
	LastModified time.Time       `json:"last_modified"`
	NotBefore    time.Time       `json:"not_before"`
	ExpiresOn    time.Time       `json:"expires_on"`
	Schedule     string          `json:"schedule,omitempty"` // The schedule that has posted it.
	ScheduledFor time.Time       `json:"scheduled_for"`

	Owner string `json:"owner,omitempty"`
	// Fence increases with every claim. Pass it to the systems you write to, so that they can refuse an earlier owner.
	Fence        int64           `json:"fence,omitempty"`
	Session      int64           `json:"session,omitempty"`
	Lease        Milliseconds    `json:"lease_ms,omitempty"`
	LeaseUntil   time.Time       `json:"lease_until"`
	MaxRun       Milliseconds    `json:"max_run_ms,omitempty"`
	RunUntil     time.Time       `json:"run_until"`
	Progress     json.RawMessage `json:"progress"`
	LastProgress json.RawMessage `json:"last_progress"` // As the previous claim has left it.
	Checkpoint   json.RawMessage `json:"checkpoint"`    // As it is stored; a handler uses LoadCheckpoint.

	Claims        int    `json:"claims"` // The number of attempts, with the current one.
	Failures      int    `json:"failures"`
	MaxFailures   int    `json:"max_failures,omitempty"`
	LastFailure   string `json:"last_failure,omitempty"`
	LostClaims    int    `json:"lost_claims"`
	MaxLostClaims *int   `json:"max_lost_claims"` // Nil is the cluster's default, and 0 is no limit.
	// MaxFailuresIsDefault says that the limit leaves out OvercomeFailures: those before the job's last new step.
	MaxFailuresIsDefault bool `json:"max_failures_is_default,omitempty"`
	OvercomeFailures     int  `json:"overcome_failures,omitempty"`

	After             []string    `json:"after"` // The jobs that it still waits for.
	AfterGroup        string      `json:"after_group,omitempty"`
	AfterFailed       FailureRule `json:"after_failed,omitempty"`
	AfterUnknownGroup bool        `json:"after_unknown_group,omitempty"` // No job of ParentGroup was known.
	Parents           []string    `json:"parents"`                       // All jobs that it was posted after.
	ParentGroup       string      `json:"parent_group,omitempty"`
	FollowUps         []string    `json:"follow_ups"`

	OnTrash      *NewJob      `json:"on_trash"`
	OnTrashJob   string       `json:"on_trash_job,omitempty"` // The job that OnTrash has become.
	CalledBy     *JobLink     `json:"called_by"`
	Suspended    *Suspension  `json:"suspended"`
	Steps        []StepInfo   `json:"steps"`
	Signals      []SignalInfo `json:"signals"`                 // Those that no wait has taken.
	OmittedSteps int          `json:"omitted_steps,omitempty"` // Lists leave steps and signals out.
	LostSignals  int          `json:"lost_signals,omitempty"`  // Those that were still in the inbox when it was completed.
	StepsVersion int          `json:"steps_version,omitempty"` // 2 while its owner may use the workflows of format 5.

	Partial bool `json:"partial,omitempty"` // The answer was a repeat, and lacks some fields.
	Gone    bool `json:"gone,omitempty"`    // The answer was a repeat, and the board has forgotten the job.

	// MayBeOutdated says that a lost part of the archive may have had a later run of the job, or its purge.
	MayBeOutdated bool `json:"may_be_outdated,omitempty"`
}

func (j *JobInfo) hasFormat5() bool { return j.StepsVersion >= 2 }

func (j *JobInfo) path() string { return "/v1/boards/" + j.Board + "/jobs/" + j.UUID }

// LostRange is a run of event positions whose finished jobs no node has any more.
type LostRange struct {
	First int64 `json:"first"`
	Last  int64 `json:"last"`
}

// Book is a logbook that a job points to.
type Book struct {
	UUID string `json:"uuid"`
	Name string `json:"name"`
}

// JobLink names a job on any board.
type JobLink struct {
	UUID  string `json:"uuid"`
	Board string `json:"board"`
}

// StepInfo is a recorded step of a workflow.
type StepInfo struct {
	Name       string          `json:"name"`
	Kind       string          `json:"kind"`  // "value", "sleep", "signal" or "child".
	State      string          `json:"state"` // "pending", "done", "failed", "timed_out", "unstored", "reopened" or "withdrawn".
	Value      json.RawMessage `json:"value"`
	StartedOn  time.Time       `json:"started_on"`
	EndedOn    time.Time       `json:"ended_on"`
	Until      time.Time       `json:"until"`
	Signal     string          `json:"signal,omitempty"`
	Child      *JobLink        `json:"child"`
	Referenced bool            `json:"referenced,omitempty"` // The value is a large result, which only Client.Steps has.

	Order     int    `json:"order,omitempty"`     // Its place in the order in which the job's steps were settled, from 1.
	Digest    string `json:"digest,omitempty"`    // What later runs recognise a wait or a child by.
	Race      int    `json:"race,omitempty"`      // The same for all steps of one call of First.
	Unhandled bool   `json:"unhandled,omitempty"` // Its error has ended the job's run.
}

// SignalInfo is a signal in a job's inbox.
type SignalInfo struct {
	Name   string          `json:"name"`
	Value  json.RawMessage `json:"value"`
	SentOn time.Time       `json:"sent_on"`
}

// Suspension says what a suspended job waits for.
type Suspension struct {
	Since time.Time `json:"since"`
	Step  StepInfo  `json:"step"`  // One of the steps.
	Count int       `json:"count"` // How many there are.
	All   bool      `json:"all"`   // It needs all of them, not just one.
}

// Event is a change of a job or a board.
type Event struct {
	Kind     string    `json:"event"`  // Such as "POSTED" or "CONSUMED".
	Cursor   string    `json:"cursor"` // Resumes a watch after this event.
	Position int64     `json:"position"`
	At       time.Time `json:"at"`
	Board    string    `json:"board"`
	UUID     string    `json:"uuid,omitempty"` // Empty in a board's own events.
	Name     string    `json:"name,omitempty"`
	Owner    string    `json:"owner,omitempty"`
	Fence    int64     `json:"fence,omitempty"`
	Failure  string    `json:"failure,omitempty"`
	Step     string    `json:"step,omitempty"` // The steps that were recorded, waited for or settled.
	In       *bool     `json:"in,omitempty"`   // Whether a pause or resume concerns posts.
	Out      *bool     `json:"out,omitempty"`  // Whether it concerns claims.
	Bulk     int64     `json:"bulk,omitempty"` // The id of a bulk operation.
}
