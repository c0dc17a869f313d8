package jobboard_test

import (
	"bytes"
	"context"
	"io"
	"log/slog"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"jobboard.example/jobboard.git/Clients/go/jobboard"
)

// logBook collects the log of a client.
type logBook struct {
	mu   sync.Mutex
	text strings.Builder
}

func (l *logBook) Write(line []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(line)
}

func (l *logBook) count(part string) int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return strings.Count(l.text.String(), part)
}

func (l *logBook) attach(config *jobboard.Config) {
	config.Logger = slog.New(slog.NewTextHandler(l, nil))
}

// administer sends a request that the library has no call for.
func administer(t *testing.T, client *jobboard.Client, path, body string) {
	t.Helper()
	response := must(http.Post(nodeURL+"/v1/boards/"+client.Board()+path, "application/json", strings.NewReader(body)))
	defer response.Body.Close()
	if response.StatusCode/100 != 2 {
		t.Fatalf("%s", must(io.ReadAll(response.Body)))
	}
}

func startFor[D any](t *testing.T, client *jobboard.Client, name string, handler func(context.Context, D) (any, error)) func() {
	worker := newWorker(client)
	jobboard.NewTask[D, any](name).Handle(worker, func(ctx context.Context, job *jobboard.Job[D]) (any, error) {
		return handler(ctx, job.Details)
	})
	return start(t, worker)
}

func returning[D any](result any) func(context.Context, D) (any, error) {
	return func(context.Context, D) (any, error) { return result, nil }
}

func TestAJobOfAnotherServiceIsLeftToItWithoutADelay(t *testing.T) {
	t.Parallel()
	var log logBook
	ctx, client := setUp(t, log.attach)
	foreign := must(echo.Post(ctx, client, nil))
	startFor(t, client, "own", returning[any]("own"))
	own := jobboard.NewTask[any, any]("own")
	for range 3 {
		must(must(own.Post(ctx, client, nil, jobboard.WithPriority(jobboard.Low))).Result(ctx))
	}
	eventually(t, "the job's return", func() bool { return must(foreign.Job(ctx)).State == jobboard.Unclaimed })
	job := must(foreign.Job(ctx))
	equal(t, []any{job.NotBefore.IsZero(), job.Claims, log.count("left to other workers") > 0}, []any{true, 0, true})
	startFor(t, client, "echo", returning[any]("echo"))
	equal(t, must(foreign.Result(ctx)), "echo")
}

func TestAnUnknownJobIsDelayedIfTheClusterRefusesTheWorkersNames(t *testing.T) {
	const refusal = `{"code": "invalid_argument", "key": "operations[1].names", "outcome": "not_applied", "message": "no"}`
	ctx, client := setUp(t, refusing(t, `"names"`, http.StatusBadRequest, refusal))
	own := must(jobboard.NewTask[any, any]("own").Post(ctx, client, nil))
	foreign := must(echo.Post(ctx, client, nil))
	startFor(t, client, "own", returning[any]("own"))
	eventually(t, "the delay", func() bool { return !must(foreign.Job(ctx)).NotBefore.IsZero() })
	must(own.Result(ctx))
	equal(t, []int{must(foreign.Job(ctx)).Failures, must(own.Job(ctx)).Failures}, []int{0, 0})
}

func TestAJobThatHasPolledForLongStillGetsItsHourAndKeepsItsCheckpoint(t *testing.T) {
	t.Parallel()
	ctx, client := setUp(t)
	const maxPolls = 360
	handle := must(echo.Post(ctx, client, "text"))
	awaitDelay := func(claims int) (job *jobboard.JobInfo) {
		eventually(t, "the delay", func() bool {
			job = must(handle.Job(ctx))
			return job.Claims == claims && job.State != jobboard.Claimed
		})
		equal(t, job.State, jobboard.Unclaimed)
		return job
	}
	wake := func() { administer(t, client, "/jobs/"+handle.UUID+"/set", `{"not_before": "2000-01-01T00:00:00Z"}`) }
	poll := func(ctx context.Context, _ string) (any, error) {
		switch job := jobboard.CurrentJob(ctx); {
		case job.Claims < maxPolls:
			return nil, jobboard.Retry(0)
		case job.Claims > maxPolls:
			row, _, err := jobboard.LoadCheckpoint[string](ctx)
			return []any{row, bytes.Contains(job.Checkpoint, []byte("misfit"))}, err
		}
		is(t, jobboard.SaveCheckpoint(ctx, "row 7"), nil)
		return nil, jobboard.Retry(time.Hour)
	}
	stop := startFor(t, client, "echo", poll)
	awaitDelay(maxPolls)
	stop()

	stop = startFor(t, client, "echo", returning[int](nil))
	wake()
	awaitDelay(maxPolls + 1)
	wake()
	contains(t, string(awaitDelay(maxPolls+2).Checkpoint), `"$misfit":{"count":2,"claims":362}`)
	stop()

	startFor(t, client, "echo", poll)
	wake()
	equal(t, must(handle.Result(ctx)), []any{"row 7", false})
}

func TestAnOutcomeThatIsTooLargeForTheCheckpointWaitsForItsQuotaInTheWorker(t *testing.T) {
	t.Parallel()
	var log logBook
	ctx, client := setUp(t, log.attach)
	is(t, client.SetGroup(ctx, jobboard.GroupPolicy{Pattern: "full", MaxJobs: jobboard.NoJobs}), nil)
	var runs atomic.Int64
	startFor(t, client, "echo", func(ctx context.Context, isLarge bool) (any, error) {
		if !isLarge {
			return "small", nil
		}
		next := echo.Job(strings.Repeat("x", 100<<10), jobboard.Group("full"), jobboard.Delay(time.Hour))
		return runs.Add(1), jobboard.FollowUp(ctx, next)
	})
	large := must(echo.Post(ctx, client, true))
	eventually(t, "the refusal", func() bool { return log.count("keeps it and retries") > 0 || runs.Load() > 1 })
	equal(t, must(must(echo.Post(ctx, client, false)).Result(ctx)), "small")
	is(t, client.DeleteGroup(ctx, "full"), nil)
	must(large.Result(ctx))
	job := must(large.Job(ctx))
	equal(t, []int{int(runs.Load()), job.Failures, len(job.FollowUps), log.count("keeps it and retries")}, []int{1, 0, 1, 1})
}

func TestAStepThatItsHandlerHasGivenUpIsRepeatedByTheSameWorker(t *testing.T) {
	t.Parallel()
	var log logBook
	ctx, client := setUp(t, log.attach)
	worker := jobboard.NewWorker(client, jobboard.WorkerConfig{TTL: timeout, Concurrency: 1})
	worker.SetStepGrace(10 * time.Millisecond)
	hang := make(chan struct{})
	defer close(hang)
	echo.Handle(worker, func(ctx context.Context, job *job) (any, error) {
		if job.Failures > 0 {
			return jobboard.Step(ctx, "call", func(context.Context) (string, error) { return "second", nil })
		}
		limited, giveUp := context.WithCancel(ctx)
		go jobboard.Step(limited, "call", func(context.Context) (string, error) { giveUp(); <-hang; return "first", nil })
		<-limited.Done()
		return nil, errBoom
	}, jobboard.Backoff(0, 0))
	start(t, worker)
	equal(t, must(must(echo.Post(ctx, client, nil)).Result(ctx)), "second")
	equal(t, log.count("steps=[call]"), 2)
}

func TestAStepWhoseResultWasNotJSONNamesTheCommandThatRepeatsIt(t *testing.T) {
	t.Parallel()
	ctx, client := setUp(t)
	var isCorrected atomic.Bool
	startFor(t, client, "echo", func(ctx context.Context, _ any) (any, error) {
		return jobboard.Step(ctx, "-Ann's hook", func(context.Context) (any, error) {
			if isCorrected.Load() {
				return "sent", nil
			}
			return &http.Response{Request: &http.Request{}}, nil
		})
	})
	handle := must(echo.Post(ctx, client, nil))
	_, command, _ := strings.Cut(trashed(ctx, t, handle).LastFailure, "return only plain data that later steps need")
	_, command, _ = strings.Cut(command, "run: ")
	isCorrected.Store(true)
	is(t, client.Restore(ctx, handle.UUID, jobboard.RestoreOptions{}), nil)
	contains(t, trashed(ctx, t, handle).LastFailure, "has run before", command)

	shell := exec.Command("sh", "-c", `jobboard() { command "${JOBBOARD:-jobboard}" "$@"; }; `+command)
	shell.Env = append(os.Environ(), "JOBBOARD_NODES="+nodeAddress)
	if output, err := shell.CombinedOutput(); err != nil || command == "" {
		t.Fatalf("%s: %v: %s", command, err, output)
	}
	equal(t, must(handle.Result(ctx)), "sent")
}

func TestTheFirstFollowUpBeyondTheLimitIsWarnedOfAtOnce(t *testing.T) {
	t.Parallel()
	var log logBook
	ctx, client := setUp(t, log.attach)
	startFor(t, client, "echo", func(ctx context.Context, _ any) (any, error) {
		for i := 1; i <= 4098; i++ {
			if err := jobboard.FollowUp(ctx, echo.Job(nil)); err != nil || log.count("too many") != min(i/4097, 1) {
				t.Errorf("follow-up %d: %v", i, err)
				break
			}
		}
		return nil, nil
	})
	contains(t, trashed(ctx, t, must(echo.Post(ctx, client, nil))).LastFailure, "refused the outcome")
}

func TestAGroupGoesOnWhileALargeOutcomeWaitsForItsQuota(t *testing.T) {
	t.Parallel()
	ctx, client := setUp(t)
	equal(t, client.SetGroup(ctx, jobboard.GroupPolicy{Pattern: "site", Running: 1, MaxJobs: 3}), nil)
	crawl := jobboard.NewTask[string, any]("crawl", jobboard.Group("site"), jobboard.MaxFailures(3))
	var runs atomic.Int32
	worker := newWorker(client)
	crawl.Handle(worker, func(ctx context.Context, job *jobboard.Job[string]) (any, error) {
		if job.Details != "index" {
			return nil, nil
		}
		// These claims must not shorten the outcome's wait.
		if job.Claims <= 8 {
			return nil, jobboard.Retry(0)
		}
		runs.Add(1)
		must(client.Post(ctx, crawl.Job("a"), crawl.Job("b")))
		page := crawl.Job(strings.Repeat("x", 40_000))
		return nil, jobboard.FollowUp(ctx, page, page)
	})
	posted := must(client.Post(ctx, crawl.Job("index")))
	start(t, worker)
	index := crawl.Lookup(client, posted[0].UUID)
	must(index.Result(ctx))
	equal(t, []any{runs.Load(), must(index.Job(ctx)).Failures}, []any{int32(1), 0})
}

func TestARefusedOutcomeThatNoStepTakesTrashesItsJob(t *testing.T) {
	t.Parallel()
	ctx, client := setUp(t)
	is(t, client.SetGroup(ctx, jobboard.GroupPolicy{Pattern: "full", MaxJobs: jobboard.NoJobs}), nil)
	start(t, workerWith(client, func(ctx context.Context, _ *job) (any, error) {
		next := echo.Job(strings.Repeat("x", 600<<10), jobboard.Group("full"))
		return nil, jobboard.FollowUp(ctx, next, next)
	}))
	// So short a claim leaves the worker no time to wait for the quota.
	job := when(ctx, t, must(echo.Post(ctx, client, nil, jobboard.MaxRun(30*time.Second))), isHeldOrFailed)
	equal(t, []any{job.State, job.Claims}, []any{jobboard.Trashed, 1})
	contains(t, job.LastFailure, "can't be stored")
}
