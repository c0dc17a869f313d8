package worker

import (
	"slices"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/pace"
	"jobboard.example/jobboard.git/Clients/go/internal/wire"
)

const (
	// gathering is how long a report waits for running handlers, so that short ones share a request.
	gathering = time.Millisecond
	// reportPause follows an error, since some come at once and not after the timeout.
	reportPause = time.Second
	MaxReports  = 2
)

// outbox has the endings on their way to the cluster.
type outbox struct {
	waiting []*Ending
	// These count the requests in flight.
	reports, topUps int
	// It has had endings since gatheredSince, and rests until pausedUntil after an error.
	gatheredSince, pausedUntil time.Time
	// While isGathering is set, the event Gathered will come at gatheredAt.
	isGathering bool
	gatheredAt  time.Time
}

// isEmpty ignores the held outcomes, for which nothing waits.
func (o *outbox) isEmpty() bool { return len(o.waiting) == 0 && o.reports == 0 && o.topUps == 0 }

// queueEnding puts an ending into the outbox. There is none if the claim is lost.
func (c *Core) queueEnding(w *Work, e *Ending, now time.Time) {
	if w.Members != nil {
		c.endBatch(w, e, now)
		return
	}
	if e == nil {
		c.ask(Action{Kind: DoSettle, Work: w, WasRefused: true})
		return
	}
	if len(c.outbox.waiting) == 0 {
		c.outbox.gatheredSince = now
	}
	e.Work = w
	c.outbox.waiting = append(c.outbox.waiting, e)
	c.claims.isIdle = false
}

func (c *Core) Gathered(now time.Time) []Action {
	c.outbox.isGathering = false
	return c.advance(now)
}

func (c *Core) reportMore(now time.Time) {
	o := &c.outbox
	for len(o.waiting) > 0 && o.reports < MaxReports {
		due := c.reportDue()
		if !now.Before(due) {
			c.report(now)
			continue
		}
		if !o.isGathering || !due.Equal(o.gatheredAt) {
			o.isGathering = true
			o.gatheredAt = due
			c.ask(Action{Kind: DoGather, Delay: due.Sub(now)})
		}
		return
	}
}

// reportDue returns when to send the outbox. Waiting is of no use once it has half of the jobs.
func (c *Core) reportDue() time.Time {
	o := &c.outbox
	due := o.gatheredSince
	if o.reports > 0 && 2*len(o.waiting) < c.settings.Concurrency {
		due = due.Add(pace.ShortestGathering)
	} else if len(o.waiting) < c.awaited() {
		due = due.Add(gathering)
	}
	if due.Before(o.pausedUntil) {
		return o.pausedUntil
	}
	return due
}

func (c *Core) report(now time.Time) {
	o := &c.outbox
	taken := wire.Fitting(o.waiting, func(e *Ending) int { return len(e.Body) })
	r := &ReportRequest{Endings: slices.Clone(o.waiting[:taken])}
	o.waiting = slices.Delete(o.waiting, 0, taken)
	o.reports++
	c.advanceBatches(now)
	// An ending that has a sequel frees no slot yet. A claim beside a top-up would take the jobs that it is for.
	if !c.lacksSession && o.topUps == 0 && slices.ContainsFunc(r.Endings, func(e *Ending) bool { return e.Then == nil }) {
		r.Count, r.Names = c.wanted(now)
	}
	c.reserved += r.Count
	c.ask(Action{Kind: DoReport, Report: r})
}

func (c *Core) Reported(r *ReportRequest, answer ReportAnswer, now time.Time) []Action {
	if r.topsUp != nil {
		return c.toppedUp(r, answer.Works, now)
	}
	o := &c.outbox
	o.reports--
	c.reserved -= r.Count
	var problem *wire.Error
	for i, e := range r.Endings {
		err := answer.Errs[i]
		next := e.Next(err, c.log)
		if next == nil || next.Action == "abandon" || next.Action == "trash" {
			delete(c.held, e.Work)
		}
		switch {
		case next == nil:
			isFinished := e.Action == "consume" || e.Action == "trash"
			c.ask(Action{Kind: DoSettle, Work: e.Work, WasRefused: err != nil, IsFinished: isFinished})
		case next != e && next.holds > 0:
			next.Work = e.Work
			c.hold(next, now)
		default:
			next.Work = e.Work
			o.waiting = append(o.waiting, next)
		}
		if next == e {
			problem = err
		}
		if err.Has(wire.Unauthorized) {
			c.fail(err, now)
		}
	}
	if problem != nil {
		c.log.Warn("can't report jobs yet", "error", problem.Public())
		o.pausedUntil = now.Add(reportPause)
	}
	c.dropFilterIfRefused(r.Names, answer.ClaimErr, now)
	c.take(answer.Works, r.Names != nil, len(answer.Works) >= r.Count, now)
	return c.advance(now)
}
