package jobboardtest

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"net/http"
	"testing"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/node"
	"jobboard.example/jobboard.git/Clients/go/internal/testmode"
	"jobboard.example/jobboard.git/Clients/go/internal/wire"
	"jobboard.example/jobboard.git/Clients/go/jobboard"
)

// Clock is a node whose time a test can advance. Real time passes for it too.
type Clock struct {
	t    testing.TB
	node *node.Node
}

// NewClock starts a node with a test clock, and returns it with a client. Both last until the test ends.
func NewClock(t testing.TB) (*Clock, *jobboard.Client) {
	t.Helper()
	started, err := node.Start("--test-clock")
	if err != nil {
		t.Fatal("jobboardtest:", err)
	}
	t.Cleanup(started.Stop)
	return &Clock{t, started}, newClient(t, configFor(t, started, "test"))
}

// reading is the answer of both routes.
type reading struct {
	Now     time.Time
	Target  string
	Reached bool
}

// Now returns the node's time.
func (c *Clock) Now() time.Time {
	c.t.Helper()
	return c.ask(http.MethodGet, "/v1/clock", nil).Now
}

// Advance moves the clock forward, and runs the worker until it is idle: at the start, at each timer on the way, and at the
// end. So sleeps, timeouts, backoffs, delays and schedules end in their order. With 0, it only runs the jobs that are ready.
func (c *Clock) Advance(worker *jobboard.Worker, d time.Duration) {
	c.t.Helper()
	target := map[string]any{"by_ms": wire.Milliseconds(d)}
	for isReached := d == 0; ; {
		if err := worker.Run(testmode.WithSleeps(context.Background())); err != nil {
			c.t.Fatal(err)
		}
		if isReached {
			return
		}
		body, _ := json.Marshal(target)
		answer := c.ask(http.MethodPost, "/v1/clock/advance", body)
		target, isReached = map[string]any{"to": answer.Target}, answer.Reached
	}
}

func (c *Clock) ask(method, path string, body []byte) (answer reading) {
	c.t.Helper()
	request, err := http.NewRequest(method, c.node.URL+path, bytes.NewReader(body))
	if err != nil {
		c.t.Fatal("jobboardtest:", err)
	}
	request.Header.Set("Content-Type", "application/json")
	client := http.Client{Transport: &http.Transport{DisableKeepAlives: true}, Timeout: time.Minute}
	response, err := client.Do(request)
	if err != nil {
		c.t.Fatal("jobboardtest:", err)
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil || response.StatusCode != http.StatusOK || json.Unmarshal(text, &answer) != nil {
		c.t.Fatalf("jobboardtest: %s has answered %s: %s", path, response.Status, text)
	}
	return answer
}
