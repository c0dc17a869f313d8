package replay

import (
	"slices"
	"strings"
)

// A recorded child answers a call only if the task, and each argument that both have, are the same.

// matching gives calls the places of recorded children. The places after those have no child yet.
type matching struct {
	journal  *journal
	children []NewStep
	recorded []Step
	// places has the place of each call, or -1.
	places  []int
	isTaken []bool
}

// matchChildren returns the place of each call, or the refusal for a recorded child that none fits.
func (j *journal) matchChildren(children []NewStep, recorded []Step) ([]int, error) {
	m := matching{j, children, recorded, slices.Repeat([]int{-1}, len(children)), make([]bool, max(len(children), len(recorded)))}
	m.byDigest()
	m.assign(func(child int) int {
		if child >= len(recorded) || m.isTaken[child] || !j.fits(children[child], recorded[child]) {
			return -1
		}
		return child
	})
	if slices.Contains(m.isTaken[:len(recorded)], false) {
		m.byFingerprint()
	}
	if left := slices.Index(m.isTaken[:len(recorded)], false); left >= 0 {
		return nil, otherChild(recorded[left])
	}
	m.assign(func(child int) int {
		if m.isTaken[child] {
			return -1
		}
		return child
	})
	free := len(recorded)
	m.assign(func(int) int {
		free += slices.Index(m.isTaken[free:], false)
		return free
	})
	return m.places, nil
}

func otherChild(step Step) error {
	const text = "the step %q has called another task, or one with other arguments; " +
		"rename the step to call the new child, compute its arguments in a step"
	return refuse(Changed, text+orAccept, step.Name)
}

// assign asks find for the place of each call that has none.
func (m *matching) assign(find func(child int) int) {
	for child := range m.places {
		if m.places[child] < 0 {
			if m.places[child] = find(child); m.places[child] >= 0 {
				m.isTaken[m.places[child]] = true
			}
		}
	}
}

// firstFree cuts the taken places off the front of a list, and returns the next, or -1.
func (m *matching) firstFree(lists map[string][]int, key string) int {
	for ; len(lists[key]) > 0; lists[key] = lists[key][1:] {
		if place := lists[key][0]; !m.isTaken[place] {
			return place
		}
	}
	return -1
}

func (m *matching) byDigest() {
	moved := map[string][]int{}
	for i, step := range m.recorded {
		if i < len(m.children) && step.Digest == m.children[i].Digest {
			m.places[i] = i
			m.isTaken[i] = true
		} else if step.Digest != "" {
			moved[step.Digest] = append(moved[step.Digest], i)
		}
	}
	m.assign(func(child int) int { return m.firstFree(moved, m.children[child].Digest) })
}

// shape has the free recorded children whose arguments have the same names.
type shape struct {
	calls  []call
	places []int
	// indexes has, for the names of a call's arguments, the places by the values that the two have in common.
	indexes map[string]map[string][]int
}

func (s *shape) indexFor(wanted call) map[string][]int {
	names := strings.Join(wanted.names, "")
	if s.indexes[names] == nil {
		s.indexes[names] = map[string][]int{}
		for i, each := range s.calls {
			key := each.beside(wanted)
			s.indexes[names][key] = append(s.indexes[names][key], s.places[i])
		}
	}
	return s.indexes[names]
}

// byFingerprint gives each call the first free child that it fits, without comparing all pairs.
func (m *matching) byFingerprint() {
	shapes := map[string]*shape{}
	unchecked := map[string][]int{}
	for place, step := range m.recorded {
		if m.isTaken[place] {
			continue
		}
		if recorded, isBinding := m.journal.callOf(step); !isBinding {
			unchecked[""] = append(unchecked[""], place)
		} else if recorded.task != "" {
			names := strings.Join(recorded.names, "")
			if shapes[names] == nil {
				shapes[names] = &shape{indexes: map[string]map[string][]int{}}
			}
			shapes[names].calls = append(shapes[names].calls, recorded)
			shapes[names].places = append(shapes[names].places, place)
		}
	}
	m.assign(func(child int) int {
		wanted := m.children[child].call()
		first := m.firstFree(unchecked, "")
		for _, s := range shapes {
			if place := m.firstFree(s.indexFor(wanted), wanted.beside(s.calls[0])); place >= 0 && (first < 0 || place < first) {
				first = place
			}
		}
		return first
	})
}

func (s NewStep) call() call { return readCall(Fingerprint(s.Task, s.Details)) }

// callOf returns what a recorded child was called with. Any call fits one that is accepted or has no fingerprint.
func (j *journal) callOf(step Step) (recorded call, isBinding bool) {
	fingerprint, isChecked := j.fingerprintOf(step.Digest)
	return readCall(fingerprint), isChecked && !j.isAccepted(step.Name)
}

func (j *journal) fits(child NewStep, step Step) bool {
	if child.Digest == step.Digest {
		return true
	}
	recorded, isBinding := j.callOf(step)
	return !isBinding || child.call().fits(recorded)
}

// warnIfUnchecked takes a call and the recorded child that it gets.
func (c *Core) warnIfUnchecked(child NewStep, step Step) {
	if step.Digest == "" || step.Digest == child.Digest || c.journal.isAccepted(step.Name) {
		return
	}
	if _, isChecked := c.journal.fingerprintOf(step.Digest); !isChecked {
		c.warn("other_child", "step", step.Name)
	}
}
