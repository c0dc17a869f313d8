package jobboard

import (
	"strings"
	"testing"

	"jobboard.example/jobboard.git/Clients/go/internal/expect"
	"jobboard.example/jobboard.git/Clients/go/internal/wire"
)

func TestOnlyMisfitsInARowCountTowardsTheHour(t *testing.T) {
	for _, each := range []struct {
		claims int
		stored string
		want   string
	}{
		{400, `null`, `"$misfit":{"count":1,"claims":400}`},
		{400, `{"count":7,"claims":399}`, `"$misfit":{"count":8,"claims":400}`},
		{400, `{"count":359,"claims":398}`, `"$misfit":{"count":1,"claims":400}`},
		{400, `{"count":"many","claims":399}`, `"$misfit":{"count":1,"claims":400}`},
		{400, `{"count":358,"claims":399}`, `"$misfit":{"count":359,"claims":400}`},
		{400, `{"count":359,"claims":399}`, `"action":"trash"`},
	} {
		rest, last := takeMisfit([]byte(`{"$steps":{},"$misfit":` + each.stored + `}`))
		if got := string(delayMisfit(&JobInfo{Claims: each.claims}, rest, last, "no").Body); !strings.Contains(got, each.want) {
			t.Errorf("after %s: got %s, want %s", each.stored, got, each.want)
		}
	}
}

func TestAllClaimsCountIfTheMisfitCannotBeStored(t *testing.T) {
	for claims, want := range map[int]string{maxMisfits - 1: "abandon", maxMisfits: "trash"} {
		e := delayMisfit(&JobInfo{Claims: claims}, nil, misfit{}, "no")
		expect.Equal(t, e.Next(nil, expect.Quiet).Action, "abandon")
		expect.Equal(t, e.Next(&wire.Error{Code: wire.TooLarge}, expect.Quiet).Action, want)
	}
}

func TestTheRecordOfAMisfitLeavesTheRestOfTheCheckpointAsItIs(t *testing.T) {
	for _, checkpoint := range []string{
		``, `7`, `{"row":7}`, `{"$steps":{"a":1}}`,
		`{"$checkpoint":{"$steps":{}},"$steps":{}}`, `{"$errors":{"a":1},"$steps":{}}`,
	} {
		e := delayMisfit(&JobInfo{Claims: 3}, []byte(checkpoint), misfit{}, "no")
		rest, record := takeMisfit(membersOf(e.Body)["checkpoint"])
		expect.Equal(t, []any{string(rest), record}, []any{checkpoint, misfit{1, 3}})
	}
}

func TestAJobWithoutAMisfitPaysNoAllocationForIt(t *testing.T) {
	expect.Equal(t, testing.AllocsPerRun(100, func() { takeMisfit(nil) }), 0.0)
}

func TestAPlainJobPaysNoAllocationForTheSearchForUnrecordedErrors(t *testing.T) {
	job := &JobInfo{}
	expect.Equal(t, testing.AllocsPerRun(100, func() { job.unrecordedErrors() }), 0.0)
}
