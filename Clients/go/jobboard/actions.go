package jobboard

import "time"

// workerSettings is what the core knows of its worker.
type workerSettings struct {
	concurrency int
	grace       time.Duration
	// untilIdle makes it stop once no job is running or ready.
	untilIdle bool
	// taskNames returns the names that have a handler by now.
	taskNames func() []string
}

// work is a claimed job, until it has an ending and its handler has returned.
type work struct {
	job *JobInfo
	// run is the loop's. The core never looks into it.
	run     *run
	hasTask bool

	claimedAt time.Time

	// cause is set once the handler has been told to return. If it doesn't, verdict is reported: nil for a lost claim.
	cause   error
	toldAt  time.Time
	verdict *ending
	// holdsUpCompensation is set if the verdict could start an OnTrash job, which must see the work that is still going on.
	holdsUpCompensation bool
	// mayHaveHookAbove says the same of its callers' OnTrash jobs, but is cleared if they turn out to have none.
	mayHaveHookAbove bool
	// isStuck is set if it was reported although its handler has not returned.
	isStuck bool
}

type actionKind string

// What the core asks of the loop, with the fields of the action that each has.
const (
	// claim. Answered by claimed or claimFailed, perhaps after claimOverdue.
	doClaim actionKind = "claim"
	// report. Answered by reported.
	doReport actionKind = "report"
	// delay. Answered by gathered after that time, unless another such action comes first.
	doGather actionKind = "gather"
	// work. Answered by finished.
	doStart actionKind = "start"
	// work, cause. Ends the handler's context.
	doEnd actionKind = "end"
	// work, cause. Its job is being reported, although its handler has not returned.
	doForget actionKind = "forget"
	// work, wasRefused. Nothing more will be sent about its claim.
	doSettle actionKind = "settle"
	// Interrupts the claims in flight, which are still answered.
	doStopClaims actionKind = "stop_claims"
)

type action struct {
	kind       actionKind
	work       *work
	claim      *claimRequest
	report     *reportRequest
	delay      time.Duration
	cause      error
	wasRefused bool
}

// claimRequest waits at a node for up to count jobs.
type claimRequest struct {
	count int
	wait  time.Duration
	// names, unless nil, are the only ones that it may bring.
	names []string
	// failures is how many claims in a row have failed, to back off by.
	failures int
	// recoversStrays is set if it first abandons what an unanswered claim may have got.
	recoversStrays bool
	// If mayBeOverdue is set, the core wants to hear of a silence of at least threshold.
	mayBeOverdue bool
	threshold    time.Duration
	// overtime is added to the time that the node has to answer.
	overtime time.Duration

	// isOverdue belongs to the core.
	isOverdue bool
}

// claimAnswer is what has become of a claimRequest.
type claimAnswer struct {
	sent  time.Time
	works []*work
	// mayHaveStrays is set if the request may have claimed other jobs than these.
	mayHaveStrays bool
}

// reportRequest sends endings, and claims up to count jobs that replace them in the same exchange.
type reportRequest struct {
	endings []*ending
	count   int
	names   []string
}

// reportAnswer is what has become of a reportRequest.
type reportAnswer struct {
	// errs has an error or nil for each ending.
	errs     []*Error
	claimErr *Error
	works    []*work
}

// finishedRun is a handler that has returned. Its ending is nil if the claim is lost.
type finishedRun struct {
	work   *work
	ending *ending
}
