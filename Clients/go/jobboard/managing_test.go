package jobboard_test

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"jobboard.example/jobboard.git/Clients/go/jobboard"
)

// losingAnswers loses the answer to the first copy of every request that has a key.
func losingAnswers(t *testing.T) func(*jobboard.Config) {
	var seen sync.Map
	return through(t, func(w http.ResponseWriter, r *http.Request, node http.Handler) {
		key := r.Header.Get("Idempotency-Key")
		if _, isRepeat := seen.LoadOrStore(key, true); key != "" && !isRepeat {
			node.ServeHTTP(httptest.NewRecorder(), r)
			panic(http.ErrAbortHandler)
		}
		node.ServeHTTP(w, r)
	})
}

func TestJobsAreCountedByStateAndFilter(t *testing.T) {
	t.Parallel()
	ctx, client := setUp(t)
	equal(t, must(client.Count(ctx, jobboard.CountQuery{})), 0)
	// More than a page.
	jobs := []jobboard.NewJob{jobboard.NewTask[any, any]("other").Job(nil)}
	for range 1002 {
		jobs = append(jobs, echo.Job(nil))
	}
	is(t, client.Cancel(ctx, must(client.Post(ctx, jobs...))[1].UUID), nil)
	for q, want := range map[jobboard.CountQuery]int{
		{}: 1002, {State: jobboard.Trashed}: 1, {State: jobboard.Claimed}: 0, {Filter: "name=echo"}: 1001,
		{State: jobboard.Trashed, Filter: "name=echo"}: 1, {Filter: "state=trashed name=other"}: 0, {Filter: "state=trashed"}: 1,
	} {
		equal(t, []any{q, must(client.Count(ctx, q))}, []any{q, want})
	}
	_, err := client.Count(ctx, jobboard.CountQuery{Filter: "colour=red"})
	is(t, err, jobboard.ErrInvalidArgument)
}

func TestAJobIsRestoredAndPurgedOnceAlthoughAnswersAreLost(t *testing.T) {
	t.Parallel()
	ctx, client := setUp(t, losingAnswers(t))
	first := must(echo.Post(ctx, client, nil))
	second := must(echo.Post(ctx, client, nil, jobboard.After(first.UUID)))
	// Its outcome is unknown if a slow node has made the client send a copy.
	equal(t, errors.Is(client.Restore(ctx, first.UUID, jobboard.RestoreOptions{}), jobboard.ErrNotTrashed), true)
	is(t, client.Purge(ctx, first.UUID), jobboard.ErrNotTrashed)
	for _, each := range []struct {
		options jobboard.RestoreOptions
		want    jobboard.State
	}{
		{jobboard.RestoreOptions{WithDependants: true}, jobboard.Unclaimed},
		{jobboard.RestoreOptions{WithDependants: true, Afresh: true}, jobboard.Unclaimed},
		{jobboard.RestoreOptions{}, jobboard.Trashed},
	} {
		is(t, first.Cancel(ctx), nil)
		trashed(ctx, t, second)
		is(t, client.Restore(ctx, first.UUID, each.options), nil)
		equal(t, must(first.Job(ctx)).State, jobboard.Unclaimed)
		eventually(t, "the dependant's state", func() bool { return must(second.Job(ctx)).State == each.want })
	}
	is(t, client.Purge(ctx, second.UUID), nil)
	is(t, client.Purge(ctx, second.UUID), jobboard.ErrNotFound)

	worker := newWorker(client)
	echo.Handle(worker, func(context.Context, *job) (any, error) { return 1, nil })
	start(t, worker)
	must(first.Result(ctx))
	is(t, client.Purge(ctx, first.UUID), nil)
	_, err := first.Job(ctx)
	is(t, err, jobboard.ErrNotFound)
}

func TestARestoreKeepsAllSomeOrNoSteps(t *testing.T) {
	t.Parallel()
	ctx, client := setUp(t, losingAnswers(t))
	var a, b atomic.Int64
	worker := newWorker(client)
	echo.Handle(worker, func(ctx context.Context, _ *job) (any, error) {
		must(jobboard.Step(ctx, "a", counting(&a)))
		must(jobboard.Step(ctx, "b", counting(&b)))
		return nil, jobboard.Reject(errBoom)
	})
	start(t, worker)
	handle := must(echo.Post(ctx, client, nil, jobboard.OnTrash(echo.Job(nil, jobboard.Delay(time.Hour)))))
	trashed(ctx, t, handle)
	for _, options := range []jobboard.RestoreOptions{{}, {Afresh: true, KeepSteps: true}, {FromStep: "a", Afresh: true}} {
		is(t, client.Restore(ctx, handle.UUID, options), jobboard.ErrInvalidArgument)
	}
	for i, options := range []jobboard.RestoreOptions{{KeepSteps: true}, {FromStep: "b"}, {Afresh: true}} {
		is(t, client.Restore(ctx, handle.UUID, options), nil)
		trashed(ctx, t, handle)
		equal(t, []int64{a.Load(), b.Load()}, [][]int64{{1, 1}, {1, 2}, {2, 3}}[i])
	}
}

func TestPausesOfABoardAndOfANameAreSetAndEnded(t *testing.T) {
	t.Parallel()
	ctx, client := setUp(t, losingAnswers(t))
	type pause struct {
		Name, Reason string
		In, Out      bool
		Until        time.Time
	}
	pauses := func() []pause {
		response := must(http.Get(nodeURL + "/v1/boards/" + client.Board()))
		defer response.Body.Close()
		var board struct{ Pauses []pause }
		is(t, json.Unmarshal(must(io.ReadAll(response.Body)), &board), nil)
		return board.Pauses
	}
	is(t, client.Pause(ctx, jobboard.PauseOptions{Reason: "why"}), nil)
	equal(t, pauses(), []pause{{Reason: "why", Out: true}})
	must(echo.Post(ctx, client, nil))
	is(t, client.Resume(ctx, jobboard.ResumeOptions{}), nil)

	until := time.Now().Add(time.Hour).Truncate(time.Second).UTC()
	is(t, client.Pause(ctx, jobboard.PauseOptions{Name: "echo", Posts: true, Claims: true, Until: until}), nil)
	is(t, client.Resume(ctx, jobboard.ResumeOptions{Name: "echo", Claims: true}), nil)
	equal(t, pauses(), []pause{{Name: "echo", In: true, Until: until}})
	_, err := echo.Post(ctx, client, nil)
	is(t, err, jobboard.ErrPaused)
	is(t, client.Resume(ctx, jobboard.ResumeOptions{Name: "echo"}), nil)
	equal(t, pauses(), []pause{})

	is(t, client.Pause(ctx, jobboard.PauseOptions{Posts: true, For: time.Hour}), nil)
	found := pauses()[0]
	equal(t, []bool{found.In, found.Out, found.Until.IsZero()}, []bool{true, false, false})
	is(t, client.Pause(ctx, jobboard.PauseOptions{For: 30}), jobboard.ErrInvalidArgument)
	is(t, client.Pause(ctx, jobboard.PauseOptions{Name: "caf\xe9"}), jobboard.ErrInvalidArgument)
}

func TestAGroupsLimitsAreSetReadAndDeleted(t *testing.T) {
	t.Parallel()
	ctx, client := setUp(t, losingAnswers(t))
	equal(t, len(must(client.GroupPolicies(ctx))), 0)
	want := jobboard.GroupPolicy{
		Pattern: "c:*", Running: 2, Rates: []jobboard.Rate{{Count: 30, Per: time.Minute, Burst: 5}}, Weight: 3,
		Order: jobboard.OrderFIFO, MaxJobs: 9,
	}
	set := func(p jobboard.GroupPolicy) {
		t.Helper()
		p.Pattern = want.Pattern
		is(t, client.SetGroup(ctx, p), nil)
		equal(t, must(client.GroupPolicies(ctx)), []jobboard.GroupPolicy{want})
	}
	set(want)
	want.Running = jobboard.NoJobs
	set(jobboard.GroupPolicy{Running: jobboard.NoJobs})
	want = jobboard.GroupPolicy{Pattern: "c:*", Order: jobboard.OrderReady, MaxJobs: jobboard.NoJobs}
	set(jobboard.GroupPolicy{Order: jobboard.OrderReady, MaxJobs: jobboard.NoJobs, Reset: true})
	_, err := echo.Post(ctx, client, nil, jobboard.Group("c:1"))
	is(t, err, jobboard.ErrQuotaExceeded)

	is(t, client.SetGroup(ctx, jobboard.GroupPolicy{Pattern: "c:*", Running: -2}), jobboard.ErrInvalidArgument)
	is(t, client.DeleteGroup(ctx, "c:*"), nil)
	is(t, client.DeleteGroup(ctx, "c:*"), jobboard.ErrNotFound)
}

func TestOnlyTheKeysThatTheLibraryMakesUpAreMarkedAsAutomatic(t *testing.T) {
	t.Parallel()
	var keys sync.Map
	ctx, client := setUp(t, through(t, func(w http.ResponseWriter, r *http.Request, node http.Handler) {
		keys.Store(r.Header.Get("Idempotency-Key"), true)
		node.ServeHTTP(w, r)
	}))
	must(client.PostOnce(ctx, client.Board(), echo.Job(nil)))
	handle := must(echo.Post(ctx, client, nil))
	is(t, handle.Signal(ctx, "tick", nil), nil)
	is(t, handle.Cancel(ctx), nil)
	must(client.SetSchedule(ctx, "s", jobboard.Schedule{Every: time.Hour, Job: echo.Job(nil)}))
	is(t, client.DeleteSchedule(ctx, "s"), nil)
	kinds := map[string]int{}
	for key := range keys.Range {
		if key != "" {
			kinds[strings.SplitAfter(key.(string), "auto-")[0]]++
		}
	}
	equal(t, kinds, map[string]int{client.Board(): 1, "auto-": 5})
}

func TestOneScheduleNameOnSeveralBoardsMakesSeveralSchedules(t *testing.T) {
	t.Parallel()
	ctx, client := setUp(t)
	boards := []string{client.Board(), client.Board() + "-2", client.Board() + "-3"}
	for _, board := range boards {
		schedule := jobboard.Schedule{Every: time.Hour, Job: echo.Job(board, jobboard.Board(board))}
		must(client.WithBoard(board).SetSchedule(ctx, "nightly", schedule))
	}
	for _, board := range boards {
		equal(t, string(must(client.WithBoard(board).Schedule(ctx, "nightly")).Job.Details()), `"`+board+`"`)
	}
}

func TestACountAsksForNoDetails(t *testing.T) {
	t.Parallel()
	var asked effects
	ctx, client := setUp(t, through(t, func(w http.ResponseWriter, r *http.Request, node http.Handler) {
		if strings.HasSuffix(r.URL.Path, "/jobs") {
			asked.add(r.Header.Get("Prefer"))
		}
		node.ServeHTTP(w, r)
	}))
	must(echo.Post(ctx, client, "large"))
	equal(t, must(client.Count(ctx, jobboard.CountQuery{Filter: "name=echo"})), 1)
	contains(t, asked.String(), "return=minimal")
}
