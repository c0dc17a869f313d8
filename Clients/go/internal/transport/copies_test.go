//go:build go1.25

package transport

import (
	"encoding/json"
	"io"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/expect"
)

// transcribedCall has its times in milliseconds.
type transcribedCall struct {
	Kind               string
	After, Wait, Takes time.Duration
	Together           int
	Copies             []time.Duration
}

// playedNode answers only a call's first attempts, and notes when the others come.
type playedNode struct {
	mu     sync.Mutex
	call   transcribedCall
	began  time.Time
	copies []time.Duration
}

func (n *playedNode) RoundTrip(r *http.Request) (*http.Response, error) {
	var answered <-chan time.Time
	n.mu.Lock()
	if since := time.Since(n.began); since > 0 {
		n.copies = append(n.copies, since/time.Millisecond)
	} else {
		answered = time.After(n.call.Takes * time.Millisecond)
	}
	n.mu.Unlock()
	select {
	case <-answered:
		return &http.Response{StatusCode: http.StatusOK, ContentLength: 2, Body: io.NopCloser(strings.NewReader("{}"))}, nil
	case <-r.Context().Done():
		return nil, r.Context().Err()
	}
}

func (n *playedNode) play(t *testing.T, c *Cluster, call transcribedCall) {
	time.Sleep(call.After * time.Millisecond)
	*n = playedNode{call: call, began: time.Now()}
	var group sync.WaitGroup
	var expected []time.Duration
	for range max(call.Together, 1) {
		r := &Request{Method: http.MethodPost, Path: "/x", Wait: call.Wait * time.Millisecond, IsClaim: call.Kind == "claim"}
		if call.Kind == "read" {
			r.Method = http.MethodGet
		}
		group.Go(func() {
			if err := c.Send(t.Context(), r); err != nil {
				t.Errorf("%+v: %v", call, err)
			}
		})
		expected = append(expected, call.Copies...)
	}
	group.Wait()
	slices.Sort(expected)
	expect.Equal(t, n.copies, expected)
}

// Tests/Conformance/README.md describes the transcripts. Virtual time needs Go 1.25.
func TestCopiesAreSentAsInTheSharedTranscripts(t *testing.T) {
	var transcripts map[string][]transcribedCall
	text, err := os.ReadFile("../../../../Tests/Conformance/transcripts/copies.json")
	if err == nil {
		err = json.Unmarshal(text, &transcripts)
	}
	if err != nil {
		t.Fatal(err)
	}
	for title, calls := range transcripts {
		t.Run(title, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := New(Settings{URLs: []string{"http://a"}, Timeout: 10 * time.Second, Log: expect.Quiet}, &Credentials{})
				node := &playedNode{}
				c.transport.RegisterProtocol("http", node)
				for _, call := range calls {
					node.play(t, c, call)
				}
			})
		})
	}
}
