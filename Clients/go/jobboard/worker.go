package jobboard

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/wire"
	"jobboard.example/jobboard.git/Clients/go/internal/worker"
)

// WorkerConfig says what a worker claims, and how. Its zero value is usable.
type WorkerConfig struct {
	// Concurrency is how many jobs or batches run at once, up to 1,000. Default: 16.
	Concurrency int
	// Boards maps up to 16 boards to their weights, from 1 to 1,000: the relative chance that each is tried first.
	// Default: the boards of the tasks that have handlers when it starts. A task without a [Board] is on the client's.
	Boards map[string]int
	// InOrder names up to 16 boards, instead of Boards. Each claim takes from the first that has a ready job, and fills up
	// from the later ones.
	InOrder []string
	// Who is the worker's name. Default: host name and process id, after the prefix that its token requires.
	Who string
	// TTL is how long its claims last without a heartbeat. Keep it at 10 s or more, so that they survive a change of
	// leader. Default: 30 s.
	TTL time.Duration
	// Grace is how long running handlers may go on once the worker is stopped; negative for no time.
	// Default: JOBBOARD_WORK_DRAIN, or 30 s.
	Grace time.Duration
	// Middleware wraps every run of a handler. The first is the outermost.
	Middleware []Middleware
	// ObserveAttempt is called before each attempt of a step, and never for a step that is replayed. The step's function gets
	// the context that it returns, which must come from the given one. Start a span here, and end it in the returned function.
	//
	// That function is called once: with nil, the original error, a [*PanicError], or an error that matches [ErrTimeLimit] if the
	// attempt is given up. As in a [Middleware], [ErrSuspended] is no failure.
	ObserveAttempt func(ctx context.Context, attempt StepAttempt) (context.Context, func(error))
	// Strict has no effect.
	Strict bool
}

// Middleware runs around a handler, which it calls with next. What it returns counts as the handler's error.
// A job that has to wait has not failed, but next returns [ErrSuspended] for it. To run a job again, return [Retry]: a second
// call of next would find its steps' names used.
//
// It runs once for a batch, with a job that has only a Name and a Board; [CurrentBatch] has the real ones. There, next returns
// the handler's own error, and not those of single jobs.
type Middleware func(ctx context.Context, job *JobInfo, next func(context.Context) error) error

// The causes with which a handler's context ends; see [context.Cause].
var (
	// ErrClaimLost says that the job was cancelled or taken away, or that the worker's session has expired.
	ErrClaimLost = worker.ErrClaimLost
	// ErrTimeLimit says that the handler has exceeded its [TimeLimit]. It matches [context.DeadlineExceeded].
	ErrTimeLimit = worker.ErrTimeLimit
	// ErrWorkerStopped says that the worker's grace period is over. The job returns to the board without a failure.
	ErrWorkerStopped = worker.ErrWorkerStopped
)

// HandlerOption is a rule that a worker applies to every job of a task. It is also the default for each step, which
// [StepWith] overrides.
type HandlerOption struct{ apply func(*handler) }

// TimeLimit ends the handler's context after this long, and fails the job. In a workflow, it applies to each attempt of a
// step, and to each stretch of code between steps. Default: none.
func TimeLimit(d time.Duration) HandlerOption {
	return HandlerOption{func(h *handler) { h.timeLimit = d }}
}

// RetryIf trashes the job after any error or panic for which the predicate is false. Default: all are retried.
// In a step, such an error is the step's last.
func RetryIf(predicate func(error) bool) HandlerOption {
	return HandlerOption{func(h *handler) { h.retryIf = predicate }}
}

// Strict has no effect if it is given true. It panics for false, since a handler can't get errors that aren't recorded.
func Strict(isOn bool) HandlerOption {
	if !isOn {
		panic("jobboard: Strict(false) is not supported, since a caught error could make a job take two paths; remove the option")
	}
	return HandlerOption{}
}

type handler struct {
	call         func(context.Context, *run) (any, error)
	board        string
	timeLimit    time.Duration
	isAtMostOnce bool
	attempts     int
	backoff      func(failure int, err error) time.Duration
	retryIf      func(error) bool
	batch        *batchHandler
	batchWait    *time.Duration
}

// with returns a copy that has these options too, unless there are none.
func (h *handler) with(options []HandlerOption) *handler {
	if len(options) == 0 {
		return h
	}
	changed := *h
	for _, option := range options {
		if option.apply != nil {
			option.apply(&changed)
		}
	}
	return &changed
}

func (h *handler) isFinal(err error) bool {
	return errors.As(err, &rejection{}) || (h.retryIf != nil && !h.retryIf(err))
}

// Worker claims jobs, and runs each in a goroutine with the handler that [Task.Handle] has set for its name.
// A job without a handler goes back to the board, since another worker may have one.
type Worker struct {
	client *Client
	config WorkerConfig
	// hasShortenedGrace is set if the environment has made the grace period shorter than the default.
	hasShortenedGrace bool
	// stepGrace and cacheBytes are less in tests.
	stepGrace  time.Duration
	cacheBytes int
	// The keys of notes are of the type taskNote.
	notes sync.Map

	mu       sync.RWMutex
	handlers map[string]*handler
	// names has those of the handlers, sorted. It is nil until they are needed.
	names []string
	// besideBatches has those that don't take batches, if others do.
	besideBatches []string
}

// NewWorker returns a worker without handlers. [Worker.Run] checks the configuration.
func NewWorker(client *Client, config WorkerConfig) *Worker {
	config.Concurrency = cmp.Or(config.Concurrency, 16)
	config.TTL = cmp.Or(config.TTL, 30*time.Second)
	hasShortenedGrace := config.Grace == 0 && client.grace < usualGrace
	config.Grace = cmp.Or(config.Grace, client.grace)
	config.Middleware = slices.Clone(config.Middleware)
	config.Boards = maps.Clone(config.Boards)
	config.InOrder = slices.Clone(config.InOrder)
	return &Worker{
		client: client, config: config, stepGrace: stepGrace, cacheBytes: maxCachedBytes, handlers: map[string]*handler{},
		hasShortenedGrace: hasShortenedGrace,
	}
}

func (w *Worker) register(name, board string, options []HandlerOption, call func(context.Context, *run) (any, error)) {
	h := (&handler{call: call, board: board}).with(options)
	if h.batchWait != nil {
		panic(fmt.Sprintf("jobboard: the task %q has the option BatchWait, which needs HandleBatch", name))
	}
	if h.isAtMostOnce && h.retries() {
		panic(fmt.Sprintf("jobboard: the task %q has the option AtMostOnce, so it can't have %s", name, retryOptions))
	}
	w.add(name, h)
}

func (w *Worker) add(name string, h *handler) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.handlers[name] != nil {
		panic(fmt.Sprintf("jobboard: the task %q already has a handler", name))
	}
	w.handlers[name] = h
	w.names = nil
}

func (w *Worker) namesBesideBatches() []string {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.listNames()
	return w.besideBatches
}

func (w *Worker) taskNames() []string {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.listNames()
	return w.names
}

// listNames is called with the lock.
func (w *Worker) listNames() {
	if w.names != nil {
		return
	}
	w.names = slices.Sorted(maps.Keys(w.handlers))
	others := slices.DeleteFunc(slices.Clone(w.names), func(name string) bool { return w.handlers[name].batch != nil })
	if 0 < len(others) && len(others) < len(w.names) {
		w.besideBatches = others
	}
}

func (w *Worker) handler(name string) *handler {
	w.mu.RLock()
	defer w.mu.RUnlock()
	return w.handlers[name]
}

// Run works until ctx ends, and then stops gracefully and returns nil. Handlers get the values of ctx, but not its end:
// they have the grace period to finish, and 5 s more to return once their own contexts have ended.
//
// Run outlasts any outage of the cluster. It returns an error if the worker has no handler, the configuration is invalid,
// the token is refused, the cluster is too old or the client is closed. At the start, a bad certificate or an answer that
// isn't a node's is an error too.
func (w *Worker) Run(ctx context.Context) error {
	config, err := w.completeConfig()
	if err != nil {
		return err
	}
	if !w.client.cluster.Enter() {
		return wire.Interruption(w.client.cluster.Life).Public()
	}
	defer w.client.cluster.Leave()
	if w.hasShortenedGrace {
		// The variable may have been meant for `jobboard work` alone.
		const text = "JOBBOARD_WORK_DRAIN has shortened this worker's grace period; to choose another, set WorkerConfig.Grace"
		w.client.Logger().Warn(text, "grace", max(config.Grace, 0))
	}
	return newWorkerLoop(ctx, w, &config).work(ctx)
}

func (w *Worker) completeConfig() (WorkerConfig, error) {
	w.mu.RLock()
	defer w.mu.RUnlock()
	config := w.config
	if len(w.handlers) == 0 {
		return config, invalid("the worker has no handler; call a task's Handle before Run")
	}
	if len(config.InOrder) > 0 {
		if len(config.Boards) > 0 {
			return config, invalid("boards in order have no weights; set either InOrder or Boards")
		}
		config.Boards = map[string]int{}
		for _, board := range config.InOrder {
			config.Boards[board] = 1
		}
	} else if len(config.Boards) == 0 {
		config.Boards = map[string]int{}
		for _, h := range w.handlers {
			config.Boards[h.board] = 1
		}
	}
	return config, config.check()
}

func (c WorkerConfig) check() error {
	switch {
	case c.Concurrency < 1 || c.Concurrency > 1000:
		return invalid("a worker's concurrency must be between 1 and 1,000; got %d", c.Concurrency)
	case c.TTL < time.Second || c.TTL > 24*time.Hour:
		return invalid("a worker's TTL must be between 1 s and 24 h; got %v", c.TTL)
	case len(c.InOrder) > len(c.Boards):
		return invalid("InOrder must name each board once; got %q", c.InOrder)
	case len(c.Boards) > 16:
		return invalid("a worker can serve at most 16 boards; got %d", len(c.Boards))
	}
	for board, weight := range c.Boards {
		if err := checkBoard(board); err != nil {
			return err
		}
		if weight < 1 || weight > 1000 {
			return invalid("the weight of the board %s must be between 1 and 1,000; got %d", board, weight)
		}
	}
	return checkUnit("Grace", c.Grace)
}
