package outbox

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"sync"
	"testing"
	"time"

	"jobboard.example/jobboard.git/Clients/go/jobboard"
	"jobboard.example/jobboard.git/Clients/go/jobboardtest"
)

// traffic is what a relay has sent to its node.
type traffic struct {
	mu sync.Mutex
	// posts has the idempotency keys, since a slow post is sent again.
	posts   map[string]bool
	largest int64
}

// newRelay returns a relay without a database, at the start of a pass.
func newRelay(t *testing.T) (*relay, *traffic) {
	config := jobboardtest.Config(t)
	node, err := url.Parse(config.URLs[0])
	if err != nil {
		t.Fatal(err)
	}
	sent := &traffic{posts: map[string]bool{}}
	forward := httputil.NewSingleHostReverseProxy(node)
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		sent.mu.Lock()
		sent.posts[r.Header.Get("Idempotency-Key")] = true
		sent.largest = max(sent.largest, r.ContentLength)
		sent.mu.Unlock()
		forward.ServeHTTP(w, r)
	}))
	t.Cleanup(proxy.Close)
	config.URLs = []string{proxy.URL}
	client, err := jobboard.NewClient(config)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { client.Close() })
	return &relay{client: client, holds: holds{}.next(client.Board(), nil, time.Now())}, sent
}

func (r *relay) postJobs(t *testing.T, jobs ...jobboard.NewJob) {
	t.Helper()
	rows := make([]row, len(jobs))
	for i, job := range jobs {
		var err error
		if rows[i], err = newRow(job); err != nil {
			t.Fatal(err)
		}
	}
	if err := r.postRows(context.Background(), rows); err != nil {
		t.Fatal(err)
	}
}

func TestLargeRowsAreNotPostedTogether(t *testing.T) {
	r, sent := newRelay(t)
	large := mail.Job(letters(600 << 10))
	r.postJobs(t, mail.Job(1), large, large, mail.Job(2))
	sent.mu.Lock()
	defer sent.mu.Unlock()
	if len(r.done) != 4 || sent.largest > 1<<20 {
		t.Errorf("%d rows were posted, with up to %d bytes at once", len(r.done), sent.largest)
	}
}

func TestAPassAsksOnlyOnceWhetherANameIsPaused(t *testing.T) {
	r, sent := newRelay(t)
	ctx := context.Background()
	if err := r.client.Pause(ctx, jobboard.PauseOptions{Name: "mail", Posts: true}); err != nil {
		t.Fatal(err)
	}
	posts := func() int {
		sent.mu.Lock()
		defer sent.mu.Unlock()
		return len(sent.posts)
	}
	r.postJobs(t, mail.Job(1))
	before := posts()
	other := jobboard.NewTask[any, any]("other")
	r.postJobs(t, mail.Job(2), mail.Job(3, jobboard.Group("g")), other.Job(4, jobboard.AfterGroup("g")))
	if posts() != before || len(r.holds.resting) != 4 || !errors.Is(r.refusals[2], jobboard.ErrPaused) {
		t.Errorf("%d more posts; %v", posts()-before, r.refusals)
	}

	r.postJobs(t, other.Job(5), mail.Job(6, jobboard.Board(r.client.Board()+"-b")))
	if err := r.client.Resume(ctx, jobboard.ResumeOptions{Name: "mail"}); err != nil {
		t.Fatal(err)
	}
	r.holds = r.holds.next(r.client.Board(), nil, time.Now())
	r.postJobs(t, mail.Job(7))
	if len(r.done) != 3 {
		t.Errorf("%d of the rows that are not paused were posted", len(r.done))
	}
}
