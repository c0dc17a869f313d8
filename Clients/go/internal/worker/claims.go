package worker

import (
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/pace"
	"jobboard.example/jobboard.git/Clients/go/internal/wire"
)

const (
	// MaxOverdue claims stay open beside the current one.
	MaxOverdue = 12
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
	// MayHaveStrays is set from an overdue claim or a lost answer until the next claim.
	mayHaveStrays bool
	// The answer times of the claims that have brought jobs, and of the others, which need no disk.
	pace, emptyPace pace.Pace
}

func (c *Core) claimMore(now time.Time) {
	s := &c.claims
	if c.settings.UntilIdle && len(c.held) > 0 && c.heldSlots() >= c.settings.Concurrency-c.stuck {
		// No claim could show that it is idle.
		c.beginStop(now, nil)
	}
	// Reports claim too, and the next decision is only a round trip away.
	if c.room() == 0 || s.isClaiming || (!c.outbox.isEmpty() && !c.lacksSession) {
		return
	}
	count, names := c.wanted(now)
	if count == 0 {
		return
	}
	r := &ClaimRequest{
		Count: count, Wait: c.waitBeforeBatches(pace.ClaimSlice, now), Names: names, Failures: s.failures,
		RecoversStrays: s.mayHaveStrays,
		MayBeOverdue:   s.overdue < MaxOverdue, Threshold: max(s.pace.Threshold(now), s.emptyPace.Threshold(now)),
	}
	if r.RecoversStrays {
		// So that another silent node is noticed sooner.
		r.Wait = 0
	} else if c.settings.UntilIdle {
		r.Wait = idleWait
	}
	if r.MayBeOverdue && s.withOvertime < maxWithOvertime {
		r.Overtime = claimOvertime
		s.withOvertime++
	}
	s.isClaiming = true
	s.isIdle = c.awaited() == 0 && c.outbox.isEmpty() && s.overdue == 0
	s.mayHaveStrays = false
	c.reserved += r.Count
	c.ask(Action{Kind: DoClaim, Claim: r})
}

// wanted returns the count and the names for a claim that is not a top-up.
func (c *Core) wanted(now time.Time) (count int, names []string) {
	count = max(min(c.room(), c.unrequested()), 0)
	if left := c.leftForBatches(); left > 0 {
		return min(count, left), c.claimNames(now)
	}
	return count, c.usable(c.settings.NamesBesideBatches(), now)
}

// ClaimOverdue says that the claim's node has fallen silent. The next claim begins beside it.
func (c *Core) ClaimOverdue(r *ClaimRequest, now time.Time) []Action {
	c.releaseSlots(r)
	r.isOverdue = true
	c.claims.overdue++
	c.claims.mayHaveStrays = true
	return c.advance(now)
}

func (c *Core) Claimed(r *ClaimRequest, answer ClaimAnswer, now time.Time) []Action {
	s := &c.claims
	if len(answer.Works) > 0 {
		s.pace.Sample(answer.Sent, now.Add(-min(r.Wait, now.Sub(answer.Sent))))
	} else {
		s.emptyPace.Sample(answer.Sent.Add(r.Wait), now)
	}
	c.take(answer.Works, r.Names != nil, len(answer.Works) >= r.Count, now)
	c.endClaim(r, answer.MayHaveStrays)
	if r.isOverdue {
		return c.advance(now)
	}
	if s.failures > 0 {
		c.log.Info("the cluster answers again")
	}
	s.failures = 0
	if c.settings.UntilIdle && s.isIdle && !s.mayHaveStrays && !c.isStopping {
		c.beginStop(now, nil)
	}
	return c.advance(now)
}

// ClaimFailed also takes whether the request may have claimed jobs, and whether the worker has ever reached its cluster.
func (c *Core) ClaimFailed(r *ClaimRequest, err *wire.Error, mayHaveStrays, hasStarted bool, now time.Time) []Action {
	c.endClaim(r, mayHaveStrays || r.RecoversStrays)
	switch {
	case c.dropFilterIfRefused(r.Names, err, now) || r.isOverdue || c.isStopping:
	case !mayPass(err, hasStarted):
		c.fail(err, now)
	default:
		c.claims.failures++
		// The end of a session has been logged.
		if !err.Has(wire.SessionExpired) {
			c.log.Warn("can't claim jobs; retrying", "error", err.Public())
		}
	}
	return c.advance(now)
}

func mayPass(err *wire.Error, hasStarted bool) bool {
	// A certificate may be renewed, and a proxy may answer anything for a while. At the start, both mean a wrong setting.
	if err.Reason == wire.BadCertificate || err.Has(wire.BadAnswer) {
		return hasStarted
	}
	return err.IsTransient() || err.Has(wire.SessionExpired, wire.QuotaExceeded, wire.ReadOnly)
}

func (c *Core) endClaim(r *ClaimRequest, mayHaveStrays bool) {
	s := &c.claims
	s.mayHaveStrays = s.mayHaveStrays || mayHaveStrays
	if r.Overtime > 0 {
		s.withOvertime--
	}
	if r.isOverdue {
		s.overdue--
	} else {
		c.releaseSlots(r)
	}
}

func (c *Core) releaseSlots(r *ClaimRequest) {
	c.claims.isClaiming = false
	c.reserved -= r.Count
}
