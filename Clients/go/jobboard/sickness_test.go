package jobboard_test

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"jobboard.example/jobboard.git/Clients/go/jobboard"
)

// bodyOf reads a request's body, and leaves it for the node.
func bodyOf(r *http.Request) string {
	body, _ := io.ReadAll(r.Body)
	r.Body = io.NopCloser(bytes.NewReader(body))
	return string(body)
}

// hang returns when the client has closed the connection.
func hang(r *http.Request) {
	bodyOf(r)
	<-r.Context().Done()
}

// diary collects distinct texts from several goroutines, in order.
type diary struct {
	mu    sync.Mutex
	texts []string
}

func (d *diary) add(text string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if !slices.Contains(d.texts, text) {
		d.texts = append(d.texts, text)
	}
}

func (d *diary) all() []string {
	d.mu.Lock()
	defer d.mu.Unlock()
	return slices.Clone(d.texts)
}

func together(count int, do func(int)) {
	var group sync.WaitGroup
	for i := range count {
		group.Add(1)
		go func() { defer group.Done(); do(i) }()
	}
	group.Wait()
}

func TestOfThePooledConnectionsThatFallSilentOneIsTried(t *testing.T) {
	t.Parallel()
	var pooled, tried diary
	ctx, client := setUp(t, through(t, func(w http.ResponseWriter, r *http.Request, node http.Handler) {
		if r.Method == http.MethodGet {
			pooled.add(r.RemoteAddr)
			eventually(t, "a full pool", func() bool { return len(pooled.all()) >= 8 })
		} else if slices.Contains(pooled.all(), r.RemoteAddr) {
			tried.add(r.RemoteAddr)
			node.ServeHTTP(httptest.NewRecorder(), r)
			hang(r)
			return
		}
		node.ServeHTTP(w, r)
	}))
	together(8, func(int) { collect(client.Jobs(ctx, jobboard.JobQuery{})) })
	must(echo.Post(ctx, client, 1))
	must(echo.Post(ctx, client, 2))
	equal(t, []int{max(len(tried.all()), 1), len(collect(client.Jobs(ctx, jobboard.JobQuery{})))}, []int{1, 2})
}

// answeringLate answers the first request with the text once its copy has come, and no other.
func answeringLate(t *testing.T, text string, bodies *diary) func(*jobboard.Config) {
	var count atomic.Int64
	return through(t, func(w http.ResponseWriter, r *http.Request, node http.Handler) {
		if body := bodyOf(r); strings.Contains(body, text) {
			bodies.add(body)
			if count.Add(1) > 1 {
				hang(r)
				return
			}
			eventually(t, "a copy", func() bool { return count.Load() > 1 })
		}
		node.ServeHTTP(w, r)
	})
}

func TestASilentExchangeStaysOpenBesideItsCopiesWhichAreMarkedAsRetries(t *testing.T) {
	t.Parallel()
	var bodies diary
	ctx, client := setUp(t, answeringLate(t, "slow", &bodies))
	for range 17 {
		must(echo.Post(ctx, client, "busy"))
	}
	must(echo.Post(ctx, client, "slow"))
	first := bodies.all()[0]
	equal(t, bodies.all(), []string{first, strings.Replace(first, `"retry":false`, `"retry":true`, 1)})
}

func TestAClientLeavesANodeThatIsSilentOrSick(t *testing.T) {
	t.Parallel()
	for _, isSilent := range []bool{true, false} {
		var met, later diary
		var both jobboard.Config
		for _, name := range []string{"a", "b"} {
			var one jobboard.Config
			through(t, func(w http.ResponseWriter, r *http.Request, node http.Handler) {
				if strings.Contains(bodyOf(r), "second") {
					later.add(name)
				}
				// On a slow machine, the survey may have chosen either.
				if r.Method == http.MethodPost {
					met.add(name)
					if name == met.all()[0] && isSilent {
						hang(r)
						return
					} else if name == met.all()[0] {
						w.Header().Set("Jobboard-Sick", "slow_disk")
					}
				}
				node.ServeHTTP(w, r)
			})(&one)
			both.URLs = append(both.URLs, one.URLs...)
		}
		ctx, client := setUp(t, func(c *jobboard.Config) { c.URLs = both.URLs })
		must(echo.Post(ctx, client, "first"))
		must(echo.Post(ctx, client, "second"))
		equal(t, later.all()[0] == met.all()[0], false)
	}
}

// workThrough runs one job, and returns it with the kinds of request that the worker has made from its first claim on.
func workThrough(t *testing.T, claim func(http.ResponseWriter, *http.Request, http.Handler)) (*jobboard.JobInfo, []string) {
	t.Parallel()
	var asked diary
	ctx, client := setUp(t, through(t, func(w http.ResponseWriter, r *http.Request, node http.Handler) {
		switch body := bodyOf(r); {
		case r.URL.Path == "/v1/claim":
			asked.add(fmt.Sprint("wait ", !strings.Contains(body, `"wait_ms":0`)))
			claim(w, r, node)
			return
		case r.Method == http.MethodPut && strings.HasPrefix(r.URL.Path, "/v1/sessions/"):
			asked.add("heartbeat")
		case strings.Contains(body, `"abandon"`):
			asked.add("abandon")
		}
		node.ServeHTTP(w, r)
	}))
	handle := must(echo.Post(ctx, client, nil))
	worker := newWorker(client)
	echo.Handle(worker, func(context.Context, *job) (any, error) { return nil, nil })
	start(t, worker)
	must(handle.Result(ctx))
	return must(handle.Job(ctx)), asked.all()
}

func TestAJobThatASilentNodeHasClaimedIsAbandonedBeforeTheNextClaim(t *testing.T) {
	var claims atomic.Int64
	job, asked := workThrough(t, func(w http.ResponseWriter, r *http.Request, node http.Handler) {
		if claims.Add(1) > 1 {
			node.ServeHTTP(w, r)
			return
		}
		node.ServeHTTP(httptest.NewRecorder(), r)
		hang(r)
	})
	// On a slow machine, the first heartbeat may come before the claim is made.
	equal(t, asked[:2], []string{"wait true", "heartbeat"})
	equal(t, slices.Contains(asked, "abandon") && slices.Contains(asked, "wait false") && job.Failures == 0, true)
}

func TestTheJobsOfAClaimThatIsMerelySlowAreRun(t *testing.T) {
	// Each claim is served only once the next has begun, so all are overdue.
	var claims atomic.Int64
	job, _ := workThrough(t, func(w http.ResponseWriter, r *http.Request, node http.Handler) {
		own := claims.Add(1)
		eventually(t, "the next claim", func() bool { return claims.Load() > own || r.Context().Err() != nil })
		node.ServeHTTP(w, r)
	})
	equal(t, job.State, jobboard.Complete)
}

func TestAWorkerSendsHeartbeatsBeforeItsFirstJob(t *testing.T) {
	t.Parallel()
	var hasBeaten atomic.Bool
	_, client := setUp(t, through(t, func(w http.ResponseWriter, r *http.Request, node http.Handler) {
		if r.URL.Path == "/v1/claim" {
			// An answer that has begun is not overdue, which would cause a heartbeat too.
			for w.WriteHeader(http.StatusOK); r.Context().Err() == nil; time.Sleep(50 * time.Millisecond) {
				fmt.Fprint(w, strings.Repeat(" ", 8<<10))
			}
			return
		}
		if r.Method == http.MethodPut && strings.HasPrefix(r.URL.Path, "/v1/sessions/") {
			hasBeaten.Store(true)
		}
		node.ServeHTTP(w, r)
	}))
	worker := jobboard.NewWorker(client, jobboard.WorkerConfig{TTL: 3 * time.Second})
	echo.Handle(worker, func(context.Context, *job) (any, error) { return nil, nil })
	start(t, worker)
	eventually(t, "a heartbeat", hasBeaten.Load)
}

func TestTransfersThatFlowOutlastTheTimeoutAndAreNotSentAgain(t *testing.T) {
	t.Parallel()
	var count atomic.Int64
	ctx, client := setUp(t, through(t, func(w http.ResponseWriter, r *http.Request, node http.Handler) {
		count.Add(1)
		// An upload takes the same time, as if its body were still in a buffer.
		isUpload := bodyOf(r) != ""
		for range 60 {
			time.Sleep(20 * time.Millisecond)
			if !isUpload {
				fmt.Fprint(w, strings.Repeat(" ", 16<<10))
			}
		}
		if isUpload {
			node.ServeHTTP(w, r)
		} else {
			fmt.Fprint(w, "{}")
		}
	}), func(c *jobboard.Config) { c.Timeout = time.Second })
	// A slow machine may stall for an attempt's limit, but only a faulty library fails every time.
	eventually(t, "two requests", func() bool {
		count.Store(0)
		handle, err := echo.Post(ctx, client, strings.Repeat("x", 900_000))
		if err == nil {
			_, err = handle.Job(ctx)
		}
		return err == nil && count.Load() == 2
	})
}

func TestManyWaitsForResultsShareConnections(t *testing.T) {
	t.Parallel()
	for _, hasEvents := range []bool{true, false} {
		const count = 200
		var read diary
		var waiting atomic.Int64
		var isWatched atomic.Bool
		ctx, client := setUp(t, through(t, func(w http.ResponseWriter, r *http.Request, node http.Handler) {
			isEvents := strings.HasSuffix(r.URL.Path, "/events")
			waits := r.URL.Query().Has("wait_ms")
			switch {
			case isEvents && !hasEvents:
				refuse(w, http.StatusForbidden, jobboard.ErrForbidden)
				return
			case isEvents:
				isWatched.Store(true)
			case strings.Contains(r.URL.Path, "/jobs/"):
				if waits && !slices.Contains(read.all(), r.URL.Path) {
					waiting.Add(1)
				}
				read.add(r.URL.Path)
			}
			node.ServeHTTP(w, r)
		}))
		posted := must(client.Post(ctx, slices.Repeat([]jobboard.NewJob{echo.Job(nil)}, count)...))
		done := make(chan struct{})
		go func() {
			defer close(done)
			together(count, func(i int) {
				if result, err := client.Result(ctx, strings.ToUpper(posted[i].UUID)); string(result) != "7" {
					t.Errorf("got %s, %v", result, err)
				}
			})
		}()
		eventually(t, "all waits", func() bool { return len(read.all()) == count })
		equal(t, []bool{waiting.Load() < count/2, isWatched.Load()}, []bool{true, hasEvents})
		worker := newWorker(client)
		echo.Handle(worker, func(context.Context, *job) (any, error) { return 7, nil })
		start(t, worker)
		<-done
	}
}

func TestAProxysAnswerIsNamedAndNoRedirectIsFollowed(t *testing.T) {
	t.Parallel()
	for status, cause := range map[int]string{301: "redirects to \"/elsewhere\"", 308: "/elsewhere", 401: "proxy", 404: "proxy"} {
		ctx, client := setUp(t, through(t, func(w http.ResponseWriter, r *http.Request, _ http.Handler) {
			http.Redirect(w, r, "/elsewhere", status)
		}))
		_, err := echo.Post(ctx, client, nil)
		failedWith(t, err, jobboard.ErrBadAnswer, jobboard.OutcomeUnknown)
		contains(t, err.Error(), cause, fmt.Sprint(status))
	}
}
