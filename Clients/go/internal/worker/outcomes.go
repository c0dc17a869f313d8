package worker

import "time"

const (
	// A held outcome is sent again after a delay that doubles between these.
	firstHold   = time.Second
	longestHold = 10 * time.Second
	// maxRefusals of one outcome take about an hour.
	maxRefusals = 360
	// holdMargin is left of the claim's max_run, which would make the task run again.
	holdMargin = 30 * time.Second
	// With manyHeld outcomes, they may also take the worker's last slot.
	manyHeld = 64
)

// heldOutcome is a consume that the cluster refuses for now, and that the checkpoint can't take.
type heldOutcome struct {
	// ending is nil while it is on its way to the cluster.
	ending *Ending
	due    time.Time
}

// heldSlots leaves one free, since the outcomes may wait for jobs that this worker must run.
func (c *Core) heldSlots() int {
	if len(c.held) >= manyHeld {
		return len(c.held)
	}
	return min(len(c.held), c.settings.Concurrency-1)
}

func (c *Core) hold(e *Ending, now time.Time) {
	if !e.canWait(now) {
		c.queueEnding(e.Work, e.intoStep(), now)
		return
	}
	if e.holds == 1 && !e.exceedsStep && !e.Job.IsAtMostOnce && (e.Job.IsInGroup || len(c.held) >= manyHeld-1) {
		// Its claim may have the last slot of its group or of the worker, and so keep out the jobs whose end makes room for it.
		record := e.intoStep()
		e.exceedsStep = true
		record.Otherwise = e
		c.queueEnding(e.Work, record, now)
		return
	}
	if e.holds == 1 {
		const text = "the cluster refuses the outcome of a job for now, and it can't be stored; the worker keeps it and retries"
		c.log.Warn(text, "task", e.Job.Name, "job", e.Job.UUID)
	}
	c.held[e.Work] = heldOutcome{e, now.Add(holdDelay(e.holds))}
}

// maxHolds lets a job with few failures left wait less, as it would with an outcome in its checkpoint.
func (j *Job) maxHolds() int {
	if j.MaxFailures == 0 || j.IsAtMostOnce {
		return maxRefusals
	}
	left := min(j.MaxFailures-j.CountedFailures, maxRefusals)
	return min(left*left, maxRefusals)
}

func holdDelay(holds int) time.Duration { return min(firstHold<<min(max(holds-1, 0), 8), longestHold) }

// holdsAfter returns how often an outcome would have been refused if the worker had held it for this long.
func holdsAfter(age time.Duration) int {
	holds := 1
	for ; holds < maxRefusals && age >= holdDelay(holds); holds++ {
		age -= holdDelay(holds)
	}
	return holds
}

func (e *Ending) canWait(now time.Time) bool {
	hasTime := e.Job.MaxRun == 0 || e.Job.MaxRun-now.Sub(e.Work.claimedAt) > holdMargin
	return !e.isLastTry && e.holds < e.Job.maxHolds() && hasTime
}

// retryHeld queues the outcomes that are due. A worker that stops tries each once more.
func (c *Core) retryHeld(now time.Time) {
	for w, each := range c.held {
		if each.ending != nil && (c.isStopping || !now.Before(each.due)) {
			each.ending.isLastTry = c.isStopping
			c.held[w] = heldOutcome{}
			c.queueEnding(w, each.ending, now)
		}
	}
}
