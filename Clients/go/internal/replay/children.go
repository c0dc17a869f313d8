package replay

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
)

// Digest shortens a text by which later runs recognise a wait or a child.
func Digest(data []byte) string {
	sum := sha256.Sum256(data)
	return hex.EncodeToString(sum[:8])
}

func memberName(name string, index int) string { return fmt.Sprintf("%s[%d]", name, index) }

// Call gives children their steps: the one step NAME, or if isList is set, "NAME[0]", "NAME[1]" and so on.
func (c *Core) Call(b *Branch, name string, children []NewStep, isList bool) (*Wait, error) {
	w := &Wait{branch: b, kind: "child"}
	b.pass(name)
	digests := make([]string, len(children))
	for i, child := range children {
		digests[i] = child.Digest
	}
	var recorded []Step
	if isList {
		recorded = c.journal.members(name)
	} else if step, ok := c.journal.lookUp(name); ok {
		recorded = append(recorded, step)
	}
	if err := c.checkCall(name, digests, recorded, isList); err != nil {
		return nil, err
	}
	for i, index := range matchChildren(digests, recorded) {
		step := children[i]
		step.Name = name
		if isList {
			step.Name = memberName(name, index)
		}
		if index < len(recorded) && recorded[index].Race != 0 {
			return nil, refuse(Changed, "the step %q was recorded as a race, but is now a call; rename it", name)
		}
		if err := c.add(w, step); err != nil {
			return nil, err
		}
		if index < len(recorded) && recorded[index].Digest != "" && recorded[index].Digest != step.Digest {
			c.warn("other_child", "step", step.Name)
		}
	}
	return c.begun(w, nil)
}

// matchChildren returns the index of each child's step: one with its digest, or else the one in its place, or else any.
func matchChildren(digests []string, recorded []Step) []int {
	indexes := slices.Repeat([]int{-1}, len(digests))
	isTaken := make([]bool, max(len(digests), len(recorded)))
	assign := func(find func(child int) int) {
		for child := range indexes {
			if indexes[child] < 0 {
				if indexes[child] = find(child); indexes[child] >= 0 {
					isTaken[indexes[child]] = true
				}
			}
		}
	}
	moved := map[string][]int{}
	for i, step := range recorded {
		if i < len(digests) && step.Digest == digests[i] {
			indexes[i] = i
			isTaken[i] = true
		} else if step.Digest != "" {
			moved[step.Digest] = append(moved[step.Digest], i)
		}
	}
	assign(func(child int) int {
		found := moved[digests[child]]
		if len(found) == 0 {
			return -1
		}
		moved[digests[child]] = found[1:]
		return found[0]
	})
	assign(func(child int) int {
		if isTaken[child] {
			return -1
		}
		return child
	})
	assign(func(int) int { return slices.Index(isTaken, false) })
	return indexes
}
