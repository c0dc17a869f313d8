package jobboard

import (
	"log/slog"
	"time"
)

const (
	tickInterval = 250 * time.Millisecond
	// cleanUp is how long a handler has to return once its context has ended. Its job is then reported without it.
	cleanUp = 5 * time.Second
	// lastReports is the time that finished work gets even after the grace period, since it would run again.
	lastReports = 5 * time.Second
)

// workerCore makes a worker's decisions: what to claim, start, abandon and report, and when it is done.
//
// Each event takes the time and returns actions, which are valid until the next event. It reads no clock, and neither waits
// nor locks. The events of requests are in core_claims.go and core_reports.go.
//
// A job has a slot from the request that may claim it until its ending is sent and its handler has returned.
type workerCore struct {
	settings workerSettings
	log      *slog.Logger
	actions  []action

	// running includes the stuck runs, which stuck counts.
	running map[JobLink]*work
	stuck   int
	// reserved counts the slots of the requests in flight.
	reserved     int
	lacksSession bool
	claims       claimState
	filter       nameFilter
	outbox       outbox
	// held has the refused outcomes that only this worker has.
	held map[*work]heldOutcome

	// Running handlers are told to return at the deadline. From drainedAt, none is awaited any more.
	isStopping, isDrained bool
	deadline, drainedAt   time.Time
	// isClosed is set once no request can be sent.
	isClosed bool
	// isOver is set once the worker is done, and err says why if it was not asked to stop.
	isOver bool
	err    error
}

func newWorkerCore(settings workerSettings, log *slog.Logger) *workerCore {
	return &workerCore{settings: settings, log: log, running: map[JobLink]*work{}, held: map[*work]heldOutcome{}}
}

// tick is due at the start, and then at each tickInterval.
func (c *workerCore) tick(now time.Time) []action {
	isGraceOver := c.isStopping && !now.Before(c.deadline)
	for _, w := range c.running {
		limit := cleanUp
		if (w.holdsUpCompensation || w.mayHaveHookAbove) && !isGraceOver {
			limit = windUpTime
		}
		switch {
		case w.cause == nil && isGraceOver:
			c.tell(w, ErrWorkerStopped, abandon(w.job, boardsDelay, false), now)
		case w.cause != nil && !w.isStuck && now.Sub(w.toldAt) >= limit:
			w.isStuck = true
			c.stuck++
			c.ask(action{kind: doForget, work: w, cause: w.cause})
			c.queueEnding(w, w.verdict, now)
		}
	}
	c.retryHeld(now)
	return c.advance(now)
}

// stop gives running handlers until the deadline.
func (c *workerCore) stop(deadline, now time.Time) []action {
	c.beginStop(deadline, nil)
	return c.advance(now)
}

// closed says that the client can send no more requests.
func (c *workerCore) closed(err error, now time.Time) []action {
	c.isClosed = true
	c.beginStop(now, err)
	return c.advance(now)
}

// sessionIs says whether a report could claim jobs. It takes effect with the next event.
func (c *workerCore) sessionIs(isLive bool) { c.lacksSession = !isLive }

// finished takes all runs that have ended by now, so that they share a report.
func (c *workerCore) finished(runs []finishedRun, now time.Time) []action {
	for _, each := range runs {
		delete(c.running, each.work.link())
		if each.work.isStuck {
			c.stuck--
		} else {
			c.queueEnding(each.work, each.ending, now)
		}
	}
	return c.advance(now)
}

// lost says that a running job's claim has ended.
func (c *workerCore) lost(w *work, now time.Time) []action {
	c.tell(w, ErrClaimLost, nil, now)
	return c.advance(now)
}

// timedOut says that a handler has exceeded its time limit.
func (c *workerCore) timedOut(w *work, verdict *ending, now time.Time) []action {
	c.tell(w, ErrTimeLimit, verdict, now)
	return c.advance(now)
}

func (w *work) link() JobLink { return JobLink{w.job.UUID, w.job.Board} }

func (c *workerCore) ask(a action) { c.actions = append(c.actions, a) }

// tell asks a handler to return. Only the first cause counts.
func (c *workerCore) tell(w *work, cause error, verdict *ending, now time.Time) {
	if w.cause != nil || c.running[w.link()] != w {
		return
	}
	w.cause = cause
	w.toldAt = now
	w.verdict = verdict
	c.ask(action{kind: doEnd, work: w, cause: cause})
}

// beginStop can only shorten a stop that has begun.
func (c *workerCore) beginStop(deadline time.Time, err error) {
	if c.isStopping {
		if deadline.Before(c.deadline) {
			c.deadline = deadline
		}
		return
	}
	c.isStopping = true
	c.deadline = deadline
	c.err = err
	if len(c.running) > 0 {
		c.log.Info("stopping; waiting for running jobs", "count", len(c.running))
	}
	c.ask(action{kind: doStopClaims})
}

// fail stops with an error, unless it is stopping anyway.
func (c *workerCore) fail(err *Error, now time.Time) { c.beginStop(now.Add(c.settings.grace), err) }

// awaited counts the handlers that may still give an ending.
func (c *workerCore) awaited() int { return len(c.running) - c.stuck }

func (c *workerCore) room() int {
	if c.isStopping {
		return 0
	}
	return max(c.settings.concurrency-len(c.running)-len(c.outbox.waiting)-c.heldSlots()-c.reserved, 0)
}

// take starts the jobs of an answer. wasFiltered says whether the claim had names.
func (c *workerCore) take(works []*work, wasFiltered bool, now time.Time) {
	for _, w := range works {
		w.claimedAt = now
		switch kept := keptOutcome(w.job); {
		case c.isStopping || len(c.running) >= c.settings.concurrency:
			// An overdue claim has given its slots to the next one.
			c.queueEnding(w, abandon(w.job, boardsDelay, true), now)
		case c.running[w.link()] != nil:
			// The run that has lost the earlier claim is still cleaning up.
			c.queueEnding(w, abandon(w.job, time.Second, true), now)
		case kept != nil:
			c.queueEnding(w, kept, now)
		case !w.hasTask:
			c.queueEnding(w, c.leaveUnknown(w.job, wasFiltered, now), now)
		default:
			c.running[w.link()] = w
			c.claims.isIdle = false
			c.ask(action{kind: doStart, work: w})
		}
	}
}

// advance does whatever has become possible.
func (c *workerCore) advance(now time.Time) []action {
	if !c.isOver {
		if c.isStopping {
			c.retryHeld(now)
		}
		c.reportMore(now)
		if c.isStopping {
			c.drain(now)
		} else {
			c.claimMore(now)
		}
	}
	actions := c.actions
	c.actions = c.actions[:0]
	return actions
}

func (c *workerCore) drain(now time.Time) {
	if c.awaited() > 0 {
		return
	}
	if !c.isDrained {
		c.isDrained = true
		c.drainedAt = now
	}
	isDone := c.outbox.isEmpty() && !c.claims.isClaiming
	isLate := now.After(c.deadline) && now.Sub(c.drainedAt) > lastReports
	c.isOver = isDone || isLate || c.isClosed
}
