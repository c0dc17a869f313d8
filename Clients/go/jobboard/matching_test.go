package jobboard

import (
	"testing"

	"jobboard.example/jobboard.git/Clients/go/internal/jsontext"
)

func TestAChildsDigestIsTheSameInAllLanguages(t *testing.T) {
	const details = `{"é": [1.0, -0.0, 1e3, 0.5, 9007199254740993], "b": "<\u2028\/\u0001\b\n\"", "a": {"z": null, "y": true}}`
	const want = `{"a":{"y":true,"z":null},"b":"<` + "\u2028" + `/\u0001\b\n\"","é":[1,0,1000,0.5,9007199254740993]}`
	expect(t, string(jsontext.AppendCanonical(nil, []byte(details))), want)
	// printf 'resize\nnull' | sha256sum
	expect(t, NewTask[any, any]("resize").Job(nil).digest(), "4e955ac2b2584af1")
}

func TestChildrenWithoutAMatchTakeTheStepsThatAreLeft(t *testing.T) {
	recorded := func(digests ...string) (steps []StepInfo) {
		for _, digest := range digests {
			steps = append(steps, StepInfo{Digest: digest})
		}
		return steps
	}
	expect(t, matchChildren([]string{"a", "b"}, recorded("", "")), []int{0, 1})
	expect(t, matchChildren([]string{"c", "b", "a"}, recorded("a")), []int{2, 1, 0})
	expect(t, matchChildren([]string{"c"}, recorded("a", "b", "c")), []int{2})
}

func TestARaceHasARequestOfItsOwnAndIsNeverHalved(t *testing.T) {
	race := []newStep{{name: "r[0]", race: "r"}, {name: "r[1]", race: "r", board: "b"}, {name: "r[2]", race: "r", board: "b"}}
	others := []newStep{{name: "c", board: "b"}, {name: "s"}}
	expect(t, stepBatches(append(others[:2:2], race...)), [][]newStep{race, others})
	e := suspend(&JobInfo{}, race, []string{"r[0]", "r[1]", "r[2]"}, false)
	expect(t, e.next(&Error{Code: ErrQuotaExceeded}, quiet).action, "abandon")
}

func TestOnlyADefaultLimitForgetsTheFailuresThatWereOvercome(t *testing.T) {
	r := &run{job: &JobInfo{Failures: 19, OvercomeFailures: 17}}
	expect(t, r.failures(), 19)
	r.job.MaxFailuresIsDefault = true
	r.noteProgress(versionPrefix + "v")
	expect(t, r.failures(), 2)
	r.noteProgress("step")
	expect(t, r.failures(), 0)
}

func TestAReplayWaitsOnlyOnceForResultsThatNoBranchAsksFor(t *testing.T) {
	var steps []StepInfo
	for i, kind := range []string{"value", "sleep", "value", "sleep", "signal", "sleep"} {
		steps = append(steps, StepInfo{Name: memberName("step", i), Kind: kind, State: "done", Order: i + 1})
	}
	j := newJournal(&JobInfo{Steps: steps})
	j.used["step[1]"], j.used["step[3]"] = true, true
	expect(t, j.reaches(2, false), false)
	expect(t, j.reaches(2, true), true)
	expect(t, j.reaches(4, false), true)
	expect(t, j.reaches(6, false), false)
}
