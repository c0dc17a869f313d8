package jobboard

import "time"

const (
	// maxOverdue claims stay open beside the current one.
	maxOverdue = 12
	// On slow disks a claim needs far more than its slice, so some get more time. All would fill the places of the overdue.
	maxWithOvertime = 4
	claimOvertime   = 10 * time.Second
	// idleWait is how long a claim waits if the worker stops when it is idle.
	idleWait = 20 * time.Millisecond
)

// claimState is about the claims that don't travel with a report.
type claimState struct {
	// isClaiming is set while a claim is in flight that is not overdue.
	isClaiming bool
	// isIdle is set if that claim was sent without any job at hand, and none has come since. It sees all follow-ups.
	isIdle   bool
	failures int
	// overdue counts the claims whose node has fallen silent, and withOvertime those that have claimOvertime.
	overdue, withOvertime int
	// mayHaveStrays is set from an overdue claim or a lost answer until the next claim.
	mayHaveStrays bool
	// The answer times of the claims that have brought jobs, and of the others, which need no disk.
	pace, emptyPace pace
}

func (c *workerCore) claimMore(now time.Time) {
	s := &c.claims
	if c.settings.untilIdle && len(c.held) > 0 && c.heldSlots() >= c.settings.concurrency-c.stuck {
		// No claim could show that it is idle.
		c.beginStop(now, nil)
	}
	// Reports claim too, and the next decision is only a round trip away.
	if c.room() == 0 || s.isClaiming || (!c.outbox.isEmpty() && !c.lacksSession) {
		return
	}
	r := &claimRequest{
		count: c.room(), wait: claimSlice, names: c.claimNames(now), failures: s.failures, recoversStrays: s.mayHaveStrays,
		mayBeOverdue: s.overdue < maxOverdue, threshold: max(s.pace.threshold(now), s.emptyPace.threshold(now)),
	}
	if r.recoversStrays {
		// So that another silent node is noticed sooner.
		r.wait = 0
	} else if c.settings.untilIdle {
		r.wait = idleWait
	}
	if r.mayBeOverdue && s.withOvertime < maxWithOvertime {
		r.overtime = claimOvertime
		s.withOvertime++
	}
	s.isClaiming = true
	s.isIdle = c.awaited() == 0 && c.outbox.isEmpty() && s.overdue == 0
	s.mayHaveStrays = false
	c.reserved += r.count
	c.ask(action{kind: doClaim, claim: r})
}

// claimOverdue says that the claim's node has fallen silent. The next claim begins beside it.
func (c *workerCore) claimOverdue(r *claimRequest, now time.Time) []action {
	c.releaseSlots(r)
	r.isOverdue = true
	c.claims.overdue++
	c.claims.mayHaveStrays = true
	return c.advance(now)
}

func (c *workerCore) claimed(r *claimRequest, answer claimAnswer, now time.Time) []action {
	s := &c.claims
	if len(answer.works) > 0 {
		s.pace.sample(answer.sent, now.Add(-min(r.wait, now.Sub(answer.sent))))
	} else {
		s.emptyPace.sample(answer.sent.Add(r.wait), now)
	}
	c.take(answer.works, r.names != nil, now)
	c.endClaim(r, answer.mayHaveStrays)
	if r.isOverdue {
		return c.advance(now)
	}
	if s.failures > 0 {
		c.log.Info("the cluster answers again")
	}
	s.failures = 0
	if c.settings.untilIdle && s.isIdle && !s.mayHaveStrays && !c.isStopping {
		c.beginStop(now, nil)
	}
	return c.advance(now)
}

// claimFailed also takes whether the request may have claimed jobs, and whether the worker has ever reached its cluster.
func (c *workerCore) claimFailed(r *claimRequest, err *Error, mayHaveStrays, hasStarted bool, now time.Time) []action {
	c.endClaim(r, mayHaveStrays || r.recoversStrays)
	switch {
	case c.dropFilterIfRefused(r.names, err, now) || r.isOverdue || c.isStopping:
	case !mayPass(err, hasStarted):
		c.fail(err, now)
	default:
		c.claims.failures++
		// The end of a session has been logged.
		if !err.has(ErrSessionExpired) {
			c.log.Warn("can't claim jobs; retrying", "error", err)
		}
	}
	return c.advance(now)
}

func mayPass(err *Error, hasStarted bool) bool {
	// A certificate may be renewed, and a proxy may answer anything for a while. At the start, both mean a wrong setting.
	if err.Reason == badCertificate || err.has(ErrBadAnswer) {
		return hasStarted
	}
	return err.isTransient() || err.has(ErrSessionExpired, ErrQuotaExceeded, ErrReadOnly)
}

func (c *workerCore) endClaim(r *claimRequest, mayHaveStrays bool) {
	s := &c.claims
	s.mayHaveStrays = s.mayHaveStrays || mayHaveStrays
	if r.overtime > 0 {
		s.withOvertime--
	}
	if r.isOverdue {
		s.overdue--
	} else {
		c.releaseSlots(r)
	}
}

func (c *workerCore) releaseSlots(r *claimRequest) {
	c.claims.isClaiming = false
	c.reserved -= r.count
}
