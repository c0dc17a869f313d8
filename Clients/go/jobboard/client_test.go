package jobboard_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"math"
	"net/http"
	"net/http/httptest"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"jobboard.example/jobboard.git/Clients/go/jobboard"
)

func TestLargeIntegersAndMarkupArriveUnchanged(t *testing.T) {
	t.Parallel()
	ctx, client := setUp(t)
	worker := newWorker(client)
	echo.Handle(worker, func(ctx context.Context, job *job) (any, error) {
		return jobboard.Step(ctx, "<a&b>", func(context.Context) (any, error) { return job.Details, nil })
	})
	start(t, worker)
	details := []any{uint64(math.MaxUint64), int64(-9007199254740993), "<b>&é"}
	const text = `[18446744073709551615,-9007199254740993,"<b>&é"]`
	waiting := must(echo.Post(ctx, client, details, jobboard.Delay(time.Hour), jobboard.OnTrash(echo.Job(details))))
	stored := must(waiting.Job(ctx))
	equal(t, []string{string(stored.RawDetails), string(stored.OnTrash.Details())}, []string{text, text})

	handle := must(echo.Post(ctx, client, details))
	equal(t, must(handle.Result(ctx)), []any{json.Number("18446744073709551615"), json.Number("-9007199254740993"), "<b>&é"})
	equal(t, string(must(client.Result(ctx, handle.UUID))), text)
	equal(t, collect(client.Steps(ctx, handle.UUID))[0].Name, "<a&b>")
}

func TestInvalidJobsAreRefusedWithoutAnEffect(t *testing.T) {
	t.Parallel()
	ctx, client := setUp(t)
	for _, each := range []struct {
		job  jobboard.NewJob
		code jobboard.Code
	}{
		{echo.Job(make(chan int)), jobboard.ErrInvalidArgument},
		{echo.Job(math.NaN()), jobboard.ErrInvalidArgument},
		{echo.Job(strings.Repeat("x", 1<<20)), jobboard.ErrTooLarge},
		{echo.Job(1, jobboard.Key("\xff")), jobboard.ErrInvalidArgument},
		{echo.Job(1, jobboard.Key("")), jobboard.ErrInvalidArgument},
		{echo.Job(1, jobboard.MaxRun(-time.Second)), jobboard.ErrInvalidArgument},
		{echo.Job(1, jobboard.OnTrash(echo.Job(func() {}))), jobboard.ErrInvalidArgument},
		{echo.Job(1, jobboard.Board("other")), jobboard.ErrInvalidArgument},
		{echo.Job(1, jobboard.OnTrash(echo.Job(2, jobboard.Board("other")))), jobboard.ErrInvalidArgument},
		{echo.Job(1, jobboard.ExpiresAfter(60)), jobboard.ErrInvalidArgument},
		{jobboard.NewJob{}, jobboard.ErrInvalidArgument},
	} {
		_, err := client.Post(ctx, echo.Job("valid"), each.job)
		is(t, err, each.code)
	}
	equal(t, len(collect(client.Jobs(ctx, jobboard.JobQuery{}))), 0)
	_, err := client.Job(ctx, "../../status")
	is(t, err, jobboard.ErrInvalidArgument)
	_, err = client.WithBoard("a/b").Schedule(ctx, "nightly")
	is(t, err, jobboard.ErrInvalidArgument)
}

func TestPostsShareExchangesAndFailAlone(t *testing.T) {
	t.Parallel()
	const count = 200
	var maxShared atomic.Int64
	release := make(chan struct{})
	ctx, client := setUp(t, through(t, func(w http.ResponseWriter, r *http.Request, node http.Handler) {
		body := must(io.ReadAll(r.Body))
		if shared := int64(bytes.Count(body, []byte(`"post"`))); shared > 1 && maxShared.CompareAndSwap(0, shared) {
			close(release)
		}
		<-release
		r.Body = io.NopCloser(bytes.NewReader(body))
		node.ServeHTTP(w, r)
	}))
	// Too deep for the node's parser, which may refuse the whole request for that.
	deep := json.RawMessage(strings.Repeat("[", 1000) + strings.Repeat("]", 1000))
	errs := make([]error, count)
	var posts sync.WaitGroup
	for i := range count {
		posts.Add(1)
		go func() {
			defer posts.Done()
			if i%50 == 25 {
				_, errs[i] = echo.Post(ctx, client, deep)
			} else {
				_, errs[i] = echo.Post(ctx, client, i)
			}
		}()
	}
	posts.Wait()
	for i, err := range errs {
		equal(t, err != nil, i%50 == 25)
	}
	equal(t, len(collect(client.Jobs(ctx, jobboard.JobQuery{}))), count-4)
}

func TestACancelledCallSaysWhetherItMayHaveActed(t *testing.T) {
	t.Parallel()
	arrived := make(chan struct{}, 100)
	ctx, client := setUp(t, through(t, func(_ http.ResponseWriter, r *http.Request, _ http.Handler) {
		_, _ = io.ReadAll(r.Body)
		arrived <- struct{}{}
		<-r.Context().Done()
	}))
	ctx, cancel := context.WithCancelCause(ctx)
	go func() { <-arrived; cancel(errBoom) }()
	for _, outcome := range []jobboard.Outcome{jobboard.OutcomeUnknown, jobboard.NotApplied} {
		_, err := echo.Post(ctx, client, 1)
		is(t, err, context.Canceled)
		is(t, err, errBoom)
		var failure *jobboard.Error
		equal(t, errors.As(err, &failure), true)
		equal(t, []any{failure.Code, failure.Outcome}, []any{jobboard.ErrInterrupted, outcome})
	}
}

func TestLostAnswersHaveNoSecondEffect(t *testing.T) {
	t.Parallel()
	var exchanges, sessions atomic.Int64
	ctx, client := setUp(t, through(t, func(w http.ResponseWriter, r *http.Request, node http.Handler) {
		if r.URL.Path == "/v1/exchange/sessions" {
			sessions.Add(1)
		}
		if r.URL.Path == "/v1/exchange" && exchanges.Add(1)%4 == 0 {
			node.ServeHTTP(httptest.NewRecorder(), r)
			panic(http.ErrAbortHandler)
		}
		node.ServeHTTP(w, r)
	}))
	handle := must(echo.Post(ctx, client, nil))
	equal(t, sessions.Load(), int64(0))
	for i := range 40 {
		is(t, handle.Signal(ctx, "tick", i), nil)
	}
	equal(t, len(must(handle.Job(ctx)).Signals), 40)
}

func TestPostOnceHasOneEffect(t *testing.T) {
	t.Parallel()
	ctx, client := setUp(t)
	key := "key-of-" + client.Board()
	equal(t, must(client.PostOnce(ctx, key, echo.Job(1))), must(client.PostOnce(ctx, key, echo.Job(1))))
	_, err := client.PostOnce(ctx, key, echo.Job(2))
	is(t, err, jobboard.ErrIdempotencyKeyReused)
	equal(t, len(collect(client.Jobs(ctx, jobboard.JobQuery{}))), 1)
}

func TestListsFollowTheirPagesAndFilters(t *testing.T) {
	t.Parallel()
	ctx, client := setUp(t)
	jobs := make([]jobboard.NewJob, 1001)
	for i := range jobs {
		jobs[i] = echo.Job(i)
	}
	jobs[1000] = jobs[1000].With(jobboard.Tags("last"), jobboard.Key("a b&c"))
	last := must(client.Post(ctx, jobs...))[1000].UUID
	equal(t, len(collect(client.Jobs(ctx, jobboard.JobQuery{States: []jobboard.State{jobboard.Unclaimed}}))), 1001)
	for _, query := range []jobboard.JobQuery{{Tag: "last"}, {Key: "a b&c"}, {Filter: "tag=last"}, {Name: "echo", Newest: true}} {
		for job, err := range client.Jobs(ctx, query) {
			equal(t, must(job, err).UUID, last)
			break
		}
	}
	is(t, client.Cancel(ctx, last), nil)
	for event, err := range client.Watch(ctx, jobboard.EventQuery{From: "0", Kinds: []string{"TRASHED", "FAILED"}, UUID: last}) {
		equal(t, must(event, err).Kind, "TRASHED")
		break
	}
	_, err := echo.Lookup(client, last).Result(ctx)
	is(t, err, jobboard.ErrJobCancelled)
}

func TestSchedulesComeBackAsTheyWereSet(t *testing.T) {
	t.Parallel()
	ctx, client := setUp(t)
	schedule := jobboard.Schedule{Job: echo.Job("<x>"), Every: 24 * time.Hour, Jitter: time.Minute, Overlap: jobboard.OverlapSkip}
	must(client.SetSchedule(ctx, "nightly", schedule))
	found := collect(client.Schedules(ctx))[0]
	equal(t, found.Name, "nightly")
	equal(t, []any{found.Every, found.Jitter, found.Overlap}, []any{schedule.Every, schedule.Jitter, schedule.Overlap})
	equal(t, string(must(client.SetSchedule(ctx, "nightly", found.Schedule)).Job.Details()), `"<x>"`)
	is(t, client.DeleteSchedule(ctx, "nightly"), nil)
	is(t, client.DeleteSchedule(ctx, "nightly"), jobboard.ErrNotFound)
}

// goroutines returns the stacks of those that the library or its connections have started.
func goroutines() (stacks []string) {
	all := make([]byte, 4<<20)
	for _, stack := range strings.Split(string(all[:runtime.Stack(all, true)]), "\n\n") {
		if strings.Contains(stack, "Clients/go/jobboard.") || strings.Contains(stack, "net/http.") {
			stacks = append(stacks, stack)
		}
	}
	return stacks
}

// It is not parallel, so that no other test has goroutines.
func TestNoGoroutineOutlivesClose(t *testing.T) {
	ctx, client := setUp(t, func(config *jobboard.Config) {
		config.URLs = []string{nodeURL, strings.Replace(nodeURL, "127.0.0.1", "localhost", 1)}
	})
	worker := newWorker(client)
	started := make(chan struct{}, 100)
	echo.Handle(worker, func(ctx context.Context, job *job) (any, error) {
		if job.Details == "hang" {
			started <- struct{}{}
			<-ctx.Done()
		}
		return jobboard.Step(ctx, "one", func(context.Context) (int, error) { return 1, nil })
	}, jobboard.TimeLimit(time.Hour))
	ended := make(chan error, 3)
	go func() { ended <- worker.Run(ctx) }()
	for range 20 {
		must(must(echo.Post(ctx, client, nil)).Result(ctx))
	}
	hanging := must(echo.Post(ctx, client, "hang"))
	<-started
	go func() { _, err := hanging.Result(ctx); ended <- err }()
	go func() {
		for _, err := range client.Watch(ctx, jobboard.EventQuery{Kinds: []string{"PURGED"}}) {
			ended <- err
		}
	}()
	equal(t, len(goroutines()) > 0, true)

	is(t, client.Close(), nil)
	for range 3 {
		is(t, <-ended, jobboard.ErrClosed)
	}
	// Those that have done their last work may not have exited yet. An idle connection would last much longer than this.
	for tries := 0; tries < 1000 && len(goroutines()) > 0; tries++ {
		time.Sleep(10 * time.Millisecond)
	}
	equal(t, goroutines(), []string(nil))
	_, err := echo.Post(ctx, client, nil)
	is(t, err, jobboard.ErrClosed)
	is(t, worker.Run(ctx), jobboard.ErrClosed)
}
