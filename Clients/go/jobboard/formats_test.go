package jobboard_test

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"testing"
	"time"

	"jobboard.example/jobboard.git/Clients/go/jobboard"
)

func isTooOld(t *testing.T, err error) {
	t.Helper()
	is(t, err, jobboard.ErrUnsupported)
	contains(t, err.Error(), "this cluster is older than format 6; upgrade its nodes to 0.6.0 and run "+
		"'jobboard upgrade finalize'")
}

func TestAnOlderClusterThatRefusesTheLibrarysKeyGetsOneLine(t *testing.T) {
	const mark = "max_failures_is_default"
	for name, send := range map[string]func(context.Context, *jobboard.Client, jobboard.NewJob) error{
		"Post": func(ctx context.Context, c *jobboard.Client, job jobboard.NewJob) error {
			_, err := c.Post(ctx, job)
			return err
		},
		"PostOnce": func(ctx context.Context, c *jobboard.Client, job jobboard.NewJob) error {
			_, err := c.PostOnce(ctx, c.Board(), job)
			return err
		},
		"SetSchedule": func(ctx context.Context, c *jobboard.Client, job jobboard.NewJob) error {
			_, err := c.SetSchedule(ctx, "daily", jobboard.Schedule{Job: job, Every: 24 * time.Hour})
			return err
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			ctx, client := setUp(t, through(t, func(w http.ResponseWriter, r *http.Request, node http.Handler) {
				// The node refuses this key as an older one refuses the mark.
				body := bytes.ReplaceAll(must(io.ReadAll(r.Body)), []byte(mark), []byte("old."+mark))
				r.Body, r.ContentLength = io.NopCloser(bytes.NewReader(body)), int64(len(body))
				node.ServeHTTP(w, r)
			}))
			job := echo.Job(nil, jobboard.MaxFailures(3), jobboard.OnTrash(echo.Job(nil)))
			isTooOld(t, send(ctx, client, job))
		})
	}
}

func TestAWorkerWithBoardsInOrderStopsAtAnOlderNode(t *testing.T) {
	t.Parallel()
	const refusal = `{"code": "invalid_argument", "outcome": "not_applied", "key": "in_order", "message": "unknown key"}`
	ctx, client := setUp(t, refusing(t, `"in_order"`, http.StatusBadRequest, refusal))
	worker := jobboard.NewWorker(client, jobboard.WorkerConfig{TTL: timeout, InOrder: []string{"a", "b"}})
	echo.Handle(worker, nil)
	isTooOld(t, worker.Run(ctx))
}

func TestAWorkerGivesAnOlderClusterItsJobsBackUnstartedAndStops(t *testing.T) {
	t.Parallel()
	ctx, client := setUp(t, through(t, func(w http.ResponseWriter, r *http.Request, node http.Handler) {
		r.Header.Set("Jobboard-Steps-Version", "2")
		node.ServeHTTP(w, r)
	}))
	must(client.Post(ctx, echo.Job(1), echo.Job(2)))
	var e effects
	isTooOld(t, workerWith(client, func(context.Context, *job) (any, error) { return e.add("run"), nil }).Run(ctx))
	var states []any
	for _, job := range collect(client.Jobs(ctx, jobboard.JobQuery{})) {
		states = append(states, job.State, job.Claims)
	}
	equal(t, []any{e.String(), states}, []any{"", []any{jobboard.Unclaimed, 0, jobboard.Unclaimed, 0}})
}

func TestTheClustersOwnUnsupportedPassesThrough(t *testing.T) {
	t.Parallel()
	const refusal = `{"code": "unsupported", "outcome": "not_applied", "message": "this needs format 7"}`
	ctx, client := setUp(t, refusing(t, `"post"`, http.StatusNotImplemented, refusal))
	_, err := echo.Post(ctx, client, nil)
	is(t, err, jobboard.ErrUnsupported)
	contains(t, err.Error(), "this needs format 7")
}
