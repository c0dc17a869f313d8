package jobboard_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"jobboard.example/jobboard.git/Clients/go/jobboard"
)

func failedWith(t *testing.T, err error, code jobboard.Code, outcome jobboard.Outcome) {
	t.Helper()
	var failure *jobboard.Error
	if !errors.As(err, &failure) || failure.Code != code || failure.Outcome != outcome {
		t.Fatalf("got %#v, want %s with the outcome %s", err, code, outcome)
	}
}

func refuse(w http.ResponseWriter, status int, code jobboard.Code) {
	w.WriteHeader(status)
	fmt.Fprintf(w, `{"error": {"code": %q, "outcome": "not_applied", "message": "no"}}`, string(code))
}

// losingFirst applies the first write, loses its answer, and gives the second a refusal.
// Any refusal but an overload lasts, since the second may be a copy that was sent while the first was slow.
func losingFirst(t *testing.T, status int, code jobboard.Code) func(*jobboard.Config) {
	var writes atomic.Int64
	return through(t, func(w http.ResponseWriter, r *http.Request, node http.Handler) {
		if r.URL.Path != "/v1/exchange" {
			node.ServeHTTP(w, r)
			return
		}
		switch write := writes.Add(1); {
		case write == 1:
			node.ServeHTTP(httptest.NewRecorder(), r)
			panic(http.ErrAbortHandler)
		case write == 2 || code != jobboard.ErrOverloaded:
			refuse(w, status, code)
		default:
			node.ServeHTTP(w, r)
		}
	})
}

// On a connection that it has used before, net/http repeats a request that has an idempotency key, and doesn't say so.
func TestARefusalAfterALostAnswerDoesNotHideTheFirstCopy(t *testing.T) {
	t.Parallel()
	ctx, direct := setUp(t)
	handle := must(echo.Post(ctx, direct, nil))
	signal := func(status int, code jobboard.Code) error {
		_, client := setUp(t, losingFirst(t, status, code), func(c *jobboard.Config) { c.Board = direct.Board() })
		must(client.Job(ctx, handle.UUID))
		return client.Signal(ctx, handle.UUID, "tick", nil)
	}
	is(t, signal(http.StatusTooManyRequests, jobboard.ErrOverloaded), nil)
	equal(t, len(must(handle.Job(ctx)).Signals), 1)
	failedWith(t, signal(http.StatusForbidden, jobboard.ErrForbidden), jobboard.ErrForbidden, jobboard.OutcomeUnknown)
	// As from an older gateway.
	failedWith(t, signal(http.StatusNotFound, jobboard.ErrNotFound), jobboard.ErrUnsupported, jobboard.OutcomeUnknown)
}

func TestCallsThatWaitTheirTurnInAnOutageEndAtTheirTimeout(t *testing.T) {
	t.Parallel()
	const count = 200
	ctx, client := setUp(t, through(t, func(w http.ResponseWriter, r *http.Request, _ http.Handler) {
		_, _ = io.Copy(io.Discard, r.Body)
		refuse(w, http.StatusServiceUnavailable, jobboard.ErrUnavailable)
	}), func(c *jobboard.Config) { c.Timeout = 100 * time.Millisecond })
	// Each fills an exchange.
	large := echo.Job(strings.Repeat("x", 130<<10))
	errs := make(chan error)
	for range count {
		go func() { _, err := client.Post(ctx, large); errs <- err }()
	}
	unsent := 0
	for range count {
		err := <-errs
		is(t, err, jobboard.ErrUnavailable)
		if strings.Contains(err.Error(), "was not sent") {
			failedWith(t, err, jobboard.ErrUnavailable, jobboard.NotApplied)
			unsent++
		}
	}
	equal(t, unsent > 0, true)
}

func TestTextThatIsNotUTF8IsRefusedRatherThanChanged(t *testing.T) {
	t.Parallel()
	ctx, client := setUp(t)
	type hidden struct{ Shown string }
	type file struct {
		hidden
		Skipped string `json:"-"`
		private string
		Names   []*string
		Raw     json.RawMessage
	}
	bad := "caf\xe9"
	for _, job := range []jobboard.NewJob{
		echo.Job(bad), echo.Job(map[string]int{bad: 1}), echo.Job(map[string]any{"a": &file{Names: []*string{nil, &bad}}}),
		echo.Job(file{hidden: hidden{bad}}), echo.Job(1, jobboard.AfterGroup(bad)), echo.Job(1, jobboard.Key(bad)),
	} {
		_, err := client.Post(ctx, job)
		failedWith(t, err, jobboard.ErrInvalidArgument, jobboard.NotApplied)
		contains(t, err.Error(), "UTF-8")
	}
	valid := file{hidden{"\ufffd"}, bad, bad, nil, json.RawMessage(`"\ufffd"`)}
	must(echo.Post(ctx, client, valid, jobboard.Key("caf\ufffd")))
	is(t, client.SignalKey(ctx, bad, "tick", nil), jobboard.ErrInvalidArgument)
}

func TestAURLWithAWrongPathIsNamed(t *testing.T) {
	t.Parallel()
	ctx, client := setUp(t, func(c *jobboard.Config) { c.URLs = []string{nodeURL + "/v1"} })
	_, err := echo.Post(ctx, client, nil)
	contains(t, err.Error(), nodeURL+"/v1", "path")
}

func TestAnInterruptedResultSaysWhatItsJobIsDoing(t *testing.T) {
	t.Parallel()
	ctx, direct := setUp(t)
	handle := must(echo.Post(ctx, direct, nil, jobboard.Delay(time.Hour)))
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	answer := must(json.Marshal(must(handle.Job(ctx))))
	var reads atomic.Int64
	_, client := setUp(t, through(t, func(w http.ResponseWriter, _ *http.Request, _ http.Handler) {
		if reads.Add(1) == 10 {
			cancel()
		}
		_, _ = w.Write(answer)
	}))
	_, err := client.Result(ctx, handle.UUID)
	is(t, err, context.Canceled)
	contains(t, err.Error(), handle.UUID, "is delayed until")
}

func TestAStepOutlastsAProxyWithoutItsNodes(t *testing.T) {
	t.Parallel()
	var runs, refusals atomic.Int64
	ctx, client := setUp(t, through(t, func(w http.ResponseWriter, r *http.Request, node http.Handler) {
		body := must(io.ReadAll(r.Body))
		r.Body = io.NopCloser(bytes.NewReader(body))
		if bytes.Contains(body, []byte(`"record"`)) && refusals.Add(1) == 1 {
			http.NotFound(w, r)
		} else {
			node.ServeHTTP(w, r)
		}
	}))
	worker := newWorker(client)
	echo.Handle(worker, func(ctx context.Context, _ *job) (any, error) { return jobboard.Step(ctx, "s", counting(&runs)) })
	start(t, worker)
	equal(t, must(must(echo.Post(ctx, client, nil)).Result(ctx)), json.Number("1"))
}

func TestAnAddressThatNoLongerLeadsToANodeIsLeft(t *testing.T) {
	t.Parallel()
	var isBroken atomic.Bool
	ctx, client := setUp(t, through(t, func(w http.ResponseWriter, r *http.Request, node http.Handler) {
		if isBroken.Load() {
			http.NotFound(w, r)
		} else {
			node.ServeHTTP(w, r)
		}
	}), func(c *jobboard.Config) { c.URLs = append(c.URLs, nodeURL) })
	handle := must(echo.Post(ctx, client, nil))
	isBroken.Store(true)
	eventually(t, "a read at the other address", func() bool { _, err := handle.Job(ctx); return err == nil })
}

func TestSignalsAreNotRepeatedIfTheirSessionHasDroppedTheAnswer(t *testing.T) {
	t.Parallel()
	var isLost atomic.Bool
	ctx, client := setUp(t, through(t, func(w http.ResponseWriter, r *http.Request, node http.Handler) {
		body := must(io.ReadAll(r.Body))
		r.Body = io.NopCloser(bytes.NewReader(body))
		isShared := bytes.Contains(body, []byte(`"sequence"`)) && bytes.Count(body, []byte(`"signal"`)) > 1
		switch {
		case bytes.Contains(body, []byte(`"retry":true`)):
			w.WriteHeader(http.StatusBadRequest)
			fmt.Fprint(w, `{"error": {"code": "invalid_argument", "outcome": "unknown", "message": "already acknowledged"}}`)
		case isShared && !isLost.Swap(true):
			node.ServeHTTP(httptest.NewRecorder(), r)
			panic(http.ErrAbortHandler)
		default:
			node.ServeHTTP(w, r)
		}
	}))
	eventually(t, "a lost answer", func() bool {
		const count = 8
		handle := must(echo.Post(ctx, client, nil))
		errs := make(chan error, count)
		for range count {
			go func() { errs <- handle.Signal(ctx, "tick", nil) }()
		}
		for range count {
			if err := <-errs; err != nil {
				failedWith(t, err, jobboard.ErrUnavailable, jobboard.OutcomeUnknown)
			}
		}
		equal(t, max(len(must(handle.Job(ctx)).Signals), count), count)
		return isLost.Load()
	})
}

func TestAPostThatMeetsACancelledJobWarns(t *testing.T) {
	var log bytes.Buffer
	ctx, client := setUp(t, func(config *jobboard.Config) { config.Logger = slog.New(slog.NewTextHandler(&log, nil)) })
	handle := must(echo.Post(ctx, client, nil))
	if err := handle.Cancel(ctx); err != nil {
		t.Fatal(err)
	}
	must(echo.Post(ctx, client, nil, jobboard.UUID(handle.UUID)))
	equal(t, strings.Contains(log.String(), "nothing was posted"), true)
}
