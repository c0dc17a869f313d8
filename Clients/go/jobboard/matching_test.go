package jobboard

import (
	"testing"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/expect"
	"jobboard.example/jobboard.git/Clients/go/internal/jsontext"
	"jobboard.example/jobboard.git/Clients/go/internal/replay"
	"jobboard.example/jobboard.git/Clients/go/internal/wire"
	"jobboard.example/jobboard.git/Clients/go/internal/worker"
)

func TestAChildsDigestIsTheSameInAllLanguages(t *testing.T) {
	const details = `{"é": [1.0, -0.0, 1e3, 0.5, 9007199254740993], "b": "<\u2028\/\u0001\b\n\"", "a": {"z": null, "y": true}}`
	const want = `{"a":{"y":true,"z":null},"b":"<` + "\u2028" + `/\u0001\b\n\"","é":[1,0,1000,0.5,9007199254740993]}`
	expect.Equal(t, string(jsontext.AppendCanonical(nil, []byte(details))), want)
	// printf 'resize\nnull' | sha256sum
	expect.Equal(t, NewTask[any, any]("resize").Job(nil).digest(), "4e955ac2b2584af1")
}

func TestARaceHasARequestOfItsOwnAndIsNeverHalved(t *testing.T) {
	race := []replay.NewStep{
		{Name: "r[0]", Race: "r"}, {Name: "r[1]", Race: "r", Board: "b"}, {Name: "r[2]", Race: "r", Board: "b"},
	}
	others := []replay.NewStep{{Name: "c", Board: "b"}, {Name: "s"}}
	expect.Equal(t, replay.Batches(nil, append(others[:2:2], race...)), [][]replay.NewStep{race, others})
	e := worker.Suspend(&worker.Job{}, replay.Suspension{Steps: race, Awaited: []string{"r[0]", "r[1]", "r[2]"}})
	expect.Equal(t, e.Next(&wire.Error{Code: wire.QuotaExceeded}, expect.Quiet).Action, "abandon")
}

func TestOnlyADefaultLimitForgetsTheFailuresThatWereOvercome(t *testing.T) {
	r := &claim{job: &JobInfo{Failures: 19, OvercomeFailures: 17}}
	expect.Equal(t, r.failures(), 19)
	r.job.MaxFailuresIsDefault = true
	r.noteProgress(replay.VersionPrefix + "v")
	expect.Equal(t, r.failures(), 2)
	r.noteProgress("step")
	expect.Equal(t, r.failures(), 0)
}

func TestAnOutcomeInAStepHasWaitedFromThatStepUntilTheClaim(t *testing.T) {
	stored := time.Unix(1000, 0)
	step := StepInfo{Name: "$refused outcome", State: "done", Value: []byte(`{"result": 7}`), StartedOn: stored}
	job := &JobInfo{LastModified: stored.Add(time.Minute), Steps: []StepInfo{step}}
	expect.Equal(t, keptOutcome(job).StepAge, time.Minute)
}
