package replay

import (
	"testing"

	"jobboard.example/jobboard.git/Clients/go/internal/expect"
)

func TestStepsAreSplitByBoardAndCountWithChildrenFirst(t *testing.T) {
	steps := []NewStep{{Name: "sleep"}, {Board: "a"}}
	for range MaxStepsAtOnce + 1 {
		steps = append(steps, NewStep{Board: "b"})
	}
	var sizes []int
	for _, batch := range Batches(steps) {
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
	expect.Equal(t, matchChildren([]string{"a", "b"}, recorded("", "")), []int{0, 1})
	expect.Equal(t, matchChildren([]string{"c", "b", "a"}, recorded("a")), []int{2, 1, 0})
	expect.Equal(t, matchChildren([]string{"c"}, recorded("a", "b", "c")), []int{2})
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
