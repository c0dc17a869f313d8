// Package history tells clusters apart by the header Jobboard-Cluster, and decides which one a client uses.
// The Python and Swift clients have the same rules.
package history

import (
	"slices"
	"strconv"
	"strings"
)

// History identifies a cluster. Its zero value stands for an unknown one.
type History struct {
	Text string
	// A restore keeps the time of creation and the random mark, and raises the generation.
	name, began, mark, generation uint64
	configuration, voters         uint64
}

// Parse reads the header's value.
func Parse(text string) (History, bool) {
	h := History{Text: text}
	parts := strings.SplitN(text, ".", 7)
	if len(parts) < 6 {
		return History{}, false
	}
	for i, field := range []*uint64{&h.name, &h.began, &h.mark, &h.generation, &h.configuration, &h.voters} {
		var err error
		if *field, err = strconv.ParseUint(parts[i], 10, 64); err != nil {
			return History{}, false
		}
	}
	return h, true
}

func (h History) birth() uint64 { return max(h.began, (h.generation>>20)*1000) }

// identity is what stays when the members change.
func (h History) identity() [3]uint64 { return [3]uint64{h.name, h.mark, h.generation} }

func (h History) isRelated(other History) bool {
	if h.mark != 0 && other.mark != 0 {
		return h.mark == other.mark
	}
	return h.name == other.name
}

// admits reports whether other is this cluster, which may have grown since.
func (h History) admits(other History) bool {
	isOldCopy := h.voters > 1 && other.voters == 1 && other.configuration < h.configuration
	keepsMark := other.mark != 0 || h.mark == 0
	return h.name == other.name && h.generation == other.generation && keepsMark && h.isRelated(other) && !isOldCopy
}

func (h History) isSame(other History) bool { return h.admits(other) && other.admits(h) }

func (h History) isRestoreOf(other History) bool {
	return h.isRelated(other) && h.generation > other.generation
}

// mayReplace reports whether this could be other, re-created.
func (h History) mayReplace(other History) bool {
	areMarked := h.mark != 0 && other.mark != 0
	if (areMarked && h.mark == other.mark) || h.voters < other.voters {
		return false
	}
	return h.birth() > other.birth() || (other.voters == 1 && areMarked)
}

// Observation is what an address has answered.
type Observation struct {
	URL       string
	History   History
	HasLeader bool
}

// side has the answers of one cluster.
type side []Observation

func (s side) latest() History {
	latest := s[0].History
	for _, each := range s {
		if each.History.configuration > latest.configuration {
			latest = each.History
		}
	}
	return latest
}

func (s side) hasMajority() bool { return uint64(2*len(s)) > s.latest().voters }

func (s side) isAlive() bool {
	return len(s) > 0 && (s.hasMajority() || slices.ContainsFunc(s, func(each Observation) bool { return each.HasLeader }))
}

func (s side) rank(rival side) []uint64 {
	own := s.latest()
	other := rival.latest()
	if own.isRelated(other) && own.generation != other.generation {
		return []uint64{bit(s.isAlive()), own.voters, own.generation}
	}
	return []uint64{bit(s.hasMajority() && own.voters > 1), own.voters}
}

func bit(is bool) uint64 {
	if is {
		return 1
	}
	return 0
}

func sides(observations []Observation) []side {
	var all []side
	for _, each := range observations {
		if i := slices.IndexFunc(all, func(s side) bool { return s.latest().isSame(each.History) }); i >= 0 {
			all[i] = append(all[i], each)
		} else {
			all = append(all, side{each})
		}
	}
	return all
}

// choose returns the best cluster. Of equals, the first wins.
func choose(observations []Observation) History {
	all := sides(observations)
	best := all[0]
	for _, each := range all[1:] {
		if slices.Compare(each.rank(best), best.rank(each)) > 0 {
			best = each
		}
	}
	return best.latest()
}

// IsSettled reports whether all answers are of one living cluster with several voters, which the missing ones can't outrank.
func IsSettled(observations []Observation, missing int) bool {
	all := sides(observations)
	if len(all) != 1 {
		return false
	}
	voters := all[0].latest().voters
	return voters > 1 && all[0].hasMajority() && uint64(2*missing) <= voters
}
