package transport

import (
	"cmp"
	"context"
	"math/rand/v2"
	"net/http"
	"strings"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/wire"
)

// WaitSlice is the longest wait at a node. A silent node is noticed only after that, and a proxy may not wait long.
const WaitSlice = 2 * time.Second

// Request is repeated until there is an answer, so it must be safe to repeat or have a key.
type Request struct {
	Method, Path string
	Body         []byte
	// makeBody gives each attempt's body, instead of Body.
	makeBody func(isRepeat bool) []byte
	Key      string
	// Answer is what a successful answer is decoded into, or a func([]byte) error that decodes it.
	Answer any
	// Wait is how long the request asks the node to wait.
	Wait time.Duration
	// Timeout and Limit replace the client's time for the call and for one attempt.
	Timeout, Limit time.Duration
	// isOptional requests get one attempt.
	isOptional, isSurvey bool
	// MayLackRoute is set if the nodes of an older cluster don't have the route.
	MayLackRoute bool
	// NeedsFormat7 is MayLackRoute for that format.
	NeedsFormat7 bool
	// IsRateLimited is set if `overloaded` is about its job and not the node, so that the caller should wait and repeat it.
	IsRateLimited bool
	// IsBrief asks for a list without the jobs' details and results.
	IsBrief bool
	// StepsCache is the id of a worker's cache. The jobs in the answer may then lack the steps that this seems to have.
	StepsCache string
	// stopsIfOverloaded is set if the caller knows better than to repeat it.
	stopsIfOverloaded bool
	// WasRepeated is set once an attempt may have had an effect without an answer.
	WasRepeated bool
	// hasLooseCopy is set if the answer is to an attempt that wasn't a repeat, and a copy was sent after it. The cluster
	// doesn't keep such an answer if it had no effect, so the request must then be sent once more.
	hasLooseCopy bool
	// keepsRefusals asks the cluster to use up the key even for a refusal. It is never set for a caller's key.
	keepsRefusals bool
	// isReplayed is set if the cluster has kept the answer under the key.
	isReplayed bool
	// IsClaim requests get no copies, which would claim other jobs. Instead, OnOverdue is called if it is set, after a silence
	// of at least Threshold. isOverdue is then set, and the attempt is the last.
	IsClaim, isOverdue bool
	OnOverdue          func()
	Threshold          time.Duration
	// omitsExpect is set for every other attempt, in case a proxy refuses that header by closing the connection.
	omitsExpect bool
	// Overtime is added to the time that an attempt has until its answer begins.
	Overtime time.Duration
	// OnAnswer, if set, is called when a claim's answer begins.
	OnAnswer func()
}

// Send tries the nodes in turn until one answers or the timeout has passed, which doesn't count waiting at a node.
func (c *Cluster) Send(ctx context.Context, r *Request) *wire.Error {
	if err := checkWrite(ctx); err != nil && r.Method != http.MethodGet {
		return err
	}
	ctx, leave, err := c.join(ctx)
	if err != nil {
		return err
	}
	defer leave()
	// A key makes the cluster repeat its first answer, but a denial or a proxy's refusal comes before it is looked up.
	isFinal := func(err *wire.Error) bool {
		return r.Key != "" && !err.IsTransient() && !err.IsDenied() && !err.IsOfProxy() && !err.Has(wire.Interrupted, wire.Closed)
	}
	if err = c.tryNodes(ctx, r); err != nil && r.hasLooseCopy && r.WasRepeated && isFinal(err) {
		err = c.tryNodes(ctx, r)
	}
	if err == nil {
		return nil
	}
	if r.Method == http.MethodGet {
		err.Outcome = wire.NotApplied
		return err
	}
	// A key shows that no copy has had an effect so far, but a refusal doesn't use it up.
	return err.After(r.WasRepeated && !(r.Key != "" && err.IsLasting()))
}

func (c *Cluster) tryNodes(ctx context.Context, r *Request) *wire.Error {
	timeout := cmp.Or(r.Timeout, c.Timeout)
	count := len(c.nodes.all)
	// A silent node must not use up the call.
	limit := cmp.Or(r.Limit, min(timeout/3, 3*time.Second))
	if deadline, ok := ctx.Deadline(); ok && count > 1 {
		limit = min(limit, max(time.Until(deadline)/3, silentInFlight))
	}
	end := time.Now().Add(timeout)
	errs := map[*node]*wire.Error{}
	c.survey(ctx, c.nodes.needsSurvey)
	to, isShortcut := c.nodes.first(r.Wait == 0, time.Now())
	for failures := 0; ctx.Err() == nil; {
		began := time.Now()
		token := c.credentials.token.get()
		a := c.race(ctx, to, r, token, max(min(limit, end.Sub(began)), 10*time.Millisecond))
		to = a.to
		isShortcut = isShortcut && !a.isCopy
		if a.expects && a.reply != nil && a.reply.status == http.StatusExpectationFailed {
			c.refusesExpect.Store(true)
			continue
		}
		r.omitsExpect = a.expects && a.err != nil && a.err.MayHaveActed() && !c.meetsExpect.Load()
		err := c.accept(ctx, a)
		if err == nil {
			c.findLeader(token)
			return nil
		}
		if r.isOverdue {
			r.WasRepeated = r.WasRepeated || err.MayHaveActed()
			return err
		}
		now := time.Now()
		progress := a.observe()
		if err.Has(wire.Unauthorized) && c.credentials.token.get() != token {
			// The token was replaced and revoked meanwhile, so the new one gets its turn.
			r.WasRepeated = r.WasRepeated || err.MayHaveActed()
			end = end.Add(progress.excused(now))
			continue
		}
		if err.Has(wire.BadAnswer) {
			// The next call begins at another address.
			c.nodes.failed(to, now)
		}
		if !err.IsTransient() && !(isShortcut && err.Has(wire.Unauthorized)) {
			return err
		}
		r.WasRepeated = r.WasRepeated || err.MayHaveActed()
		if ctx.Err() != nil {
			break
		}
		if r.isOptional || (err.Has(wire.Overloaded) && (r.IsRateLimited || (r.stopsIfOverloaded && !r.WasRepeated))) {
			return err
		}
		c.Log.Debug("a request has failed", "url", to.url, "error", err.Public())
		failed := to
		to = c.nodes.failed(failed, now)
		if isShortcut {
			isShortcut = false
			end = end.Add(progress.excused(now))
			continue
		}
		errs[failed] = err
		failures++
		if failures <= count {
			end = end.Add(progress.excused(now))
		}
		var pause time.Duration
		if failures >= count {
			pause = Backoff(failures - count)
			if now.Sub(began) >= r.Wait+limit {
				// Every node has had its turn, so the cluster may be slow rather than silent.
				limit *= 2
			}
		}
		if now.Add(pause).After(end) || (len(errs) == count && areAllUntrusted(errs)) {
			return c.givenUp(errs, timeout)
		}
		if pause > 0 && Sleep(ctx, pause) {
			c.survey(ctx, c.nodes.needsSurvey)
		}
	}
	return wire.Interruption(ctx)
}

// accept reads an attempt's answer, if it is from the client's own cluster.
func (c *Cluster) accept(ctx context.Context, a *attempt) *wire.Error {
	to := a.to
	r := a.request
	answer := a.reply
	err := a.err
	if err != nil {
		return err
	}
	defer answer.release()
	if isOurs, mayFollow := c.nodes.meet(to, answer); !isOurs {
		if mayFollow {
			c.survey(ctx, func() bool { isOurs, mayFollow := c.nodes.meet(to, answer); return !isOurs && mayFollow })
		}
		refusal := answer.read(to.url, nil)
		err = wire.NewError(wire.Unavailable, "it belongs to another cluster").After(refusal == nil || refusal.MayHaveActed())
		err.Reason = "other_cluster"
		return err
	}
	r.isReplayed = answer.isReplayed
	err = answer.read(to.url, r.Answer)
	if r.MayLackRoute && err.Has(wire.NotFound) && (answer.history == "" || r.Path == ExchangePath) {
		// An older gateway may stand beside the node that has got an earlier copy.
		err = wire.TooOld().After(r.WasRepeated)
		if strings.Count(to.url, "/") > 2 {
			err.Message = "is the path in " + to.url + " wrong? Otherwise, " + err.Message
		}
	}
	if r.NeedsFormat7 {
		err = err.NeedsFormat7()
	}
	return err.Explained()
}

func areAllUntrusted(errs map[*node]*wire.Error) bool {
	for _, err := range errs {
		if err.Reason != wire.BadCertificate {
			return false
		}
	}
	return true
}

func (c *Cluster) givenUp(errs map[*node]*wire.Error, timeout time.Duration) *wire.Error {
	var reasons []string
	var reason string
	for _, each := range c.nodes.all {
		if err := errs[each]; err != nil {
			if err.Code != wire.Unavailable || err.Reason == "archive" {
				// This node knows more than the silent ones.
				return err
			}
			reasons = append(reasons, each.url+": "+err.Message)
			if len(reasons) > 1 && err.Reason != reason {
				reason = ""
			} else {
				reason = err.Reason
			}
		}
	}
	text := strings.Join(reasons, "; ")
	err := wire.NewError(wire.Unavailable, "no node answered within %v (%s)", timeout.Round(10*time.Millisecond), text)
	err.Reason = reason
	if reason == wire.BadCertificate {
		err.Message = text
	}
	return err
}

// Backoff is the pause between attempts: at most a second.
func Backoff(failures int) time.Duration {
	longest := min(time.Second, 20*time.Millisecond<<min(failures, 10))
	return longest/2 + rand.N(longest/2)
}

// Sleep reports whether the time has passed before the context ended.
func Sleep(ctx context.Context, d time.Duration) bool {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
		return true
	case <-ctx.Done():
		return false
	}
}

// WaitWithin returns how long to wait at one node, so that another can be tried before the context's deadline.
func WaitWithin(ctx context.Context) time.Duration {
	if deadline, ok := ctx.Deadline(); ok {
		return min(max(time.Until(deadline)/3, 100*time.Millisecond), WaitSlice)
	}
	return WaitSlice
}
