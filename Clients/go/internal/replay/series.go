package replay

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
)

// series has the sleeps, waits and races that share a name, as "poll", "poll#2" and so on. Branches may ask for them in
// another order in each run, so a wait gets the recorded one that is most like it.
type series struct {
	// unused has the waits that came with the claim and that this run has not asked for, by number.
	unused []*numberedStep
	// isMixed is set if those differ in their kinds or signals.
	isMixed bool
	// kinds has the kind of each number that came with the claim, and taken the numbers that this run has used.
	kinds map[int]string
	taken map[int]bool
	// No number up to lastFull is free.
	lastFull int
	// uses has the waits of the branches of Parallel.
	uses []seriesUse
	// wasConcurrent is set once a job with unrecorded errors is known to have had two of these waits at a time.
	wasConcurrent bool
	// anchors is made by anchorsOf.
	anchors map[string]string
}

// numberedStep stands for a race too, with the kind "first" and the name that its members begin with.
type numberedStep struct {
	*Step
	number int
}

// likeness is why a recorded wait is taken for a request. A higher one is a better reason.
type likeness int

const (
	unlike likeness = iota
	byPosition
	byBranchPosition
	byTerms
	byTermsAndBranchPosition
	byAnchor
)

type seriesUse struct {
	branch              *Branch
	kind, signal, terms string
	likeness            likeness
}

func numbered(name string, number int) string {
	if number > 1 {
		return name + "#" + strconv.Itoa(number)
	}
	return name
}

func splitNumber(name string) (base string, number int) {
	if i := strings.LastIndexByte(name, '#'); i >= 0 {
		if number, err := strconv.Atoi(name[i+1:]); err == nil && number > 1 && name[i+1] > '0' {
			return name[:i], number
		}
	}
	return name, 1
}

func (j *journal) seriesOf(name string) *series {
	if j.series[name] == nil {
		j.series[name] = &series{kinds: map[int]string{}, taken: map[int]bool{}}
	}
	return j.series[name]
}

// addToSeries takes the steps of the claim.
func (j *journal) addToSeries() {
	races := map[string]*numberedStep{}
	for place := range j.claimed {
		step := &j.claimed[place]
		if i := strings.LastIndexByte(step.Name, '['); step.Race != 0 && i >= 0 {
			name := step.Name[:i]
			if races[name] == nil {
				races[name] = j.addNumbered(&Step{Name: name, Kind: RaceKind, State: step.State, StartedOn: step.StartedOn})
			}
			if step.isSettled() {
				races[name].EndedOn = step.EndedOn
			}
			if step.Kind != "child" {
				races[name].Digest = step.Digest
			}
		} else if (step.Kind == "sleep" && step.AttemptOf == "") || step.Kind == "signal" {
			j.addNumbered(step)
		}
	}
	for _, s := range j.series {
		slices.SortStableFunc(s.unused, func(a, b *numberedStep) int { return cmp.Compare(a.number, b.number) })
	}
}

func (j *journal) addNumbered(step *Step) *numberedStep {
	base, number := splitNumber(step.Name)
	s := j.seriesOf(base)
	added := &numberedStep{step, number}
	s.isMixed = s.isMixed || (len(s.unused) > 0 && (step.Kind != s.unused[0].Kind || step.Signal != s.unused[0].Signal))
	s.unused = append(s.unused, added)
	s.kinds[number] = step.Kind
	return added
}

// dropFromSeries takes a name that the handler has chosen. One like "order#17" then isn't a repeat of "order".
func (j *journal) dropFromSeries(name string) {
	base, number := splitNumber(name)
	if s := j.series[base]; s != nil && number > 1 {
		s.drop(number)
	}
}

func (s *series) drop(number int) {
	compare := func(step *numberedStep, number int) int { return cmp.Compare(step.number, number) }
	if index, ok := slices.BinarySearchFunc(s.unused, number, compare); ok {
		s.unused = Without(s.unused, s.unused[index])
	}
}

// mayPrecede reports whether n may be the request's own step, and the other step a later round of the same loop.
func (n *numberedStep) mayPrecede(other *numberedStep, w *Request) bool {
	mayBeOwn := n.Digest == w.digest || (n.Digest == "" && w.kind == "signal")
	return mayBeOwn && w.kind != "sleep" && !n.EndedOn.IsZero() && !n.EndedOn.After(other.StartedOn)
}

// best returns the index of the unused wait that is most like the request. isSure says that no other branch has a better right.
func (s *series) best(w *Request) (index int, best likeness, isSure bool) {
	if w.match != nil {
		return slices.Index(s.unused, w.match), byAnchor, true
	}
	for i, step := range s.unused {
		if step.Kind != w.kind || step.Signal != w.signal {
			continue
		}
		isOwn := step.Digest == w.digest
		if isOwn && !w.branch.isPositional && !w.isShared {
			return i, byAnchor, true
		}
		// A computed timeout may happen to equal a later one, which must not reorder the signals of a loop.
		fits := (w.isSequential && w.kind != "sleep") || w.fits(*step.Step)
		if best != unlike && !isOwn && s.unused[index].mayPrecede(step, w) {
			fits = false
		}
		found := byPosition
		switch {
		case fits && w.isSequential && step.Digest == "" && best < byTerms:
			return i, byTerms, true
		case fits && isOwn:
			found = byTermsAndBranchPosition
		case fits:
			found = byTerms
		case isOwn:
			found = byBranchPosition
		}
		if found > best {
			index = i
			best = found
			isSure = fits && (isOwn || step.Digest == "")
		}
	}
	return index, best, isSure || best == unlike
}

// take returns the step's name for a request, and whether it may have been another branch's in an earlier run.
func (s *series) take(w *Request) (name string, isAmbiguous bool) {
	index, found, _ := s.best(w)
	for s.taken[s.lastFull+1] {
		s.lastFull++
	}
	number := s.lastFull + 1
	isOwn := found == unlike || s.unused[index].Digest == w.digest
	if found != unlike {
		number = s.unused[index].number
	}
	// Without branches, a wait of another kind in this place is a mistake, which the journal reports.
	for found == unlike && (s.taken[number] || s.kinds[number] == w.kind || (s.kinds[number] != "" && !w.isSequential)) {
		number++
	}
	s.taken[number] = true
	s.drop(number)
	if w.trustsPosition && isOwn {
		found = byAnchor
	} else if found == unlike && w.branch.isPositional {
		// That is the best that the next run could find, and the mistake should show before the job waits.
		found = byTermsAndBranchPosition
	}
	use := seriesUse{w.branch, w.kind, w.signal, w.terms, found}
	isAmbiguous = !w.isSequential && slices.ContainsFunc(s.uses, func(other seriesUse) bool {
		// The rounds of a loop inside a branch must not count.
		return use.mayBeSwappedWith(other) && w.branch.isCousinOf(other.branch)
	})
	if len(w.branch.path) > 0 {
		s.uses = append(s.uses, use)
	}
	return numbered(w.name, number), isAmbiguous
}

func (u seriesUse) mayBeSwappedWith(other seriesUse) bool {
	isUnsure := func(l likeness) bool { return l != unlike && l != byAnchor && (l < byTerms || u.terms == other.terms) }
	isAlike := u.kind == other.kind && u.signal == other.signal
	return isAlike && (isUnsure(u.likeness) || isUnsure(other.likeness))
}
