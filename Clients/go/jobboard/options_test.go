package jobboard_test

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"math"
	"net/http"
	"strings"
	"testing"
	"time"

	"jobboard.example/jobboard.git/Clients/go/jobboard"
	"jobboard.example/jobboard.git/Clients/go/jobboardtest"
)

var byUser = jobboard.KeyFrom(func(user string) string { return user })

func panicOf(call func()) (text string) {
	defer func() { text = fmt.Sprint(recover()) }()
	call()
	return ""
}

// refusing answers with an error to the requests that have a text.
func refusing(t *testing.T, text string, status int, answer string) func(*jobboard.Config) {
	return through(t, func(w http.ResponseWriter, r *http.Request, node http.Handler) {
		body, _ := io.ReadAll(r.Body)
		if r.Body = io.NopCloser(bytes.NewReader(body)); bytes.Contains(body, []byte(text)) {
			w.WriteHeader(status)
			fmt.Fprintf(w, `{"error": %s}`, answer)
		} else {
			node.ServeHTTP(w, r)
		}
	})
}

func TestAComputedKeyMergesOnlyThePostsThatAgreeOnIt(t *testing.T) {
	t.Parallel()
	ctx, client := setUp(t)
	greet := jobboard.NewTask[string, any]("greet", byUser, jobboard.KeyFor(time.Hour))
	var keys []string
	for _, job := range []jobboard.NewJob{
		greet.Job("ann"), greet.Job("bob"), greet.Job("ann"), greet.Job(""), greet.Job(""),
		greet.Job("ann", jobboard.Key("own")), greet.Job("").With(jobboard.Key("later")),
	} {
		if posted := must(client.Post(ctx, job))[0]; !posted.Duplicate {
			keys = append(keys, must(client.Job(ctx, posted.UUID)).Key)
		}
	}
	equal(t, keys, []string{"ann", "bob", "", "", "own", "later"})

	schedule := must(client.SetSchedule(ctx, "s", jobboard.Schedule{Every: time.Hour, Job: greet.Job("cy")}))
	contains(t, string(must(schedule.Job.MarshalJSON())), `"key":"cy"`)
	must(echo.Post(ctx, client, nil, jobboard.OnTrash(greet.Job("hooks have no keys"))))
}

func TestChildrenAndFollowUpsGetComputedKeys(t *testing.T) {
	t.Parallel()
	ctx, client := setUp(t)
	greet := jobboard.NewTask[string, any]("greet", byUser)
	worker := workerWith(client, func(ctx context.Context, _ *job) (any, error) {
		if _, err := greet.Call(ctx, "call", "child"); err != nil {
			return nil, err
		}
		return nil, jobboard.FollowUp(ctx, greet.Job("follow-up"))
	})
	var e effects
	greet.Handle(worker, func(_ context.Context, job *jobboard.Job[string]) (any, error) { return e.add(job.Key), nil })
	must(echo.Post(ctx, client, nil))
	jobboardtest.RunUntilIdle(t, worker)
	equal(t, e.String(), "child follow-up")
}

func TestOptionsThatCanNeverWorkAreRefusedAtOnce(t *testing.T) {
	t.Parallel()
	ctx, client := setUp(t)
	contains(t, panicOf(func() { jobboard.NewTask[int, any]("t", byUser) }), "needs a func(int) string", "got a func(string)")
	contains(t, panicOf(func() { jobboard.NewTask[int, any]("t", jobboard.KeyFrom[int](nil)) }), "isn't nil")
	for _, job := range []jobboard.NewJob{echo.Job("ann", byUser), echo.Job("ann").With(byUser)} {
		_, err := client.Post(ctx, job)
		is(t, err, jobboard.ErrInvalidArgument)
		contains(t, err.Error(), "KeyFrom")
	}
	contains(t, panicOf(func() { jobboard.BackoffList() }), "at least one")
	contains(t, panicOf(func() { jobboard.BackoffList(1, -1) }), "negative")
	for _, option := range []jobboard.HandlerOption{noBackoff, jobboard.BackoffList(1), jobboard.Attempts(2)} {
		contains(t, panicOf(func() { workerWith(client, nil, option, jobboard.AtMostOnce()) }), "AtMostOnce")
	}
	for _, config := range []jobboard.WorkerConfig{
		{InOrder: []string{"a", "a"}}, {InOrder: []string{"a"}, Boards: map[string]int{"a": 1}}, {InOrder: []string{"a", ""}},
	} {
		worker := jobboard.NewWorker(client, config)
		echo.Handle(worker, nil)
		is(t, worker.Run(ctx), jobboard.ErrInvalidArgument)
	}
}

func TestTheBackoffsOfTasksAndStepsGiveExactDelays(t *testing.T) {
	t.Parallel()
	clock, client := jobboardtest.NewClock(t)
	ctx := context.Background()
	linear := jobboard.BackoffFunc(func(failure int, err error) time.Duration {
		if err != errBoom {
			return 0
		}
		return time.Duration(failure) * time.Hour
	})
	for want, option := range map[string]jobboard.HandlerOption{
		"[1 5 5]": jobboard.BackoffList(time.Hour, 5*time.Hour), "[1 2 3]": linear, "[2 2 2]": jobboard.Backoff(2*time.Hour, 0),
	} {
		for _, isStep := range []bool{false, true} {
			var hours []int
			var last time.Time
			fail := func(context.Context) (any, error) {
				now := clock.Now()
				hours, last = append(hours, int(now.Sub(last).Round(time.Hour).Hours())), now
				return nil, errBoom
			}
			worker := workerWith(client, func(ctx context.Context, _ *job) (any, error) {
				if isStep {
					return jobboard.Step(ctx, "step", fail)
				}
				return fail(ctx)
			}, option)
			must(echo.Post(ctx, client, nil, jobboard.MaxFailures(4)))
			clock.Advance(worker, 12*time.Hour)
			equal(t, fmt.Sprint(hours[1:]), want)
		}
	}
}

func TestAFailureIsReportedAlthoughItsBackoffFails(t *testing.T) {
	t.Parallel()
	for _, delay := range []func(int, error) time.Duration{
		func(int, error) time.Duration { panic("oops") },
		func(int, error) time.Duration { return -1 },
		func(int, error) time.Duration { return math.MaxInt64 },
	} {
		var log logBook
		ctx, client := setUp(t, log.attach)
		handle := must(echo.Post(ctx, client, nil))
		fail := func(context.Context, *job) (any, error) { return nil, errBoom }
		jobboardtest.RunUntilIdle(t, workerWith(client, fail, jobboard.BackoffFunc(delay)))
		job := must(handle.Job(ctx))
		equal(t, []any{job.LastFailure, log.count("a backoff has failed")}, []any{"boom", job.Failures})
	}
}

func TestBoardsInOrderAreEmptiedInThatOrder(t *testing.T) {
	t.Parallel()
	ctx, client := setUp(t)
	urgent, bulk := "z-"+client.Board(), client.Board()
	for range 10 {
		must(echo.Post(ctx, client, "b", jobboard.WithPriority(jobboard.VeryHigh)))
		must(echo.Post(ctx, client, "u", jobboard.Board(urgent)))
	}
	var e effects
	worker := jobboard.NewWorker(client, jobboard.WorkerConfig{TTL: timeout, Concurrency: 1, InOrder: []string{urgent, bulk}})
	echo.Handle(worker, func(ctx context.Context, job *job) (any, error) {
		if e.add(job.Details.(string)) == 2 && job.Board == bulk {
			must(echo.Post(ctx, client, "late", jobboard.Board(urgent)))
		}
		return nil, nil
	})
	jobboardtest.RunUntilIdle(t, worker)
	equal(t, e.String(), strings.Repeat("u ", 10)+"b b late"+strings.Repeat(" b", 8))
}

func TestTheOptionStrictHasNoEffectAndCannotBeTurnedOff(t *testing.T) {
	equal(t, jobboard.Strict(true), jobboard.HandlerOption{})
	contains(t, panicOf(func() { jobboard.Strict(false) }), "two paths")
}

func TestARunningJobSaysWhenItWasClaimed(t *testing.T) {
	ctx, handle := runOne(t, func(_ context.Context, job *job) (any, error) {
		return job.ClaimedOn.Equal(job.LastModified), nil
	})
	equal(t, must(handle.Result(ctx)), true)
	equal(t, must(handle.Job(ctx)).ClaimedOn.IsZero(), true)
}

func TestJobsAreFoundAndCountedByTheirDetails(t *testing.T) {
	t.Parallel()
	ctx, client := setUp(t)
	var jobs []jobboard.NewJob
	for i := range 2500 {
		jobs = append(jobs, echo.Job(map[string]any{"order": i, "text": fmt.Sprintf("a&b %d.", i)}))
	}
	posted := must(client.Post(ctx, jobs...))
	total := 0
	found := collect(client.Jobs(ctx, jobboard.JobQuery{Filter: "details.order=2400", OnScan: func(n, _ int) { total += n }}))
	equal(t, []any{len(found), found[0].UUID, total}, []any{1, posted[2400].UUID, 2500})
	equal(t, must(client.Count(ctx, jobboard.CountQuery{Filter: `details~"A&B 24"`})), 111)
}

func TestASearchGoesOnOverEmptyPagesUntilItsContextEnds(t *testing.T) {
	t.Parallel()
	var log logBook
	ctx, client := setUp(t, log.attach, through(t, func(w http.ResponseWriter, r *http.Request, _ http.Handler) {
		if cursor := r.URL.Query().Get("cursor"); cursor == "xxx" {
			fmt.Fprint(w, `{"jobs": [{"name": "found"}], "scanned": 1}`)
		} else {
			fmt.Fprintf(w, `{"jobs": [], "cursor": "%sx", "scanned": 5, "unreadable": 2}`, cursor)
		}
	}))
	equal(t, must(client.Count(ctx, jobboard.CountQuery{Filter: "details~x"})), 1)
	equal(t, log.count("can't be read"), 3)

	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var seen []any
	q := jobboard.JobQuery{Filter: "details~x", OnScan: func(scanned, unreadable int) {
		if seen = append(seen, scanned, unreadable); len(seen) == 4 {
			cancel()
		}
	}}
	for _, err := range client.Jobs(ctx, q) {
		is(t, err, context.Canceled)
		seen = append(seen, "error")
	}
	equal(t, seen, []any{5, 2, 5, 2, "error"})
}

func TestABackoffListBeyondTheClustersLimitPanics(t *testing.T) {
	defer func() { contains(t, fmt.Sprint(recover()), "above 100 years") }()
	jobboard.BackoffList(time.Second, 101*366*24*time.Hour)
}
