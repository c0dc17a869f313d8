// Package worker makes a worker's decisions about claims and their endings. It has no goroutine, lock, clock or I/O: the
// loop in the package jobboard gives it events, and performs its actions.
package worker

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/wire"
)

const (
	TickInterval = 250 * time.Millisecond
	// CleanUp is how long a handler has to return once its context has ended. Its job is then reported without it.
	CleanUp = 5 * time.Second
	// WindUpTime is how long the cluster waits for a cancelled run, before it lets the job's OnTrash job or next run start.
	WindUpTime = time.Minute
	// LastReports is the time that finished work gets even after the grace period, since it would run again.
	LastReports = 5 * time.Second
)

// The causes with which a handler is told to return. The package jobboard exports and explains them.
var (
	ErrClaimLost     = errors.New("jobboard: the job's claim has ended")
	ErrTimeLimit     = fmt.Errorf("jobboard: the handler has exceeded its time limit: %w", context.DeadlineExceeded)
	ErrWorkerStopped = errors.New("jobboard: the worker has stopped")
)

// ErrOverdue ends a run whose step has ignored its time limit.
var ErrOverdue = errors.New("jobboard: a step has not returned after its time limit")

// Core makes a worker's decisions: what to claim, start, abandon and report, and when it is done.
//
// Each event takes the time and returns actions, which are valid until the next event. It reads no clock, and neither waits
// nor locks. The events of requests are in claims.go and reports.go.
//
// A job has a slot from the request that may claim it until its ending is sent and its handler has returned. One that
// is gathered for a batch has none, and the whole batch then has one.
type Core struct {
	settings Settings
	log      *slog.Logger
	actions  []Action

	// Running includes the stuck runs, which stuck counts.
	Running map[jobKey]*Work
	stuck   int
	// left counts the runs that are stuck in an overdue step, and have no slot.
	left int
	// reserved counts the slots of the requests in flight.
	reserved     int
	lacksSession bool
	claims       claimState
	filter       nameFilter
	outbox       outbox
	batches      batchState
	// held has the refused outcomes that only this worker has.
	held map[*Work]heldOutcome

	// Running handlers are told to return at the deadline. From drainedAt, none is awaited any more.
	isStopping, isDrained bool
	deadline, drainedAt   time.Time
	// isClosed is set once no request can be sent.
	isClosed bool
	// IsOver is set once the worker is done, and Err says why if it was not asked to stop.
	IsOver bool
	Err    error
}

func NewCore(settings Settings, log *slog.Logger) *Core {
	if settings.NamesBesideBatches == nil {
		settings.NamesBesideBatches = func() []string { return nil }
	}
	return &Core{
		settings: settings, log: log, Running: map[jobKey]*Work{}, held: map[*Work]heldOutcome{},
		batches: batchState{members: map[jobKey]bool{}},
	}
}

// Tick is due at the start, and then at each TickInterval.
func (c *Core) Tick(now time.Time) []Action {
	isGraceOver := c.isStopping && !now.Before(c.deadline)
	for _, w := range c.Running {
		limit := CleanUp
		if (w.HoldsUpCompensation || w.MayHaveHookAbove) && !isGraceOver {
			limit = WindUpTime
		}
		switch {
		case w.Cause == nil && isGraceOver:
			c.tell(w, ErrWorkerStopped, w.stopped(), now)
		case w.Cause != nil && !w.isStuck && now.Sub(w.toldAt) >= limit:
			c.noteStuck(w)
			c.ask(Action{Kind: DoForget, Work: w, Cause: w.Cause})
			c.queueEnding(w, w.verdict, now)
		}
	}
	c.retryHeld(now)
	c.returnGathered(now)
	return c.advance(now)
}

// noteStuck lets go of a run whose overdue step is on record, since its job must go on even if there is no other worker.
func (c *Core) noteStuck(w *Work) {
	w.isStuck = true
	w.isLeft = w.Cause == ErrOverdue && c.left < c.settings.Concurrency
	if w.isLeft {
		c.left++
		delete(c.Running, w.link())
	} else {
		c.stuck++
	}
}

// Stop gives running handlers until the deadline.
func (c *Core) Stop(deadline, now time.Time) []Action {
	c.beginStop(deadline, nil)
	return c.advance(now)
}

// Closed says that the client can send no more requests.
func (c *Core) Closed(err error, now time.Time) []Action {
	c.isClosed = true
	c.beginStop(now, err)
	return c.advance(now)
}

// SessionIs says whether a report could claim jobs. It takes effect with the next event.
func (c *Core) SessionIs(isLive bool) { c.lacksSession = !isLive }

// Finished takes all runs that have ended by now, so that they share a report.
func (c *Core) Finished(runs []FinishedRun, now time.Time) []Action {
	for _, each := range runs {
		if each.Work.isLeft {
			c.left--
			continue
		}
		delete(c.Running, each.Work.link())
		for _, member := range each.Work.Members {
			delete(c.batches.members, member.link())
		}
		if each.Work.isStuck {
			c.stuck--
		} else {
			c.queueEnding(each.Work, each.Ending, now)
		}
	}
	return c.advance(now)
}

// Lost says that a running job's claim has ended.
func (c *Core) Lost(w *Work, now time.Time) []Action {
	c.tell(w, ErrClaimLost, nil, now)
	return c.advance(now)
}

// TimedOut says that a handler has exceeded its time limit.
func (c *Core) TimedOut(w *Work, verdict *Ending, now time.Time) []Action {
	c.tell(w, ErrTimeLimit, verdict, now)
	return c.advance(now)
}

// Overdue says that a step has ignored its time limit.
func (c *Core) Overdue(w *Work, verdict *Ending, now time.Time) []Action {
	c.tell(w, ErrOverdue, verdict, now)
	return c.advance(now)
}

func (w *Work) link() jobKey { return jobKey{w.Job.UUID, w.Job.Board} }

func (c *Core) ask(a Action) { c.actions = append(c.actions, a) }

// tell asks a handler to return. Only the first cause counts.
func (c *Core) tell(w *Work, cause error, verdict *Ending, now time.Time) {
	if w.Cause != nil || c.Running[w.link()] != w {
		return
	}
	w.Cause = cause
	w.toldAt = now
	w.verdict = verdict
	c.ask(Action{Kind: DoEnd, Work: w, Cause: cause})
}

// beginStop can only shorten a stop that has begun.
func (c *Core) beginStop(deadline time.Time, err error) {
	if c.isStopping {
		if deadline.Before(c.deadline) {
			c.deadline = deadline
		}
		return
	}
	c.isStopping = true
	c.deadline = deadline
	c.Err = err
	if len(c.Running) > 0 {
		c.log.Info("stopping; waiting for running jobs", "count", len(c.Running))
	}
	c.ask(Action{Kind: DoStopClaims})
}

// fail stops with an error, unless it is stopping anyway.
func (c *Core) fail(err *wire.Error, now time.Time) {
	c.beginStop(now.Add(c.settings.Grace), err.Public())
}

// awaited counts the handlers that may still give an ending.
func (c *Core) awaited() int { return len(c.Running) - c.stuck }

func (c *Core) room() int {
	if c.isStopping {
		return 0
	}
	return max(c.settings.Concurrency-len(c.Running)-len(c.outbox.waiting)-c.heldSlots()-c.reserved, 0)
}

// take starts or gathers the jobs of an answer. wasFiltered says whether the claim had names.
func (c *Core) take(works []*Work, wasFiltered, wantsTopUp bool, now time.Time) {
	for _, w := range works {
		w.claimedAt = now
		w.wasFiltered = wasFiltered
		if w.IsFromOldCluster {
			c.fail(wire.TooOld(), now)
		}
		c.place(w, wantsTopUp, now)
	}
}

func (c *Core) place(w *Work, wantsTopUp bool, now time.Time) {
	switch kept := w.Kept; {
	case c.isStopping || len(c.Running) >= c.settings.Concurrency:
		// An overdue claim has given its slots to the next one.
		c.queueEnding(w, Abandon(w.Job, BoardsDelay, true), now)
	case c.Running[w.link()] != nil || c.batches.members[w.link()]:
		// The run that has lost the earlier claim is still cleaning up.
		c.queueEnding(w, Abandon(w.Job, time.Second, true), now)
	case w.LacksSteps:
		c.occupy(w, DoRead)
	case kept != nil:
		c.queueEnding(w, kept, now)
	case !w.HasTask:
		c.queueEnding(w, c.leaveUnknown(w.Job, w.wasFiltered, now), now)
	case w.Batch != nil:
		c.gather(w, wantsTopUp)
	default:
		c.occupy(w, DoStart)
	}
}

// StepsRead says that a job has the steps that it lacked.
func (c *Core) StepsRead(w *Work, now time.Time) []Action {
	if w.Cause != nil {
		return c.Finished([]FinishedRun{{w, w.verdict}}, now)
	}
	w.LacksSteps = false
	delete(c.Running, w.link())
	c.place(w, false, now)
	return c.advance(now)
}

// occupy gives the work a slot.
func (c *Core) occupy(w *Work, kind actionKind) {
	c.Running[w.link()] = w
	c.claims.isIdle = false
	c.ask(Action{Kind: kind, Work: w})
}

// advance does whatever has become possible.
func (c *Core) advance(now time.Time) []Action {
	if !c.IsOver {
		if c.isStopping {
			c.retryHeld(now)
			c.returnGathered(now)
		}
		c.advanceBatches(now)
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

func (c *Core) drain(now time.Time) {
	if c.awaited() > 0 {
		return
	}
	if !c.isDrained {
		c.isDrained = true
		c.drainedAt = now
	}
	isDone := c.outbox.isEmpty() && !c.claims.isClaiming
	isLate := now.After(c.deadline) && now.Sub(c.drainedAt) > LastReports
	c.IsOver = isDone || isLate || c.isClosed
}
