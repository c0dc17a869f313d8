package transport

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"sync"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/pace"
	"jobboard.example/jobboard.git/Clients/go/internal/wire"
)

// promptAttempts follow each other at a steady pace. After that, each pause is twice the one before.
const promptAttempts = 4

var errOvertaken = errors.New("another attempt has ended the race")

// sharedPace is a pace for concurrent requests.
type sharedPace struct {
	mu   sync.Mutex
	pace pace.Pace
}

func (s *sharedPace) sample(owedSince, now time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.pace.Sample(owedSince, now)
}

func (s *sharedPace) threshold(now time.Time) time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.pace.Threshold(now)
}

// race is an attempt, and the copies that are sent while it is silent. It stays open, since the cluster may only be slow.
type race struct {
	ctx       context.Context
	first     *attempt
	token     string
	threshold time.Duration
	running   sync.WaitGroup

	mu     sync.Mutex
	timer  *time.Timer
	copies []*attempt
	// open has the copies that have not ended.
	open   []*attempt
	winner *attempt
	isOver bool
}

// race returns the attempt with the first usable answer, or else the first one. Until there is a copy, it needs no goroutine.
func (c *Cluster) race(ctx context.Context, to *node, r *Request, token string, limit time.Duration) *attempt {
	pace := &c.readPace
	first := c.newAttempt(ctx, to, r, limit, false)
	if r.Method == http.MethodPost {
		// Only these wait for a disk.
		pace = &c.writePace
	}
	x := &race{ctx: ctx, first: first, token: token, threshold: max(pace.threshold(time.Now()), r.Threshold)}
	x.mu.Lock()
	x.timer = time.AfterFunc(r.Wait+x.threshold, x.check)
	x.mu.Unlock()
	first.perform(token)
	x.finish(first)
	x.running.Wait()

	chosen := first
	if x.winner != nil {
		chosen = x.winner
		if p := chosen.observe(); p.size > largeBody {
			c.uploadRate.Store(int64(float64(p.size) / max(time.Since(p.began).Seconds(), 0.001)))
		} else if r.Wait == 0 && !r.IsClaim {
			pace.sample(p.began, p.firstByte)
		}
	}
	if p := first.observe(); x.winner == nil && p.size > largeBody && !p.isFlowing() && ctx.Err() == nil {
		// It may have timed out before a copy was due, and the idle connections may lead to the same node.
		c.transport.CloseIdleConnections()
	}
	if chosen != first {
		c.nodes.overtaken(to, chosen.to, time.Now())
	}
	isUnmarked := chosen == first && !r.WasRepeated
	r.hasLooseCopy = false
	for _, each := range append(x.copies, first) {
		r.WasRepeated = r.WasRepeated || each.wasResent
		if each == chosen {
			continue
		}
		if refusal := each.refusal(); refusal == nil || refusal.MayHaveActed() {
			r.WasRepeated = true
			r.hasLooseCopy = isUnmarked
		}
	}
	return chosen
}

// check sends a copy if every open attempt is suspect.
func (x *race) check() {
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.isOver {
		return
	}
	c := x.first.cluster
	r := x.first.request
	now := time.Now()
	p := x.first.observe()
	due := p.suspectFrom(x.threshold, c.uploadRate.Load())
	for _, each := range x.open {
		if other := each.observe(); other.isFlowing() && other.nextCopyFrom(&p, x.threshold).After(due) {
			due = other.nextCopyFrom(&p, x.threshold)
		}
	}
	if due.After(now) {
		x.timer.Reset(due.Sub(now))
		return
	}
	if !now.Before(p.deadline()) {
		return
	}
	// The earlier attempts were noted when their copies were due.
	if len(x.open) == 0 {
		x.first.noteSilence()
	} else {
		x.open[len(x.open)-1].noteSilence()
	}
	// Behind one address, the idle connections may lead to the same node.
	c.transport.CloseIdleConnections()
	if len(x.copies) == 0 {
		c.nodes.unanswered(x.first.to, p.began, now)
	}
	if r.IsClaim {
		if r.OnOverdue != nil {
			r.isOverdue = true
			c.nodes.failed(x.first.to, now)
			r.OnOverdue()
		}
		return
	}
	tried := []*node{x.first.to}
	for _, each := range x.copies {
		tried = append(tried, each.to)
	}
	a := c.newAttempt(x.ctx, c.nodes.forCopy(tried, now), r, p.limit, true)
	x.copies = append(x.copies, a)
	x.open = append(x.open, a)
	x.running.Add(1)
	go func() {
		defer x.running.Done()
		a.perform(x.token)
		x.finish(a)
	}()
	x.timer.Reset(pauseAfter(len(x.copies)+1, x.threshold))
}

// pauseAfter returns the time between that many attempts and the next.
func pauseAfter(attempts int, threshold time.Duration) time.Duration {
	return threshold * 3 / 4 << min(max(attempts-promptAttempts, 0), 10)
}

// finish takes an attempt that has ended. If the first has failed, only copies whose bytes flow are awaited.
func (x *race) finish(a *attempt) {
	isUsable := a.isUsable()
	x.mu.Lock()
	defer x.mu.Unlock()
	x.open = slices.DeleteFunc(x.open, func(each *attempt) bool { return each == a })
	if isUsable && x.winner == nil {
		x.winner = a
	}
	if x.winner == nil && a != x.first {
		return
	}
	x.isOver = true
	x.timer.Stop()
	x.first.cancel(errOvertaken)
	for _, each := range x.open {
		if p := each.observe(); x.winner != nil || !p.isFlowing() {
			each.cancel(errOvertaken)
		}
	}
}

// isUsable reports whether the answer is the cluster's, so that no other node would give a better one.
func (a *attempt) isUsable() bool {
	if err := a.refusal(); err.IsTransient() || err.IsDenied() || err.Has(wire.BadAnswer, wire.TooLarge) || a.reply == nil {
		return false
	}
	if !a.isCopy && a.reply.status/100 == 2 {
		// The request has named its cluster, and the caller checks the answer anyway.
		return true
	}
	isOurs, _ := a.cluster.nodes.meet(a.to, a.reply)
	return isOurs
}
