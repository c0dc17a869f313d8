package replay

import (
	"fmt"
	"slices"
	"strconv"
	"testing"

	"jobboard.example/jobboard.git/Clients/go/internal/expect"
	"jobboard.example/jobboard.git/Clients/go/internal/jsontext"
)

func TestStepsAreSplitByBoardAndCountWithChildrenFirst(t *testing.T) {
	steps := []NewStep{{Name: "sleep"}, {Board: "a"}}
	for range MaxStepsAtOnce + 1 {
		steps = append(steps, NewStep{Board: "b"})
	}
	var sizes []int
	for _, batch := range Batches(nil, steps) {
		sizes = append(sizes, len(batch))
	}
	expect.Equal(t, sizes, []int{MaxStepsAtOnce, 1, 2})
}

func TestChildrenWithoutAMatchTakeTheStepsThatAreLeft(t *testing.T) {
	recorded := func(digests ...string) (steps []Step) {
		for _, digest := range digests {
			steps = append(steps, Step{Digest: digest})
		}
		return steps
	}
	match := func(steps []Step, digests ...string) []int {
		var children []NewStep
		for _, digest := range digests {
			children = append(children, NewStep{Digest: digest})
		}
		places, _ := newJournal(Claim{}).matchChildren(children, steps)
		return places
	}
	expect.Equal(t, match(recorded("", ""), "a", "b"), []int{0, 1})
	expect.Equal(t, match(recorded("a"), "c", "b", "a"), []int{2, 1, 0})
}

func TestManyChildrenChangePlacesAndGainAnArgument(t *testing.T) {
	const count = maxSteps - 1
	var steps []Step
	var children []NewStep
	var want []int
	fingerprints := map[string]string{}
	for i := range count {
		steps = append(steps, Step{Name: memberName("all", i), Digest: strconv.Itoa(i)})
		fingerprints[strconv.Itoa(i)] = Fingerprint("ship", fmt.Appendf(nil, `{"id":%d}`, i))
		children = append(children, NewStep{Task: "ship", Details: fmt.Appendf(nil, `{"id":%d,"fast":true}`, count-1-i)})
		want = append(want, count-1-i)
	}
	j := newJournal(Claim{Steps: []Step{{Name: callsMark + "0", Value: jsontext.Must(fingerprints)}}})
	places, err := j.matchChildren(children, steps)
	expect.Equal(t, []any{places, err}, []any{want, nil})
}

func TestAMarkWithoutRoomIsLeftOut(t *testing.T) {
	for count, marks := range map[int]int{maxSteps - 1: 1, maxSteps: 0} {
		child := NewStep{Kind: "child", Digest: "a", AddJob: func(o jsontext.Object) (jsontext.Object, error) { return o, nil }}
		c := New(Claim{})
		w, _ := c.Call(&Branch{}, "all", slices.Repeat([]NewStep{child}, count), true)
		expect.Equal(t, len(c.MarksBeforeWaits(w)), marks)
	}
}

func TestAReplayWaitsOnlyOnceForResultsThatNoBranchAsksFor(t *testing.T) {
	var steps []Step
	for i, kind := range []string{"value", "sleep", "value", "sleep", "signal", "sleep"} {
		steps = append(steps, Step{Name: memberName("step", i), Kind: kind, State: "done", Order: i + 1})
	}
	j := newJournal(Claim{Steps: steps})
	j.used["step[1]"] = true
	j.used["step[3]"] = true
	expect.Equal(t, j.reaches(2, false), false)
	expect.Equal(t, j.reaches(2, true), true)
	expect.Equal(t, j.reaches(4, false), true)
	expect.Equal(t, j.reaches(6, false), false)
}

func TestTheFirstFailedStepIsTheCauseInWhicheverOrderTheChildrenAreListed(t *testing.T) {
	failed := func(name, digest string) Step {
		return Step{Name: name, Kind: "child", State: "failed", Digest: digest}
	}
	for _, children := range [][]NewStep{
		{{Kind: "child", Digest: "a"}, {Kind: "child", Digest: "b"}},
		{{Kind: "child", Digest: "b"}, {Kind: "child", Digest: "a"}},
	} {
		c := New(Claim{Steps: []Step{failed("parts[0]", "a"), failed("parts[1]", "b")}})
		w, _ := c.Call(&Branch{}, "parts", children, true)
		reply, _ := c.Take(w)
		expect.Equal(t, reply.Cause.Name, "parts[0]")
	}
}

func TestFingerprintsFollowTheFirstChildrenAndOtherMarksPrecedeThem(t *testing.T) {
	marks := []NewStep{flag(emptyMark, "none"), mark(callsMark+"a", nil)}
	batches := Batches(marks, slices.Repeat([]NewStep{{Name: "child", Board: "b"}}, MaxStepsAtOnce))
	first := batches[0]
	expect.Equal(t, []any{first[0].Name, first[len(first)-1].Name, len(batches[1])}, []any{marks[0].Name, marks[1].Name, 2})
}
