package jobboard_test

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"jobboard.example/jobboard.git/Clients/go/jobboard"
)

const chatTurns, turnBytes = 12, 11_000

// longChat is a workflow whose requests pass a proxy.
type longChat struct {
	// onRead answers the worker's reads of the job, unless it returns false. loses says whether to drop an answer.
	onRead func(http.ResponseWriter, *http.Request) bool
	loses  func(answer string) bool

	ctx                 context.Context
	client              *jobboard.Client
	handle              jobboard.JobHandle[any]
	stop                func()
	bytes, reads, steps atomic.Int64
}

func (c *longChat) serve(w http.ResponseWriter, r *http.Request, node http.Handler) {
	if r.Header.Get("Jobboard-Steps-Cache") == "" {
		node.ServeHTTP(w, r)
		return
	}
	if r.Method == http.MethodGet && c.reads.Add(1) > 0 && c.onRead != nil && c.onRead(w, r) {
		return
	}
	answer := httptest.NewRecorder()
	node.ServeHTTP(answer, r)
	if c.loses != nil && c.loses(answer.Body.String()) {
		panic(http.ErrAbortHandler)
	}
	c.bytes.Add(int64(answer.Body.Len()))
	maps.Copy(w.Header(), answer.Header())
	w.WriteHeader(answer.Code)
	_, _ = answer.Body.WriteTo(w)
}

func (c *longChat) begin(t *testing.T, cacheBytes int) {
	t.Parallel()
	c.ctx, c.client = setUp(t, through(t, c.serve))
	worker := workerWith(c.client, func(ctx context.Context, j *job) (any, error) {
		if j.Details != nil {
			return nil, nil
		}
		for _, step := range j.Steps {
			defer clear(step.Value)
		}
		for turn := range chatTurns {
			want := []string{strings.Repeat("x", turnBytes), fmt.Sprint(turn)}
			got, err := jobboard.Step(ctx, want[1], func(context.Context) ([]string, error) { c.steps.Add(1); return want, nil })
			if err == nil && !slices.Equal(got, want) {
				return nil, jobboard.Reject(errBoom)
			}
			clear(got)
			if err := jobboard.Sleep(ctx, "pause", time.Millisecond); err != nil {
				return nil, err
			}
		}
		return []int{len(j.Steps), j.Failures}, nil
	})
	worker.SetCacheBytes(cacheBytes)
	c.stop = start(t, worker)
	c.handle = must(echo.Post(c.ctx, c.client, nil))
}

func (c *longChat) end(t *testing.T) {
	t.Helper()
	equal(t, fmt.Sprint(must(c.handle.Result(c.ctx))), fmt.Sprint([]int{2 * chatTurns, 0}))
	equal(t, c.steps.Load(), int64(chatTurns))
}

func TestAWorkerGetsEachStepOnce(t *testing.T) {
	c := &longChat{}
	c.begin(t, 1<<20)
	c.end(t)
	equal(t, c.reads.Load(), int64(0))
	equal(t, c.bytes.Load()/(chatTurns*turnBytes), int64(1))
}

func TestAWorkerReadsTheStepsThatItHasDropped(t *testing.T) {
	c := &longChat{}
	c.begin(t, (chatTurns-2)*turnBytes)
	c.end(t)
	equal(t, c.reads.Load() > 0, true)
}

func TestAWorkflowGoesOnAfterItsNewStepsWereLost(t *testing.T) {
	var hasLost atomic.Bool
	c := &longChat{loses: func(answer string) bool { return strings.Contains(answer, `"name":"3"`) && !hasLost.Swap(true) }}
	c.begin(t, 1<<20)
	c.end(t)
	equal(t, hasLost.Load(), true)
}

func TestAJobWhoseStepsCannotBeReadGoesBackWithoutAFailure(t *testing.T) {
	var hasFailed atomic.Bool
	c := &longChat{onRead: func(w http.ResponseWriter, _ *http.Request) bool {
		if hasFailed.Swap(true) {
			return false
		}
		http.Error(w, `{"error":{"code":"forbidden","message":"no"}}`, http.StatusForbidden)
		return true
	}}
	c.begin(t, (chatTurns-2)*turnBytes)
	c.end(t)
	equal(t, c.reads.Load() > 1, true)
}

func TestASlowReadOfStepsHoldsUpNeitherOtherJobsNorAStop(t *testing.T) {
	c := &longChat{onRead: func(_ http.ResponseWriter, r *http.Request) bool { <-r.Context().Done(); return true }}
	c.begin(t, 0)
	eventually(t, "a read", func() bool { return c.reads.Load() > 0 })
	must(must(echo.Post(c.ctx, c.client, "other")).Result(c.ctx))
	c.stop()
	found := must(c.handle.Job(c.ctx))
	equal(t, []any{found.State, found.Failures}, []any{jobboard.Unclaimed, 0})
}

func TestAJobThatIsCancelledBeforeItsStepsAreReadDoesNotRun(t *testing.T) {
	cancelled := make(chan struct{})
	c := &longChat{onRead: func(http.ResponseWriter, *http.Request) bool { <-cancelled; return false }}
	c.begin(t, 0)
	eventually(t, "a read", func() bool { return c.reads.Load() > 0 })
	steps := c.steps.Load()
	equal(t, c.handle.Cancel(c.ctx), nil)
	close(cancelled)
	must(must(echo.Post(c.ctx, c.client, "other")).Result(c.ctx))
	c.stop()
	equal(t, c.steps.Load(), steps)
}
