package jobboard_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"log"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"reflect"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/node"
	"jobboard.example/jobboard.git/Clients/go/jobboard"
)

// timeout is when anything that is awaited counts as stuck, even on an overloaded machine.
const timeout = 5 * time.Minute

var (
	nodeURL, nodeAddress string
	boards               atomic.Int64
	errBoom              = errors.New("boom")
	echo                 = jobboard.NewTask[any, any]("echo")
)

// TestMain starts the node that the examples find in the environment.
func TestMain(m *testing.M) {
	if os.Getenv("URL_BESIDE_PROXY") != "" {
		os.Exit(m.Run())
	}
	n, err := node.Start()
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	defer n.Stop()
	nodeURL, nodeAddress = n.URL, n.Address
	os.Setenv("JOBBOARD_URL", n.URL)
	for _, name := range []string{"JOBBOARD_BOARD", "JOBBOARD_TLS_CA", "JOBBOARD_TOKEN_FILE"} {
		os.Unsetenv(name)
	}
	m.Run()
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func equal(t *testing.T, got, want any) {
	t.Helper()
	if !reflect.DeepEqual(got, want) {
		t.Fatalf("got %#v, want %#v", got, want)
	}
}

func is(t *testing.T, err, target error) {
	t.Helper()
	if !errors.Is(err, target) {
		t.Fatalf("got the error %v, want %v", err, target)
	}
}

func contains(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Fatalf("%q is not in %q", part, text)
		}
	}
}

func eventually(t *testing.T, what string, condition func() bool) {
	t.Helper()
	for end := time.Now().Add(timeout); !condition(); time.Sleep(5 * time.Millisecond) {
		if time.Now().After(end) {
			t.Fatal("timed out: ", what)
		}
	}
}

func collect[T any](items iter.Seq2[T, error]) (all []T) {
	for item, err := range items {
		all = append(all, must(item, err))
	}
	return all
}

// setUp returns a client for an empty board.
func setUp(t *testing.T, changes ...func(*jobboard.Config)) (context.Context, *jobboard.Client) {
	config := jobboard.Config{Board: fmt.Sprint("b", boards.Add(1)), Timeout: timeout}
	config.Logger = slog.New(slog.NewTextHandler(io.Discard, nil))
	for _, change := range changes {
		change(&config)
	}
	client := must(jobboard.NewClient(config))
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	t.Cleanup(func() { cancel(); client.Close() })
	return ctx, client
}

// start runs the worker until the test ends or the result is called.
func start(t *testing.T, worker *jobboard.Worker) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() {
		defer close(done)
		if err := worker.Run(ctx); err != nil {
			t.Error(err)
		}
	}()
	stop = func() { cancel(); <-done }
	t.Cleanup(stop)
	return stop
}

func newWorker(client *jobboard.Client, middleware ...jobboard.Middleware) *jobboard.Worker {
	return jobboard.NewWorker(client, jobboard.WorkerConfig{TTL: timeout, Middleware: middleware})
}

type job = jobboard.Job[any]

// runOne posts a job, and starts a worker with the handler.
func runOne(
	t *testing.T, handler func(context.Context, *job) (any, error), options ...jobboard.HandlerOption,
) (context.Context, jobboard.JobHandle[any]) {
	t.Parallel()
	ctx, client := setUp(t)
	start(t, workerWith(client, handler, options...))
	return ctx, must(echo.Post(ctx, client, nil, jobboard.MaxFailures(2)))
}

// trashed waits until the job is in the trash.
func trashed(ctx context.Context, t *testing.T, handle jobboard.JobHandle[any]) *jobboard.JobInfo {
	t.Helper()
	if result, err := handle.Result(ctx); !errors.As(err, new(*jobboard.JobError)) {
		t.Fatalf("the job is not trashed: %v, %v", result, err)
	}
	return must(handle.Job(ctx))
}

// through puts a proxy between the client and the node.
func through(t *testing.T, serve func(w http.ResponseWriter, r *http.Request, node http.Handler)) func(*jobboard.Config) {
	forward := httputil.NewSingleHostReverseProxy(must(url.Parse(nodeURL)))
	forward.Transport = &http.Transport{DisableKeepAlives: true}
	forward.ErrorLog = log.New(io.Discard, "", 0)
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { serve(w, r, forward) }))
	t.Cleanup(proxy.Close)
	return func(config *jobboard.Config) { config.URLs = []string{proxy.URL} }
}
