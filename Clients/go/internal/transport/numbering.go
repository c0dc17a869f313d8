package transport

import (
	"context"
	"net/http"
	"sync"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/wire"
)

const (
	sequencesPath = ExchangePath + "/sessions"
	// A client is busy after this many exchanges without a session, within a minute. One that posts once opens none.
	busyExchanges = 16
	maxSequences  = 8
	// trialTime is how long a new session is used unless it has an effect: half of what the cluster gives it.
	trialTime = 30 * time.Second
)

// sequence is a session that numbers exchanges, which costs the cluster less than a key for each.
// It carries one exchange at a time, so each number acknowledges all before it.
type sequence struct {
	Token  string `json:"session"`
	TTL    int64  `json:"ttl_ms"`
	number int64
	// usableUntil is well before it ends at the cluster, where a retry could no longer be recognised.
	usableUntil time.Time
}

// numbering has a client's sequences, and decides when to open another.
type numbering struct {
	mu           sync.Mutex
	idle         []*sequence
	open         int
	count        int
	countedSince time.Time
	refusedUntil time.Time
}

// take returns a sequence for the caller alone, or else whether the caller should open one. Either way it then calls release.
func (n *numbering) take(isUrgent bool, now time.Time) (s *sequence, shouldOpen bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for len(n.idle) > 0 {
		s = n.idle[len(n.idle)-1]
		n.idle = n.idle[:len(n.idle)-1]
		if now.Before(s.usableUntil) {
			return s, false
		}
		n.open--
	}
	if now.Sub(n.countedSince) > time.Minute {
		n.count = 0
		n.countedSince = now
	}
	n.count++
	if (n.count <= busyExchanges && !isUrgent) || now.Before(n.refusedUntil) || n.open >= maxSequences {
		return nil, false
	}
	n.open++
	return nil, true
}

// release takes nil for a sequence that has ended or was never opened.
func (n *numbering) release(s *sequence) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if s == nil {
		n.open--
	} else {
		n.idle = append(n.idle, s)
	}
}

func (n *numbering) refused(now time.Time) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.refusedUntil = now.Add(time.Minute)
}

// sequence returns nil if the exchange has to do without one.
func (c *Cluster) sequence(ctx context.Context, isUrgent bool) *sequence {
	now := time.Now()
	s, shouldOpen := c.numbering.take(isUrgent, now)
	if !shouldOpen {
		return s
	}
	s = &sequence{usableUntil: now.Add(trialTime)}
	r := &Request{Method: http.MethodPost, Path: sequencesPath, Answer: s, isOptional: true}
	if err := c.Send(ctx, r); err != nil {
		if !err.Has(wire.Unavailable, wire.Interrupted) {
			c.numbering.refused(now)
		}
		c.numbering.release(nil)
		return nil
	}
	return s
}

// closeSequences ends those that carry no exchange. If no node answers at once, they expire instead.
func (c *Cluster) closeSequences() {
	c.numbering.mu.Lock()
	idle := c.numbering.idle
	c.numbering.idle = nil
	c.numbering.mu.Unlock()
	for _, s := range idle {
		r := &Request{Method: http.MethodDelete, Path: sequencesPath + "/" + s.Token, isOptional: true, Limit: time.Second}
		if c.Send(c.Life, r).IsTransient() {
			return
		}
	}
}
