package worker

import (
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/wire"
)

// Settings is what the core knows of its worker.
type Settings struct {
	Concurrency int
	Grace       time.Duration
	// UntilIdle makes it stop once no job is running or ready.
	UntilIdle bool
	// TaskNames returns the names that have a handler by now.
	TaskNames func() []string
	// NamesBesideBatches returns those that don't take batches, or nil if no task does.
	NamesBesideBatches func() []string
}

// Job is what the core knows of a claimed job.
type Job struct {
	Board, UUID, Name string
	Fence             int64
	MaxRun            time.Duration
	// CountedFailures count towards MaxFailures.
	MaxFailures, CountedFailures int
	IsInGroup                    bool
	// NeedsMark is set if the job has unrecorded errors, and lacks the step that says so.
	NeedsMark bool
	// IsAtMostOnce is set if the job has no next attempt that could submit a stored outcome.
	IsAtMostOnce bool
}

type jobKey struct{ uuid, board string }

// Work is a claimed job, until it has an ending and its handler has returned. It can also be a batch of such jobs.
type Work struct {
	Job *Job
	// Run is the loop's. The core never looks into it.
	Run     any
	HasTask bool
	// IsFromOldCluster is set if the cluster has none of the rules that a run relies on.
	IsFromOldCluster bool
	// LacksSteps is set while its steps have yet to be read. Kept and Batch are unknown until then.
	LacksSteps bool
	// Kept is its ending if it needs no run, such as one that an earlier attempt has stored because it was refused for now.
	Kept *Ending
	// Batch is set if the job is to be gathered.
	Batch *BatchRules
	// Members is set for a batch, whose Job is that of the first. It is started and ended as a whole, but they are settled.
	Members []*Work

	claimedAt time.Time
	// wasFiltered says whether its claim had names.
	wasFiltered bool

	// Cause is set once the handler has been told to return. If it doesn't, verdict is reported: nil for a lost claim.
	Cause   error
	toldAt  time.Time
	verdict *Ending
	// HoldsUpCompensation is set if the verdict could start an OnTrash job, which must see the work that is still going on.
	HoldsUpCompensation bool
	// MayHaveHookAbove says the same of its callers' OnTrash jobs, but is cleared if they turn out to have none.
	MayHaveHookAbove bool
	// isStuck is set if it was reported although its handler has not returned.
	isStuck bool
	// isLeft is set if it has then also given up its slot.
	isLeft bool
}

type actionKind string

// What the core asks of the loop, with the fields of the action that each has.
const (
	// Claim. Answered by Claimed or ClaimFailed, perhaps after ClaimOverdue.
	DoClaim actionKind = "claim"
	// Report. Answered by Reported.
	DoReport actionKind = "report"
	// Delay. Answered by Gathered after that time, unless another such action comes first.
	DoGather actionKind = "gather"
	// Work. Reads its steps. Answered by StepsRead, or by Finished if it can't go on.
	DoRead actionKind = "read"
	// Work. Answered by Finished.
	DoStart actionKind = "start"
	// Work, Cause. Ends the handler's context.
	DoEnd actionKind = "end"
	// Work, Cause. Its job is being reported, although its handler has not returned.
	DoForget actionKind = "forget"
	// Work, WasRefused, IsFinished. Nothing more will be sent about its claim.
	DoSettle actionKind = "settle"
	// Interrupts the claims in flight, which are still answered.
	DoStopClaims actionKind = "stop_claims"
)

// Action is something that the loop must do.
type Action struct {
	Kind       actionKind
	Work       *Work
	Claim      *ClaimRequest
	Report     *ReportRequest
	Delay      time.Duration
	Cause      error
	WasRefused bool
	// IsFinished says that the ending was to complete or trash the job.
	IsFinished bool
}

// ClaimRequest waits at a node for up to Count jobs.
type ClaimRequest struct {
	Count int
	Wait  time.Duration
	// Names, unless nil, are the only ones that it may bring.
	Names []string
	// Failures is how many claims in a row have failed, to back off by.
	Failures int
	// RecoversStrays is set if it first abandons what an unanswered claim may have got.
	RecoversStrays bool
	// If MayBeOverdue is set, the core wants to hear of a silence of at least Threshold.
	MayBeOverdue bool
	Threshold    time.Duration
	// Overtime is added to the time that the node has to answer.
	Overtime time.Duration

	// isOverdue belongs to the core.
	isOverdue bool
}

// ClaimAnswer is what has become of a ClaimRequest.
type ClaimAnswer struct {
	Sent  time.Time
	Works []*Work
	// MayHaveStrays is set if the request may have claimed other jobs than these.
	MayHaveStrays bool
}

// ReportRequest sends endings, and claims up to Count jobs that replace them in the same exchange. A top-up only claims.
type ReportRequest struct {
	Endings []*Ending
	Count   int
	Names   []string

	// topsUp belongs to the core.
	topsUp *openBatch
}

// ReportAnswer is what has become of a ReportRequest.
type ReportAnswer struct {
	// Errs has an error or nil for each ending.
	Errs     []*wire.Error
	ClaimErr *wire.Error
	Works    []*Work
}

// FinishedRun is a handler that has returned. Its ending is nil if the claim is lost.
type FinishedRun struct {
	Work   *Work
	Ending *Ending
}
