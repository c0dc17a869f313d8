package jobboard

import (
	"context"
	"fmt"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/transport"
	"jobboard.example/jobboard.git/Clients/go/internal/worker"
)

const retryOptions = "a backoff, RetryIf or several Attempts"

// AtMostOnce starts the handler at most once for each job, until that is restored. Any error, [Retry] or time limit trashes
// the job. So does the loss of its worker, with a failure that starts with "outcome unknown: ".
//
// Steps get one attempt, and the handler can't wait, call children or continue. The worker first marks its claim as the job's
// last, and that request counts towards the [TimeLimit].
func AtMostOnce() HandlerOption { return HandlerOption{func(h *handler) { h.isAtMostOnce = true }} }

func (h *handler) retries() bool { return h.backoff != nil || h.retryIf != nil || h.attempts > 1 }

// callOnce comes right before the handler, so that a middleware or details that don't fit can still send the job back.
func callOnce[D, R any](ctx context.Context, r *run, details D, handler func(context.Context, *Job[D]) (R, error)) (any, error) {
	if err := r.begin(ctx); err != nil {
		return nil, err
	}
	// A handler may act on its last attempt.
	job := *r.job
	job.MaxFailures = job.Failures + 1
	result, err := handler(ctx, &Job[D]{&job, details})
	if err != nil {
		r.onlyFailure.Store(&err)
	}
	return result, err
}

// begin succeeds only after the cluster has confirmed that this claim is the job's last.
func (r *run) begin(ctx context.Context) (err error) {
	if r.loop.isCheck {
		return nil
	}
	// Until the mark, a job whose handler would be cut short can still return to the board.
	if !r.isLast.Load() && ctx.Err() != nil {
		return context.Cause(ctx)
	}
	if r.isLast.Swap(true) {
		text := "a middleware has called next again, but the task has the option AtMostOnce"
		if failure := r.onlyFailure.Load(); failure != nil {
			text += fmt.Sprint("; the handler had failed: ", *failure)
		}
		return final(invalid("%s", text))
	}
	if r.loop.isStopping() {
		r.flow.locked(func() { err = r.flow.abandon() })
		return err
	}
	body := r.about("extend").Flag("at_most_once", true).String("who", r.loop.session.who).End()
	err = r.keepTrying(r.ctx, func() error {
		return r.loop.cluster.Share(r.ctx, &transport.Operation{Body: body}).Err.Public()
	})
	// If the process was frozen, the confirmation may be older than the end of the session.
	if err == nil && r.ctx.Err() == nil && r.ledger.timeLeft(time.Now()) > 0 {
		return nil
	}
	const problem = "a job was not started, since the cluster refused AtMostOnce"
	if err != nil && r.ctx.Err() == nil && r.loop.worker.isFirstTime(r.job.Name, problem) {
		r.logger().Error(problem, "error", err)
	}
	r.flow.locked(func() { err = r.flow.halt(worker.Abandon(&r.held, worker.UnknownDelay, true)) })
	return err
}

// checkResumable takes something that needs another run of the handler.
func (c *claim) checkResumable(what string) error {
	if !c.held.IsAtMostOnce {
		return nil
	}
	return final(invalid("a task with the option AtMostOnce can't %s; do that in a task that calls it as a child", what))
}
