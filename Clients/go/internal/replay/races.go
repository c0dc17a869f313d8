package replay

import (
	"cmp"
	"slices"
)

// RaceKind is the kind of a wait whose steps race.
const RaceKind = "first"

// AskRace takes the members of a race.
func (c *Core) AskRace(b *Branch, name string, members []NewStep) *Request {
	r := &Request{name: name, kind: RaceKind, steps: members}
	r.fits = func(race Step) bool { return slices.EqualFunc(members, c.journal.members(race.Name), NewStep.fits) }
	for _, each := range members {
		r.terms += each.Signal + each.Deadline.terms() + each.Digest + "\n"
	}
	return c.ask(b, r)
}

func (c *Core) addRace(w *Wait, name string, r *Request) error {
	w.members = r.steps
	// A recorded race can't get other members, even if the code has.
	recorded := c.journal.members(name)
	if len(recorded) > 0 && recorded[0].Race == 0 {
		return refuse(Changed, "the step %q was recorded as a call, but is now a race; rename it", name)
	}
	isRecorded := len(recorded) > 0 && recorded[0].State != "reopened"
	if _, binds := c.journal.binding(memberName(name, 0)); isRecorded || binds {
		if err := c.checkMembers(name, r.steps, recorded); err != nil {
			return err
		}
		if !slices.ContainsFunc(recorded, c.hasPassed) {
			if err := c.matchRivals(w, recorded); err != nil {
				return err
			}
		}
	}
	if isRecorded {
		for _, step := range recorded {
			if err := c.add(w, NewStep{Name: step.Name, Kind: step.Kind}); err != nil {
				return err
			}
		}
		return nil
	}
	// A restore has reopened the children in their places, and the race is recorded again.
	members := slices.Clone(r.steps)
	for place, member := range w.matched {
		members[place] = r.steps[member]
	}
	for i, step := range members {
		step.Name = memberName(name, i)
		step.Race = name
		step.Digest = cmp.Or(step.Digest, r.digest)
		if err := c.add(w, step); err != nil {
			return err
		}
	}
	return nil
}

func (s NewStep) isKindOf(step Step) bool { return s.Kind == step.Kind && s.Signal == step.Signal }

func (s NewStep) fits(step Step) bool {
	return s.isKindOf(step) && s.Deadline.fits(step) && (s.Digest == "" || s.Digest == step.Digest)
}

// matchRivals matches the children of an open race as those of a list. The members have the kinds of the recorded steps.
func (c *Core) matchRivals(w *Wait, recorded []Step) error {
	var indexes []int
	var children []NewStep
	var steps []Step
	for i, member := range w.members {
		if member.Kind == "child" {
			indexes = append(indexes, i)
			children = append(children, member)
			steps = append(steps, recorded[i])
		}
	}
	places, err := c.journal.matchChildren(children, steps)
	w.matched = map[int]int{}
	for child, place := range places {
		w.matched[indexes[place]] = indexes[child]
	}
	return err
}

// indexOfWinner finds the member that a step was recorded for, even if the members have changed places since.
func (c *Core) indexOfWinner(w *Wait, winner Step, place int) (int, error) {
	members := w.members
	if index, isMatched := w.matched[place]; isMatched {
		c.warnIfUnchecked(members[index], winner)
		return index, nil
	}
	isInPlace := place < len(members) && members[place].isKindOf(winner)
	// A duration may be computed, and so be another member's by chance.
	if isInPlace && (winner.Kind != "child" || members[place].fits(winner)) {
		return place, nil
	}
	if index := slices.IndexFunc(members, func(member NewStep) bool { return member.fits(winner) }); index >= 0 {
		return index, nil
	}
	mayBeWinner := func(member NewStep) bool {
		return member.isKindOf(winner) && (winner.Kind != "child" || c.journal.fits(member, winner))
	}
	if isInPlace && mayBeWinner(members[place]) {
		c.warnIfUnchecked(members[place], winner)
		return place, nil
	}
	if index := slices.IndexFunc(members, mayBeWinner); index >= 0 && c.hasPassed(winner) {
		return index, nil
	}
	if winner.Kind == "child" {
		return -1, otherChild(winner)
	}
	return -1, refuse(Changed, "the step %q has won its race, but First has no such wait any more; rename the race", winner.Name)
}
