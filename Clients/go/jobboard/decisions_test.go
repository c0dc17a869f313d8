package jobboard

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/expect"
	"jobboard.example/jobboard.git/Clients/go/internal/replay"
)

func TestURLsAreCompletedAndNamedOnce(t *testing.T) {
	urls, _ := Config{URLs: []string{"a, b:1,", "[::1]", "https://c/jobs/", "http://a:7301"}}.nodeURLs()
	expect.Equal(t, urls, []string{"http://a:7301", "http://b:1", "http://[::1]:7301", "https://c/jobs"})
	urls, _ = Config{URLs: []string{"a"}, CAFile: "ca.pem"}.nodeURLs()
	expect.Equal(t, urls, []string{"https://a:7301"})
}

func TestCallsBeginAtTheLeaderUnlessItIsSilentOrHasFailed(t *testing.T) {
	n := newNodes([]string{"a", "b", "c"}, expect.Quiet)
	now := time.Now()
	for i, each := range n.all {
		answer := &reply{status: 200, history: "1.2.3.0.5.3", node: strconv.Itoa(i), leader: "2"}
		n.identify(each, answer)
		n.meet(each, answer)
	}
	first := func(prefersLeader bool, later time.Duration) string {
		chosen, _ := n.first(prefersLeader, now.Add(later))
		return chosen.url
	}
	expect.Equal(t, []string{first(true, 0), first(false, 0)}, []string{"c", "a"})
	n.begin(n.all[2], 0, now)
	expect.Equal(t, []string{first(true, time.Millisecond), first(true, time.Second)}, []string{"c", "a"})
	n.unanswered(n.all[0], now, now.Add(time.Second))
	expect.Equal(t, first(true, time.Second), "b")
	n.identify(n.all[2], &reply{node: "2"})
	n.failed(n.all[2], now)
	expect.Equal(t, []string{first(true, time.Second), first(true, time.Minute)}, []string{"b", "c"})
}

func TestOnlyABusyClientOpensASequenceAndARefusalStopsIt(t *testing.T) {
	var n numbering
	now := time.Now()
	opened := 0
	for i := 1; i <= busyExchanges+1; i++ {
		if _, shouldOpen := n.take(false, now); shouldOpen {
			opened = i
		}
	}
	expect.Equal(t, opened, busyExchanges+1)
	n.release(&sequence{usableUntil: now.Add(time.Second)})
	n.refused(now)
	s, shouldOpen := n.take(true, now.Add(2*time.Second))
	expect.Equal(t, []any{s == nil, shouldOpen, n.open}, []any{true, false, 0})
}

func TestAClaimIsAStrayOnlyAfterAWhileAndThenNeverStarts(t *testing.T) {
	now := time.Now()
	l := newLedger("token", now.Add(time.Hour))
	beat := &heartbeat{}
	expect.Equal(t, (&reply{status: 200, body: []byte(`{"claims": [{"fence": 1}, {"fence": 2}]}`)}).read("", beat), (*Error)(nil))
	expect.Equal(t, len(l.takeStrays(beat, now, time.Second))+len(l.takeStrays(beat, now.Add(time.Millisecond), time.Second)), 0)
	expect.Equal(t, l.add(&run{claim: claim{job: &JobInfo{Fence: 1}}}, now), true)
	strays := l.takeStrays(beat, now.Add(time.Second), time.Second)
	expect.Equal(t, string(strays[0].body), `{"action":"abandon","fence":2,"unstarted":true}`)
	expect.Equal(t, []any{len(strays), l.add(&run{claim: claim{job: &JobInfo{Fence: 2}}}, now)}, []any{1, false})
}

func TestWhatFollowsARefusedEnding(t *testing.T) {
	job := &JobInfo{Board: "b"}
	keyed := consume(job, []byte("7"), []NewJob{NewTask[int, int]("t").Job(1, Key("k"))})
	child := suspend(job, []replay.NewStep{{Name: "c", Body: []byte("{}"), Board: "b"}}, []string{"c"}, true)
	for _, each := range []struct {
		ending *ending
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
		{fail(job, "x", time.Hour), ErrInvalidArgument, "refused the outcome"},
		{fail(job, "x", boardsDelay), ErrInvalidArgument, ""},
	} {
		var got string
		if next := each.ending.next(&Error{Code: each.code}, expect.Quiet); next != nil {
			got = string(next.body)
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
		if delay := h.delay(failures); delay > longest || delay < longest*3/4 {
			t.Errorf("after %d failures: %v", failures, delay)
		}
	}
}
