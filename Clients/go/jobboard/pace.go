package jobboard

import (
	"slices"
	"time"
)

const (
	// shortestSilence is how long a quick cluster may owe an answer before a copy of the request is sent.
	shortestSilence = 300 * time.Millisecond
	// paceMemory is how long answer times say anything about the next one.
	paceMemory = time.Minute
)

// pace follows the recent answer times, so that a cluster that is merely slow gets no copies. It does no I/O.
type pace struct {
	// recent is judged by its median, which one election doesn't move.
	recent    [5]time.Duration
	sampledAt time.Time
}

// sample takes one answer for each round trip, since requests that were held up together show only one delay.
func (p *pace) sample(owedSince, now time.Time) {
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

// threshold returns the silence after which a node is suspect.
func (p *pace) threshold(now time.Time) time.Duration {
	if now.Sub(p.sampledAt) > paceMemory {
		return shortestSilence
	}
	sorted := p.recent
	slices.Sort(sorted[:])
	return max(2*sorted[len(sorted)/2], shortestSilence)
}
