package jobboard

import (
	"slices"
	"time"
)

const (
	// gathering is how long a report waits for running handlers, so that short ones share a request.
	gathering = time.Millisecond
	// reportPause follows an error, since some come at once and not after the timeout.
	reportPause = time.Second
	maxReports  = 2
)

// outbox has the endings on their way to the cluster.
type outbox struct {
	waiting []*ending
	// reports counts the requests in flight.
	reports int
	// It has had endings since gatheredSince, and rests until pausedUntil after an error.
	gatheredSince, pausedUntil time.Time
	// While isGathering is set, the event `gathered` will come at gatheredAt.
	isGathering bool
	gatheredAt  time.Time
}

// isEmpty ignores the held outcomes, for which nothing waits.
func (o *outbox) isEmpty() bool { return len(o.waiting) == 0 && o.reports == 0 }

// queueEnding puts an ending into the outbox. There is none if the claim is lost.
func (c *workerCore) queueEnding(w *work, e *ending, now time.Time) {
	if e == nil {
		c.ask(action{kind: doSettle, work: w, wasRefused: true})
		return
	}
	if len(c.outbox.waiting) == 0 {
		c.outbox.gatheredSince = now
	}
	e.work = w
	c.outbox.waiting = append(c.outbox.waiting, e)
	c.claims.isIdle = false
}

func (c *workerCore) gathered(now time.Time) []action {
	c.outbox.isGathering = false
	return c.advance(now)
}

func (c *workerCore) reportMore(now time.Time) {
	o := &c.outbox
	for len(o.waiting) > 0 && o.reports < maxReports {
		due := c.reportDue()
		if !now.Before(due) {
			c.report(now)
			continue
		}
		if !o.isGathering || !due.Equal(o.gatheredAt) {
			o.isGathering = true
			o.gatheredAt = due
			c.ask(action{kind: doGather, delay: due.Sub(now)})
		}
		return
	}
}

// reportDue returns when to send the outbox. Waiting is of no use once it has half of the jobs.
func (c *workerCore) reportDue() time.Time {
	o := &c.outbox
	due := o.gatheredSince
	if o.reports > 0 && 2*len(o.waiting) < c.settings.concurrency {
		due = due.Add(shortestGathering)
	} else if len(o.waiting) < c.awaited() {
		due = due.Add(gathering)
	}
	if due.Before(o.pausedUntil) {
		return o.pausedUntil
	}
	return due
}

func (c *workerCore) report(now time.Time) {
	o := &c.outbox
	taken := fitting(o.waiting, func(e *ending) int { return len(e.body) })
	r := &reportRequest{endings: slices.Clone(o.waiting[:taken])}
	o.waiting = slices.Delete(o.waiting, 0, taken)
	o.reports++
	// An ending that has a sequel frees no slot yet.
	if !c.lacksSession && slices.ContainsFunc(r.endings, func(e *ending) bool { return e.then == nil }) {
		r.count = c.room()
		r.names = c.claimNames(now)
	}
	c.reserved += r.count
	c.ask(action{kind: doReport, report: r})
}

func (c *workerCore) reported(r *reportRequest, answer reportAnswer, now time.Time) []action {
	o := &c.outbox
	o.reports--
	c.reserved -= r.count
	var problem *Error
	for i, e := range r.endings {
		err := answer.errs[i]
		next := e.next(err, c.log)
		if next == nil || next.action == "abandon" || next.action == "trash" {
			delete(c.held, e.work)
		}
		switch {
		case next == nil:
			c.ask(action{kind: doSettle, work: e.work, wasRefused: err != nil})
		case next != e && next.holds > 0:
			next.work = e.work
			c.hold(next, now)
		default:
			next.work = e.work
			o.waiting = append(o.waiting, next)
		}
		if next == e {
			problem = err
		}
		if err.has(ErrUnauthorized) {
			c.fail(err, now)
		}
	}
	if problem != nil {
		c.log.Warn("can't report jobs yet", "error", problem)
		o.pausedUntil = now.Add(reportPause)
	}
	c.dropFilterIfRefused(r.names, answer.claimErr, now)
	c.take(answer.works, r.names != nil, now)
	return c.advance(now)
}
