package jobboard

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/worker"
)

const (
	maxBatchSize     = 1000
	defaultBatchWait = time.Second
	// defaultMaxLostClaims is the cluster's.
	defaultMaxLostClaims = 16
)

// BatchJob is one of the jobs that a handler from [Task.HandleBatch] gets. Unless the handler says otherwise, it is completed
// without a result. Its methods may be called until the handler returns, and the last call counts.
type BatchJob[D, R any] struct {
	Job[D]
	item *batchItem
}

// batchItem has a job's decoded details, and what the handler has made of it.
type batchItem struct {
	details, result any
	err             error
}

// SetResult makes the job complete with this result.
func (j *BatchJob[D, R]) SetResult(result R) { j.item.result, j.item.err = result, nil }

// SetError treats this job alone as if its handler had returned the error; see [Task.Handle]. It does nothing for nil.
func (j *BatchJob[D, R]) SetError(err error) {
	if err != nil {
		j.item.err = err
	}
}

// BatchWait sets how long the first job of a batch waits for more, for [Task.HandleBatch]. It may be 0. Default: 1 s.
//
// The wait counts towards a job's [MaxRun]. So such a job waits for at most a quarter of that, and returns to the board
// without a failure if its batch has no slot after half of it.
func BatchWait(d time.Duration) HandlerOption {
	return HandlerOption{func(h *handler) { h.batchWait = &d }}
}

// batchHandler is what a handler has instead of its call if it takes batches.
type batchHandler struct {
	size   int
	decode func(details []byte) (any, error)
	call   func(context.Context, []*run) error
}

// HandleBatch is [Task.Handle] for a handler that gets up to size jobs at once, in the order of their claims: as soon as there
// are that many, or after the [BatchWait]. A batch takes one of the worker's slots, and a [TimeLimit] applies to all of it.
// A worker can own 1,000 claims, of which it keeps up to 100 for its other tasks, so large batches may start with fewer jobs.
//
// If the handler returns an error, panics or times out, all its jobs fail, whatever it has set for them. [Retry] applies to all,
// but [Reject] and [RetryIf] trash a job only if it is alone. So that a bad job takes no others to the trash, each failure or
// lost claim divides the size of a job's next batch by 8, and its last attempt runs alone. Smaller batches don't wait.
//
// The outcome of a cancelled job is dropped, and the context ends with [ErrClaimLost] only when all jobs are gone. The handler
// can post jobs, but has no steps, waits, children, checkpoints, progress, output, job's log or follow-ups.
//
// It panics unless size is from 2 to 1,000, with [AtMostOnce] or [Attempts], and if the task has a [MaxFailures] or
// [MaxLostClaims] of 1.
func (t Task[D, R]) HandleBatch(
	worker *Worker, size int, handler func(ctx context.Context, jobs []*BatchJob[D, R]) error, options ...HandlerOption,
) {
	batch := &batchHandler{size: size}
	batch.decode = func(data []byte) (any, error) { return decodeValue[D](data, "the details") }
	batch.call = func(ctx context.Context, runs []*run) error {
		jobs := make([]*BatchJob[D, R], len(runs))
		for i, r := range runs {
			// It is nil if D is an interface and the job has no details.
			details, _ := r.item.details.(D)
			jobs[i] = &BatchJob[D, R]{Job[D]{r.job, details}, r.item}
		}
		return handler(ctx, jobs)
	}
	t.registerBatch(worker, batch, options)
}

func (t Task[D, R]) registerBatch(w *Worker, batch *batchHandler, options []HandlerOption) {
	h := (&handler{batch: batch, board: t.board(w.client)}).with(options)
	if problem := h.batchProblem(NewJob{}.With(t.options...).fields); problem != "" {
		panic(fmt.Sprintf("jobboard: the task %q takes batches, so %s", t.name, problem))
	}
	w.add(t.name, h)
}

// batchProblem takes the defaults of the task's jobs.
func (h *handler) batchProblem(defaults jobFields) string {
	switch {
	case h.batch.size < 2 || h.batch.size > maxBatchSize:
		return fmt.Sprintf("it needs a size between 2 and 1,000; got %d", h.batch.size)
	case h.batchWait != nil && *h.batchWait != 0 && *h.batchWait < time.Millisecond:
		return fmt.Sprintf("its BatchWait must be 0 or at least 1 ms; got %v", *h.batchWait)
	case h.isAtMostOnce:
		return "it can't have the option AtMostOnce: one bad job would take the others to the trash"
	case h.attempts > 0:
		return "it has no steps, and can't have the option Attempts; use MaxFailures"
	case defaults.MaxFailures == 1 || (defaults.MaxLostClaims != nil && *defaults.MaxLostClaims == 1):
		return "it can't have a MaxFailures or MaxLostClaims of 1: each job would have to run alone"
	}
	return ""
}

// batchRules keeps a job that may be bad away from most others, and from all if it can't afford to share their fate.
func (h *handler) batchRules(job *JobInfo) *worker.BatchRules {
	bound := max(h.batch.size>>min(3*(job.Failures+job.LostClaims), 30), 1)
	isLast := func(count, limit int) bool { return limit > 0 && count+1 >= limit }
	maxLostClaims := cmp.Or(job.MaxLostClaims, pointer(defaultMaxLostClaims))
	if isLast(job.countedFailures(), job.MaxFailures) || isLast(job.LostClaims, *maxLostClaims) {
		bound = 1
	}
	return &worker.BatchRules{Size: h.batch.size, Bound: bound, Wait: *cmp.Or(h.batchWait, pointer(defaultBatchWait))}
}

// CurrentBatch returns the jobs of the batch whose handler or [Middleware] has got ctx, or nil. Don't change them.
func CurrentBatch(ctx context.Context) (jobs []*JobInfo) {
	if b := batchOf(ctx); b != nil {
		for _, r := range b.given {
			jobs = append(jobs, r.job)
		}
	}
	return jobs
}
