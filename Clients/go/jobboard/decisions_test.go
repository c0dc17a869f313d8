package jobboard

import (
	"encoding/json"
	"reflect"
	"strings"
	"testing"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/expect"
	"jobboard.example/jobboard.git/Clients/go/internal/jsontext"
	"jobboard.example/jobboard.git/Clients/go/internal/replay"
	"jobboard.example/jobboard.git/Clients/go/internal/wire"
	"jobboard.example/jobboard.git/Clients/go/internal/worker"
)

func TestURLsAreCompletedAndNamedOnce(t *testing.T) {
	urls, _ := Config{URLs: []string{"a, b:1,", "[::1]", "https://c/jobs/", "http://a:7301"}}.nodeURLs()
	expect.Equal(t, urls, []string{"http://a:7301", "http://b:1", "http://[::1]:7301", "https://c/jobs"})
	urls, _ = Config{URLs: []string{"a"}, CAFile: "ca.pem"}.nodeURLs()
	expect.Equal(t, urls, []string{"https://a:7301"})
}

func TestAClaimIsAStrayOnlyAfterAWhileAndThenNeverStarts(t *testing.T) {
	now := time.Now()
	l := newLedger("token", now.Add(time.Hour))
	beat := &heartbeat{}
	expect.Equal(t, json.Unmarshal([]byte(`{"claims": [{"fence": 1}, {"fence": 2}]}`), beat), nil)
	expect.Equal(t, len(l.takeStrays(beat, now, time.Second))+len(l.takeStrays(beat, now.Add(time.Millisecond), time.Second)), 0)
	expect.Equal(t, l.add(&run{claim: claim{job: &JobInfo{Fence: 1}}}, now), true)
	strays := l.takeStrays(beat, now.Add(time.Second), time.Second)
	expect.Equal(t, string(strays[0].Body), `{"action":"abandon","fence":2,"unstarted":true}`)
	expect.Equal(t, []any{len(strays), l.add(&run{claim: claim{job: &JobInfo{Fence: 2}}}, now)}, []any{1, false})
}

func TestWhatFollowsARefusedEnding(t *testing.T) {
	job := &worker.Job{Board: "b"}
	keyed := worker.Consume(job, []byte("7"), followUpsOf([]NewJob{NewTask[int, int]("t").Job(1, Key("k"))}))
	child := worker.Suspend(job, replay.Suspension{
		Steps: []replay.NewStep{{Name: "c", Body: []byte("{}"), Board: "b"}}, Awaited: []string{"c"}, NeedsAll: true,
	})
	for _, each := range []struct {
		ending *worker.Ending
		code   Code
		want   string
	}{
		{keyed, ErrUnavailable, `"consume"`},
		{keyed, ErrStaleFence, ""},
		{keyed, ErrTooLarge, `"trash"`},
		{keyed, ErrDuplicate, `"$outcome":{"result":7,"post":[{"name":"t"`},
		{child, ErrOverloaded, `"unstarted":true`},
		{child, ErrForbidden, `"failure"`},
		{child, ErrInvalidArgument, `"trash"`},
		{worker.Fail(job, "x", time.Hour), ErrInvalidArgument, "refused the outcome"},
		{worker.Fail(job, "x", worker.BoardsDelay), ErrInvalidArgument, ""},
	} {
		var got string
		if next := each.ending.Next(&wire.Error{Code: wire.Code(each.code)}, expect.Quiet); next != nil {
			got = string(next.Body)
		}
		if !strings.Contains(got, each.want) || (got == "") != (each.want == "") {
			t.Errorf("after %s: got %q, want %q", each.code, got, each.want)
		}
	}
}

func TestACheckpointKeepsOnlyTheStepsThatAreNotRecorded(t *testing.T) {
	recorded := []StepInfo{{Name: "a", State: "done"}}
	for before, want := range map[string]string{
		``:                                   `7`,
		`{"$steps":{"a":1},"$checkpoint":3}`: `7`,
		`{"$steps":{"a":1,"b":"<"}}`:         `{"$checkpoint":7,"$steps":{"b":"<"}}`,
	} {
		expect.Equal(t, string(withValue([]byte(before), []byte("7"), recorded)), want)
	}
	expect.Equal(t, string(withValue(nil, []byte(`{"$steps":{}}`), nil)), `{"$checkpoint":{"$steps":{}},"$steps":{}}`)
}

func TestTheBackoffDoublesUpToItsLimit(t *testing.T) {
	h := &handler{}
	Backoff(time.Second, time.Minute).apply(h)
	for failures, longest := range map[int]time.Duration{0: time.Second, 3: 8 * time.Second, 1000: time.Minute} {
		if delay := h.backoff(failures+1, nil); delay > longest || delay < longest*3/4 {
			t.Errorf("after %d failures: %v", failures, delay)
		}
	}
}

func TestAClaimIsNoStrayWhileARequestThatMayBringItIsInFlight(t *testing.T) {
	now := time.Now()
	beat := &heartbeat{}
	expect.Equal(t, json.Unmarshal([]byte(`{"claims": [{"board": "b", "uuid": "u", "fence": 1}]}`), beat), nil)
	l := newLedger("token", now.Add(time.Hour))
	later := now.Add(time.Minute)
	arrived := l.await(now)
	expect.Equal(t, len(l.takeStrays(beat, now, 0))+len(l.takeStrays(beat, later, strayTime)), 0)
	arrived()
	l.await(later)
	expect.Equal(t, len(l.takeStrays(beat, later, strayTime)), 1)
}

func TestOnlyAnOpenStepOfAJobWithOnTrashHoldsUpItsCompensation(t *testing.T) {
	holdsUp := func(hook *NewJob, hasOpenStep bool) bool {
		f := &workflow{claim: &claim{job: &JobInfo{OnTrash: hook}}, core: replay.New(replay.Claim{})}
		if hasOpenStep {
			f.core.RunStep(&f.root.own, "charge", time.Time{})
		}
		return f.holdsUpCompensation()
	}
	got := []bool{holdsUp(&NewJob{}, true), holdsUp(nil, true), holdsUp(&NewJob{}, false)}
	expect.Equal(t, got, []bool{true, false, false})
}

func TestEveryFieldOfAnErrorReachesTheCaller(t *testing.T) {
	var want Error
	fields := reflect.ValueOf(&want).Elem()
	for i := range fields.NumField() {
		if field := fields.Field(i); field.CanInt() {
			field.SetInt(int64(i))
		} else if field.Kind() == reflect.String {
			field.SetString(fields.Type().Field(i).Name)
		}
	}
	want.LeaseUntil = time.Unix(1, 0).UTC()
	var received wire.Error
	expect.Equal(t, json.Unmarshal(jsontext.Must(&want), &received), nil)
	expect.Equal(t, received.Public(), &want)
}
