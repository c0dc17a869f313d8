package replay

import (
	"crypto/sha256"
	"encoding/hex"
	"strconv"
)

// Digest shortens a text by which later runs recognise a wait or a child.
func Digest(data []byte) string {
	sum := sha256.Sum256(data)
	return hex.EncodeToString(sum[:8])
}

func memberName(name string, index int) string { return name + "[" + strconv.Itoa(index) + "]" }

// Call gives children their steps: the one step NAME, or if isList is set, "NAME[0]", "NAME[1]" and so on.
func (c *Core) Call(b *Branch, name string, children []NewStep, isList bool) (*Wait, error) {
	w := &Wait{branch: b, kind: "child"}
	b.pass(name)
	var recorded []Step
	if isList {
		recorded = c.journal.members(name)
	} else if step, ok := c.journal.lookUp(name); ok {
		recorded = append(recorded, step)
	}
	if err := c.checkCall(name, children, recorded, isList); err != nil {
		return nil, err
	}
	if len(recorded) > 0 && recorded[0].Race != 0 {
		return nil, refuse(Changed, "the step %q was recorded as a race, but is now a call; rename it", name)
	}
	if isList && len(recorded) == 0 {
		if err := c.checkEmpty(name, len(children)); err != nil {
			return nil, err
		}
	}
	places, err := c.journal.matchChildren(children, recorded)
	if err != nil {
		return nil, err
	}
	for i, index := range places {
		step := children[i]
		step.Name = name
		if isList {
			step.Name = memberName(name, index)
		}
		if err := c.add(w, step); err != nil {
			return nil, err
		}
		if index < len(recorded) {
			c.warnIfUnchecked(step, recorded[index])
		}
	}
	return c.begun(w, nil)
}
