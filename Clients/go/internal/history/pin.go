package history

import "time"

// Pin is the cluster that a client stays with. It is not safe for concurrent use.
type Pin struct {
	History History
	// members have answered for it, and strangers last answered for another cluster.
	members, strangers map[string]bool
	// rehearsals are restores that ran while it was alive.
	rehearsals map[[3]uint64]bool
}

// NewPin returns a pin that has met no cluster.
func NewPin() *Pin {
	return &Pin{members: map[string]bool{}, strangers: map[string]bool{}, rehearsals: map[[3]uint64]bool{}}
}

// IsMember reports whether the address has answered for the pinned cluster.
func (p *Pin) IsMember(url string) bool { return p.members[url] }

// IsStranger reports whether the address's latest answer was for another cluster.
func (p *Pin) IsStranger(url string) bool { return p.strangers[url] }

// Meet records an answer, and reports whether it is of the pinned cluster. The first one is pinned.
func (p *Pin) Meet(url string, h History) bool {
	if p.History.Text != "" && !p.History.admits(h) {
		p.strangers[url] = true
		return false
	}
	if h.configuration >= p.History.configuration {
		p.History = h
	}
	p.members[url] = true
	delete(p.strangers, url)
	return true
}

// IsNewNode reports whether a stranger is probably a node of the pinned cluster that has no history yet: the cluster has just
// been created, or the node was emptied.
func (p *Pin) IsNewNode(url string, h History, now time.Time) bool {
	isYoung := uint64(now.UnixMilli()) < p.History.began+1000
	isEmptied := p.members[url] && h.name == p.History.name && h.birth() == 0 && h.configuration == 0
	return isEmptied || (isYoung && h.mark == 0 && h.admits(p.History))
}

// MayFollow reports whether the client would move to this other cluster if its own no longer answered.
func (p *Pin) MayFollow(url string, h History) bool {
	switch {
	case p.History.Text == "":
		return true
	case h.isRestoreOf(p.History):
		return p.members[url] || !p.rehearsals[h.identity()]
	default:
		return p.members[url] && h.mayReplace(p.History)
	}
}

// Decide takes the answers of all addresses. It returns one to use, if any, and whether the pin has moved to another cluster.
func (p *Pin) Decide(observations []Observation) (url string, hasMoved bool) {
	before := p.History
	var left, candidates, own side
	for _, each := range observations {
		if before.Text != "" && before.admits(each.History) {
			left = append(left, each)
		}
	}
	for _, each := range observations {
		// A restore with one voter stops no node, and may well be a rehearsal.
		outranksRest := len(left) == 0 || (each.History.isRestoreOf(before) && each.History.voters > 1)
		if p.MayFollow(each.URL, each.History) && outranksRest {
			candidates = append(candidates, each)
		}
	}
	if len(candidates) > 0 && !left.isAlive() {
		p.History = choose(candidates)
		hasMoved = before.Text != ""
		clear(p.members)
	}
	for _, each := range observations {
		if p.Meet(each.URL, each.History) {
			own = append(own, each)
		}
	}
	for _, each := range observations {
		if own.isAlive() && !p.members[each.URL] {
			p.rehearsals[each.History.identity()] = true
		}
	}
	if len(own) > 0 {
		url = own[0].URL
	}
	return url, hasMoved
}
