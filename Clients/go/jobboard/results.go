package jobboard

import (
	"context"
	"sync"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/transport"
)

const (
	// maxWaits have a connection each. Further waits for results share one that watches their board's events.
	maxWaits   = 32
	maxWatches = 16
	// A shared wait reads its job this often, in case the events are late.
	recheckTime = 10 * time.Second
	// It reads it this often if it can't watch events.
	pollTime = time.Second
)

// results tells the waits that have no connection of their own when to read their jobs.
type results struct {
	mu      sync.Mutex
	direct  int
	watches map[string]*watch
}

// watch follows the jobs that end on one board, for as long as any is awaited.
type watch struct {
	// begun is closed once no later event can be missed, and over once there will be no more.
	begun, over chan struct{}
	cancel      context.CancelFunc
	waiters     map[string]map[chan struct{}]bool
}

// awaitJob reads a job, and gives it to `show`, until that reports the end of the wait.
func (c *Client) awaitJob(ctx context.Context, uuid string, show func(*JobInfo) (isOver bool)) error {
	read := func(wait time.Duration) (bool, error) {
		job, err := c.job(ctx, uuid, wait)
		return err != nil || show(job), err
	}
	for all := &c.cluster.results; ; {
		var isOver bool
		var err error
		if all.beginDirect() {
			isOver, err = read(transport.WaitWithin(ctx))
			all.endDirect()
		} else {
			isOver, err = c.awaitEvent(ctx, uuid, read)
		}
		if isOver {
			return err
		}
	}
}

// awaitEvent reads the job whenever it may have ended, until the wait is over or the watch has failed.
func (c *Client) awaitEvent(ctx context.Context, uuid string, read func(time.Duration) (bool, error)) (bool, error) {
	woken := make(chan struct{}, 1)
	w := c.subscribe(uuid, woken)
	defer c.cluster.results.unsubscribe(c.board, w, uuid, woken)
	select {
	case <-w.begun:
	case <-ctx.Done():
	}
	for {
		if isOver, err := read(0); isOver {
			return true, err
		}
		select {
		case <-woken:
		case <-time.After(recheckTime):
		case <-ctx.Done():
		case <-w.over:
			if c.cluster.Life.Err() == nil {
				transport.Sleep(ctx, pollTime)
			}
			return false, nil
		}
	}
}

func (r *results) beginDirect() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.direct == maxWaits {
		return false
	}
	r.direct++
	return true
}

func (r *results) endDirect() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.direct--
}

// subscribe returns a watch that is already over if the client has too many.
func (c *Client) subscribe(uuid string, woken chan struct{}) *watch {
	all := &c.cluster.results
	all.mu.Lock()
	defer all.mu.Unlock()
	w := all.watches[c.board]
	if w == nil {
		w = &watch{begun: make(chan struct{}), over: make(chan struct{}), waiters: map[string]map[chan struct{}]bool{}}
		var ctx context.Context
		ctx, w.cancel = context.WithCancel(context.Background())
		if len(all.watches) < maxWatches && c.cluster.Enter() {
			all.watches[c.board] = w
			go c.follow(ctx, w)
		} else {
			close(w.begun)
			close(w.over)
		}
	}
	if w.waiters[uuid] == nil {
		w.waiters[uuid] = map[chan struct{}]bool{}
	}
	w.waiters[uuid][woken] = true
	return w
}

func (r *results) unsubscribe(board string, w *watch, uuid string, woken chan struct{}) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(w.waiters[uuid], woken)
	if len(w.waiters[uuid]) == 0 {
		delete(w.waiters, uuid)
	}
	if len(w.waiters) == 0 {
		w.cancel()
		if r.watches[board] == w {
			delete(r.watches, board)
		}
	}
}

// follow ends at any error, such as a token that may not read events. The waits then poll, and meet their own errors.
func (c *Client) follow(ctx context.Context, w *watch) {
	defer c.cluster.Leave()
	defer close(w.over)
	all := &c.cluster.results
	path := "/v1/boards/" + c.board + "/events"
	parameters := query{"kinds": "CONSUMED,TRASHED,PURGED,REPLACED", "limit": "1000"}
	for wait := time.Duration(0); ; wait = transport.WaitSlice {
		var found page[struct{ UUID string }]
		err := c.cluster.get(ctx, path, parameters, wait, &found)
		if wait == 0 {
			close(w.begun)
		}
		all.mu.Lock()
		for _, event := range found.Events {
			for woken := range w.waiters[event.UUID] {
				select {
				case woken <- struct{}{}:
				default:
				}
			}
		}
		if err != nil && all.watches[c.board] == w {
			delete(all.watches, c.board)
		}
		all.mu.Unlock()
		parameters["from"] = found.Cursor
		if err != nil {
			return
		}
	}
}
