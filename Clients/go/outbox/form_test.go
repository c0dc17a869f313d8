package outbox

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	jb "jobboard.example/jobboard.git/Clients/go/jobboard"
	"jobboard.example/jobboard.git/Clients/go/jobboardtest"
)

const (
	someID  = "abcdef00-0000-4000-8000-000000000001"
	century = longestDuration * time.Millisecond
)

func with(options ...jb.Option) jb.NewJob { return mail.Job(nil, options...) }

func letters(count int) string { return strings.Repeat("a", count) }

func nested(levels int) jb.NewJob {
	return mail.Job(json.RawMessage(strings.Repeat("[", levels) + `"\"[{"` + strings.Repeat("]", levels)))
}

func fromJSON(members string) (job jb.NewJob) {
	if err := job.UnmarshalJSON([]byte("{" + members + "}")); err != nil {
		panic(err)
	}
	return job
}

// samples has jobs on both sides of each rule.
func samples() []jb.NewJob {
	key := jb.Key("k")
	replace := jb.OnConflict(jb.ConflictReplace)
	after := jb.AfterGroup("g")
	jobs := []jb.NewJob{
		{}, with(), nested(127), nested(128), nested(129),
		mail.Job(letters(256<<10 - 2)), mail.Job(letters(256<<10 - 1)),
		with(jb.Group("g"), after), with(jb.Group("h"), after), with(jb.Tags("a", "a")), with(jb.After(someID, someID)),
		with(jb.Inherit(false)),
		with(jb.Tags(strings.Split("abcdefgh", "")...)), with(jb.Tags(strings.Split("abcdefghi", "")...)),
		with(jb.After(slices.Repeat([]string{someID}, 64)...)), with(jb.After(slices.Repeat([]string{someID}, 65)...)),
		with(jb.KeyUntilClaimed()), with(jb.KeyUntilEnded(), jb.UUID(someID)), with(jb.KeyUntilClaimed(), jb.UUID(someID)),
		fromJSON(`"name": "a", "delay_ms": 1, "not_before": "2030-01-01T00:00:00Z"`), fromJSON(`"name": "a", "delay_ms": -1`),
		fromJSON(`"name": "a", "key": "k", "key_until": "ended", "key_for_ms": 1`),
		fromJSON(`"name": "a", "on_trash": {"name": "b", "on_trash": {"name": "c"}}`),
		fromJSON(`"name": "a", "on_trash": {"name": "b", "traceparent": "t"}`),
		fromJSON(`"name": "a", "on_trash": {"name": "b", "board": "b"}`),
	}
	for _, text := range []string{
		`1e999`, `"\ud800"`, `"\uDC00"`, `"\ud800\u0041"`, `"\ud83d\ude00"`, `"\\ud800"`, `{"a":1,"a":2}`,
	} {
		jobs = append(jobs, mail.Job(json.RawMessage(text)))
	}
	for _, text := range []string{
		"", " ", "a b", "_a", "a.b-c", "a:b=c/d", "a*", "é", "a\n", "\x00", "\u0085", "\u2028",
		letters(64), letters(65), letters(128), letters(129), letters(255), letters(256), strings.Repeat("é", 128),
	} {
		jobs = append(jobs, fromJSON(fmt.Sprintf(`"name": %s`, mustMarshal(text))), with(jb.Board(text)), with(jb.Key(text)),
			with(jb.Tags(text)), with(jb.Group(text)), with(jb.AfterGroup(text)), with(jb.Traceparent(text)),
			with(jb.WithBook(jb.Book{UUID: someID, Name: text})))
	}
	for _, id := range []string{
		"", "order-7", someID, someID[1:], someID + "0", strings.ToUpper(someID), strings.ReplaceAll(someID, "-", ""),
		"{" + someID + "}", "{" + someID, "urn:uuid:" + someID, " " + someID + "\n", "00000000-0000-0000-0000-000000000000",
	} {
		jobs = append(jobs, with(jb.UUID(id)), with(jb.After(id)), with(jb.WithBook(jb.Book{UUID: id, Name: "b"})))
	}
	for _, text := range []string{
		"urgent", "HIGH", "very-low", " Very High", "same", "Refuse", "replace", "extend-delay", "trash", "RUN", "wait",
		"Supersede",
	} {
		conflict := jb.OnConflict(jb.ConflictRule(text))
		failure := jb.AfterFailed(jb.FailureRule(text))
		jobs = append(jobs, with(jb.WithPriority(jb.Priority(text))), with(conflict), with(conflict, jb.UUID(someID)),
			with(conflict, key), with(conflict, key, jb.MaxDelay(time.Hour)), with(failure), with(failure, after))
	}
	const ms, week = time.Millisecond, 7 * 24 * time.Hour
	for _, d := range []time.Duration{-ms, 0, 1, ms, 99 * ms, 100 * ms, week, week + ms, century, century + ms} {
		jobs = append(jobs, with(jb.Delay(d)), with(jb.ExpiresAfter(d)), with(jb.Lease(d)), with(jb.MaxRun(d)),
			with(jb.KeyFor(d)), with(key, jb.KeyFor(d)), with(replace, jb.MaxDelay(d)), with(key, replace, jb.MaxDelay(d)))
	}
	for _, year := range []int{1, 1969, 1970, 2000, 9999, 10_000} {
		t := time.Date(year, 1, 1, 0, 0, 0, 0, time.UTC)
		jobs = append(jobs, with(jb.NotBefore(t)), with(key, jb.KeyUntil(t)))
	}
	for _, text := range []string{
		"soon", "Claimed", "2999-01-01", "2999-01-01T00:00:00", "2999-01-01 00:00:00z", "2999-01-01T00:00:00.5+02:00",
		"2999-01-01T00:00Z", "2999-01-01T00:00:00+0200", "2999-01-01T00:00:00+02", "2999-01-01 00:00:00 UTC",
		"2999-02-30T00:00:00Z",
	} {
		jobs = append(jobs, fromJSON(`"name": "a", "not_before": "`+text+`"`),
			fromJSON(`"name": "a", "key": "k", "key_until": "`+text+`"`))
	}
	for _, count := range []int64{-1, 0, 1<<32 - 1, 1 << 32} {
		jobs = append(jobs, with(jb.MaxFailures(int(count))), with(jb.MaxLostClaims(int(count))))
	}
	for _, job := range jobs {
		jobs = append(jobs, with(jb.OnTrash(job)))
	}
	return jobs
}

func mustMarshal(value any) []byte {
	data, _ := json.Marshal(value)
	return data
}

func TestPostRefusesExactlyTheJobsThatTheClusterWouldRefuseForTheirForm(t *testing.T) {
	if testing.Short() {
		t.Skip("it posts a thousand jobs, one at a time")
	}
	ctx := context.Background()
	client := jobboardtest.NewClient(t)
	verdicts := map[bool]int{}
	for i, job := range samples() {
		var e entry
		r, want := newRow(job)
		if want == nil {
			e, want = r.entry(time.Hour)
		}
		if want == nil {
			_, want = client.WithBoard(fmt.Sprint("b", i)).Post(ctx, e.job)
		}
		if errors.Is(want, jb.ErrNotFound) {
			want = nil
		}
		var written statements
		got := Outbox{Dialect: SQLite}.Post(ctx, &written, with(), job)
		verdicts[got == nil]++
		isForForm := isAny(got, jb.ErrInvalidArgument, jb.ErrTooLarge) && isAny(want, jb.ErrInvalidArgument, jb.ErrTooLarge)
		if !(isForForm && len(written) == 0 || got == nil && want == nil) {
			t.Errorf("%.200s\nPost: %v\ncluster: %v", mustMarshal(job), got, want)
		}
	}
	if verdicts[true] < 200 || verdicts[false] < 200 {
		t.Error(verdicts)
	}
}
