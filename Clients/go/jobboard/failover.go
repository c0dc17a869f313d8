package jobboard

import (
	"cmp"
	"context"
	"math/rand/v2"
	"net/http"
	"strings"
	"time"
)

// The longest waits at a node, for a worker's claim and for anything else. A silent node is noticed only after that,
// and a proxy may not wait long.
const (
	claimSlice = 600 * time.Millisecond
	waitSlice  = 2 * time.Second
)

// request is repeated until there is an answer, so it must be safe to repeat or have a key.
type request struct {
	method, path string
	body         []byte
	// makeBody gives each attempt's body, instead of body.
	makeBody func(isRepeat bool) []byte
	key      string
	// answer is what a successful answer is decoded into.
	answer any
	// wait is how long the request asks the node to wait.
	wait time.Duration
	// timeout and limit replace the client's time for the call and for one attempt.
	timeout, limit time.Duration
	// isOptional requests get one attempt.
	isOptional, isSurvey bool
	// needsFormat4 is set if older nodes lack the route.
	needsFormat4 bool
	// stopsIfOverloaded is set if the caller knows better than to repeat it.
	stopsIfOverloaded bool
	// wasRepeated is set once an attempt may have had an effect without an answer.
	wasRepeated bool
	// hasLooseCopy is set if the answer is to an attempt that wasn't a repeat, and a copy was sent after it. The cluster
	// doesn't keep such an answer if it had no effect, so the request must then be sent once more.
	hasLooseCopy bool
	// keepsRefusals asks the cluster to use up the key even for a refusal. It is never set for a caller's key.
	keepsRefusals bool
	// isReplayed is set if the cluster has kept the answer under the key.
	isReplayed bool
	// isClaim requests get no copies, which would claim other jobs. Instead, onOverdue is called if it is set, after a silence
	// of at least threshold. isOverdue is then set, and the attempt is the last.
	isClaim, isOverdue bool
	onOverdue          func()
	threshold          time.Duration
	// omitsExpect is set for every other attempt, in case a proxy refuses that header by closing the connection.
	omitsExpect bool
	// overtime is added to the time that an attempt has until its answer begins.
	overtime time.Duration
	// onAnswer, if set, is called when a claim's answer begins.
	onAnswer func()
}

// send tries the nodes in turn until one answers or the timeout has passed, which doesn't count waiting at a node.
func (c *cluster) send(ctx context.Context, r *request) *Error {
	ctx, leave, err := c.join(ctx)
	if err != nil {
		return err
	}
	defer leave()
	// A key makes the cluster repeat its first answer, but a denial or a proxy's refusal comes before it is looked up.
	isFinal := func(err *Error) bool {
		return r.key != "" && !err.isTransient() && !err.isDenied() && !err.isOfProxy() && !err.has(ErrInterrupted, ErrClosed)
	}
	if err = c.tryNodes(ctx, r); err != nil && r.hasLooseCopy && r.wasRepeated && isFinal(err) {
		err = c.tryNodes(ctx, r)
	}
	if err == nil {
		return nil
	}
	if r.method == http.MethodGet {
		err.Outcome = NotApplied
		return err
	}
	// A key shows that no copy has had an effect so far, but a refusal doesn't use it up.
	return err.after(r.wasRepeated && !(r.key != "" && err.isLasting()))
}

func (c *cluster) tryNodes(ctx context.Context, r *request) *Error {
	timeout := cmp.Or(r.timeout, c.timeout)
	count := len(c.nodes.all)
	// A silent node must not use up the call.
	limit := cmp.Or(r.limit, min(timeout/3, 3*time.Second))
	if deadline, ok := ctx.Deadline(); ok && count > 1 {
		limit = min(limit, max(time.Until(deadline)/3, silentInFlight))
	}
	end := time.Now().Add(timeout)
	errs := map[*node]*Error{}
	c.survey(ctx, c.nodes.needsSurvey)
	to, isShortcut := c.nodes.first(r.wait == 0, time.Now())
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
		r.omitsExpect = a.expects && a.err != nil && a.err.mayHaveActed() && !c.meetsExpect.Load()
		err := c.accept(ctx, a)
		if err == nil {
			c.findLeader(token)
			return nil
		}
		if r.isOverdue {
			r.wasRepeated = r.wasRepeated || err.mayHaveActed()
			return err
		}
		now := time.Now()
		progress := a.observe()
		if err.has(ErrUnauthorized) && c.credentials.token.get() != token {
			// The token was replaced and revoked meanwhile, so the new one gets its turn.
			r.wasRepeated = r.wasRepeated || err.mayHaveActed()
			end = end.Add(progress.excused(now))
			continue
		}
		if err.has(ErrBadAnswer) {
			// The next call begins at another address.
			c.nodes.failed(to, now)
		}
		if !err.isTransient() && !(isShortcut && err.has(ErrUnauthorized)) {
			return err
		}
		r.wasRepeated = r.wasRepeated || err.mayHaveActed()
		if ctx.Err() != nil {
			break
		}
		if r.isOptional || (r.stopsIfOverloaded && err.has(ErrOverloaded) && !r.wasRepeated) {
			return err
		}
		c.log.Debug("a request has failed", "url", to.url, "error", err)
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
			pause = backoff(failures - count)
			if now.Sub(began) >= r.wait+limit {
				// Every node has had its turn, so the cluster may be slow rather than silent.
				limit *= 2
			}
		}
		if now.Add(pause).After(end) || (len(errs) == count && areAllUntrusted(errs)) {
			return c.givenUp(errs, timeout)
		}
		if pause > 0 && sleep(ctx, pause) {
			c.survey(ctx, c.nodes.needsSurvey)
		}
	}
	return interrupted(ctx)
}

// accept reads an attempt's answer, if it is from the client's own cluster.
func (c *cluster) accept(ctx context.Context, a *attempt) *Error {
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
		err = newError(ErrUnavailable, "it belongs to another cluster").after(refusal == nil || refusal.mayHaveActed())
		err.Reason = "other_cluster"
		return err
	}
	r.isReplayed = answer.isReplayed
	err = answer.read(to.url, r.answer)
	const upgrade = "the Go library needs format 4: upgrade all nodes, then run 'jobboard upgrade finalize'"
	switch {
	case r.needsFormat4 && err.has(ErrUnsupported):
		// No copy can have had an effect.
		r.wasRepeated = false
		return newError(ErrUnsupported, upgrade)
	case r.needsFormat4 && err.has(ErrNotFound) && (answer.history == "" || r.path == exchangePath):
		hint := ""
		if strings.Count(to.url, "/") > 2 {
			hint = "is the path in " + to.url + " wrong? Otherwise, "
		}
		// An older gateway may stand beside the node that has got an earlier copy.
		return newError(ErrUnsupported, "%s%s", hint, upgrade).after(r.wasRepeated)
	}
	return err
}

func areAllUntrusted(errs map[*node]*Error) bool {
	for _, err := range errs {
		if err.Reason != badCertificate {
			return false
		}
	}
	return true
}

func (c *cluster) givenUp(errs map[*node]*Error, timeout time.Duration) *Error {
	var reasons []string
	var reason string
	for _, each := range c.nodes.all {
		if err := errs[each]; err != nil {
			if err.Code != ErrUnavailable || err.Reason == "archive" {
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
	err := newError(ErrUnavailable, "no node answered within %v (%s)", timeout.Round(10*time.Millisecond), text)
	err.Reason = reason
	if reason == badCertificate {
		err.Message = text
	}
	return err
}

// backoff is the pause between attempts: at most a second.
func backoff(failures int) time.Duration {
	longest := min(time.Second, 20*time.Millisecond<<min(failures, 10))
	return longest/2 + rand.N(longest/2)
}

// sleep reports whether the time has passed before the context ended.
func sleep(ctx context.Context, d time.Duration) bool {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
		return true
	case <-ctx.Done():
		return false
	}
}

// waitWithin returns how long to wait at one node, so that another can be tried before the context's deadline.
func waitWithin(ctx context.Context) time.Duration {
	if deadline, ok := ctx.Deadline(); ok {
		return min(max(time.Until(deadline)/3, 100*time.Millisecond), waitSlice)
	}
	return waitSlice
}
