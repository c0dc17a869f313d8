// Package pace has the times that the transport and the worker's core agree on, and learns how long an answer may take.
package pace

import (
	"slices"
	"time"
)

const (
	// ClaimSlice is the longest that a worker's claim waits at a node. A silent node is noticed only after that.
	ClaimSlice = 600 * time.Millisecond
	// ShortestGathering is how long an operation waits for company while an exchange is in flight.
	ShortestGathering = 10 * time.Millisecond
	// ShortestSilence is how long a quick cluster may owe an answer before a copy of the request is sent.
	ShortestSilence = 300 * time.Millisecond
	// paceMemory is how long answer times say anything about the next one.
	paceMemory = time.Minute
)

// Pace follows the recent answer times, so that a cluster that is merely slow gets no copies. It does no I/O.
type Pace struct {
	// recent is judged by its median, which one election doesn't move.
	recent    [5]time.Duration
	sampledAt time.Time
}

// Sample takes one answer for each round trip, since requests that were held up together show only one delay.
func (p *Pace) Sample(owedSince, now time.Time) {
	if owedSince.Before(p.sampledAt) {
		return
	}
	if owedSince.Sub(p.sampledAt) > paceMemory {
		clear(p.recent[:])
	}
	copy(p.recent[1:], p.recent[:])
	p.recent[0] = now.Sub(owedSince)
	p.sampledAt = now
}

// Threshold returns the silence after which a node is suspect.
func (p *Pace) Threshold(now time.Time) time.Duration {
	if now.Sub(p.sampledAt) > paceMemory {
		return ShortestSilence
	}
	sorted := p.recent
	slices.Sort(sorted[:])
	return max(2*sorted[len(sorted)/2], ShortestSilence)
}
