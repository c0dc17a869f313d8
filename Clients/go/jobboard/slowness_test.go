package jobboard_test

import (
	"bytes"
	"context"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"jobboard.example/jobboard.git/Clients/go/jobboard"
)

// refusingLate answers the first request with the text once its copy has come, and those that come after `meanwhile`.
func refusingLate(t *testing.T, text string, meanwhile func()) func(*jobboard.Config) {
	var count atomic.Int64
	var isOver atomic.Bool
	return through(t, func(w http.ResponseWriter, r *http.Request, node http.Handler) {
		if !strings.Contains(r.URL.Path+bodyOf(r), text) || isOver.Load() {
			node.ServeHTTP(w, r)
			return
		}
		if count.Add(1) > 1 {
			hang(r)
			return
		}
		refusal := httptest.NewRecorder()
		node.ServeHTTP(refusal, r)
		eventually(t, "a copy", func() bool { return count.Load() > 1 })
		meanwhile()
		isOver.Store(true)
		w.WriteHeader(refusal.Code)
		w.Write(refusal.Body.Bytes())
	})
}

func TestARefusalThatACopyCouldOvertakeIsAskedForOnceMore(t *testing.T) {
	t.Parallel()
	ctx, client := setUp(t, refusingLate(t, "signal", func() {}))
	failedWith(t, client.SignalKey(ctx, "absent", "tick", nil), jobboard.ErrNotFound, jobboard.NotApplied)
	const uuid = "0192f0c1-2f7a-4c3e-9d7b-5a1e0b6c4d21"
	ctx, client = setUp(t, refusingLate(t, "cancel", func() {}))
	failedWith(t, client.Cancel(ctx, uuid), jobboard.ErrNotFound, jobboard.OutcomeUnknown)

	ctx, direct := setUp(t)
	post := func() { must(echo.Post(ctx, direct, nil, jobboard.Key("late"))) }
	_, client = setUp(t, refusingLate(t, "signal", post))
	equal(t, client.WithBoard(direct.Board()).SignalKey(ctx, "late", "tick", nil), nil)
}

func TestTheRefusalOfACopyIsUncertainIfTheClusterDoesNotKeepIt(t *testing.T) {
	t.Parallel()
	var count atomic.Int64
	ctx, client := setUp(t, through(t, func(w http.ResponseWriter, r *http.Request, node http.Handler) {
		if !strings.Contains(bodyOf(r), "signal") {
			node.ServeHTTP(w, r)
		} else if count.Add(1) == 1 {
			hang(r)
		} else {
			w.Write([]byte(`{"outcomes": [{"error": {"code": "not_found", "outcome": "not_applied", "message": "no"}}]}`))
		}
	}))
	failedWith(t, client.SignalKey(ctx, "absent", "tick", nil), jobboard.ErrNotFound, jobboard.OutcomeUnknown)
}

func TestAClaimMayTakeFarLongerThanItsSliceAndTheLimitOfAnAttempt(t *testing.T) {
	t.Parallel()
	ctx, direct := setUp(t)
	_, client := setUp(t, through(t, func(w http.ResponseWriter, r *http.Request, node http.Handler) {
		bodyOf(r)
		if r.URL.Path == "/v1/claim" {
			time.Sleep(1500 * time.Millisecond)
		}
		node.ServeHTTP(w, r)
	}), func(c *jobboard.Config) {
		c.Board = direct.Board()
		c.Timeout = 1500 * time.Millisecond
	})
	handle := must(echo.Post(ctx, direct, nil))
	worker := newWorker(client)
	echo.Handle(worker, func(context.Context, *job) (any, error) { return nil, nil })
	start(t, worker)
	must(handle.Result(ctx))
}

func TestTheJobsOfAnOverdueClaimAreKeptWhileItsAnswerArrives(t *testing.T) {
	t.Parallel()
	var claims atomic.Int64
	var isOverdue, hasBegun, hasAbandoned atomic.Bool
	ctx, client := setUp(t, through(t, func(w http.ResponseWriter, r *http.Request, node http.Handler) {
		if strings.Contains(bodyOf(r), `"abandon"`) {
			hasAbandoned.Store(true)
		}
		if r.Method == http.MethodPut && strings.HasPrefix(r.URL.Path, "/v1/sessions/") {
			isOverdue.Store(true)
			eventually(t, "the answer's beginning", hasBegun.Load)
		}
		if r.URL.Path != "/v1/claim" || claims.Add(1) > 1 {
			node.ServeHTTP(w, r)
			return
		}
		answer := httptest.NewRecorder()
		node.ServeHTTP(answer, r)
		eventually(t, "a heartbeat", isOverdue.Load)
		// More than the buffers take, so the client has read some.
		w.Write(bytes.Repeat([]byte(" "), 16<<20))
		hasBegun.Store(true)
		eventually(t, "the next claim", func() bool { return claims.Load() > 1 })
		w.Write(answer.Body.Bytes())
	}))
	handle := must(echo.Post(ctx, client, nil))
	worker := newWorker(client)
	echo.Handle(worker, func(context.Context, *job) (any, error) { return nil, nil })
	start(t, worker)
	must(handle.Result(ctx))
	equal(t, hasAbandoned.Load(), false)
}

func TestAnIdleWorkerOnALinkWithALongDelayStopsTakingItsClaimsForLost(t *testing.T) {
	t.Parallel()
	var waitsInARow atomic.Int64
	_, client := setUp(t, through(t, func(w http.ResponseWriter, r *http.Request, node http.Handler) {
		if r.URL.Path == "/v1/claim" {
			// The claim after an overdue one doesn't wait.
			waitsInARow.Add(1)
			if strings.Contains(bodyOf(r), `"wait_ms":0`) {
				waitsInARow.Store(0)
			}
			time.Sleep(400 * time.Millisecond)
		}
		node.ServeHTTP(w, r)
	}))
	worker := newWorker(client)
	echo.Handle(worker, func(context.Context, *job) (any, error) { return nil, nil })
	start(t, worker)
	eventually(t, "two waiting claims in a row", func() bool { return waitsInARow.Load() > 1 })
}

func TestALargePostPassesAProxyThatRefusesExpect(t *testing.T) {
	t.Parallel()
	for _, answers := range []bool{true, false} {
		ctx, client := setUp(t, through(t, func(w http.ResponseWriter, r *http.Request, node http.Handler) {
			if r.Header.Get("Expect") == "" {
				node.ServeHTTP(w, r)
			} else if answers {
				w.WriteHeader(http.StatusExpectationFailed)
			} else {
				panic(http.ErrAbortHandler)
			}
		}))
		must(echo.Post(ctx, client, strings.Repeat("x", 100_000)))
		equal(t, len(collect(client.Jobs(ctx, jobboard.JobQuery{}))), 1)
	}
}

func TestAFirstLargePostTriesOneOfThePooledConnectionsThatFallSilent(t *testing.T) {
	t.Parallel()
	var pooled, tried diary
	isOver := make(chan struct{})
	defer close(isOver)
	ctx, client := setUp(t, through(t, func(w http.ResponseWriter, r *http.Request, node http.Handler) {
		if r.Method == http.MethodGet {
			pooled.add(r.RemoteAddr)
			eventually(t, "a full pool", func() bool { return len(pooled.all()) >= 4 })
		} else if slices.Contains(pooled.all(), r.RemoteAddr) {
			tried.add(r.RemoteAddr)
			<-isOver
			return
		}
		node.ServeHTTP(w, r)
	}))
	together(4, func(int) { collect(client.Jobs(ctx, jobboard.JobQuery{})) })
	must(echo.Post(ctx, client, strings.Repeat("x", 900_000)))
	equal(t, max(len(tried.all()), 1), 1)
}
