package jobboard

import (
	"context"
	"fmt"
	"sync"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/worker"
)

// Go can't stop a function that ignores its time limit. So its attempt is recorded as failed while it still runs, and the run
// ends without its handler. A later run goes on from that record.

// overdueError is the failure of such an attempt.
type overdueError struct {
	step         string
	limit, grace time.Duration
}

func (e overdueError) Error() string {
	return fmt.Sprintf("outcome unknown: the step %q has not returned %v after its time limit of %v", e.step, e.grace, e.limit)
}

func (overdueError) Unwrap() error { return ErrTimeLimit }

// deadline belongs to an attempt, and is shared by the steps inside it.
type deadline struct {
	once sync.Once
	// fail records the attempt's failure.
	fail     func(overdueError)
	isMissed bool
}

func (d *deadline) miss(err overdueError) {
	d.once.Do(func() {
		d.isMissed = true
		d.fail(err)
	})
}

// meet takes the end of the attempt's function, and reports whether that has come in time.
func (d *deadline) meet() bool {
	d.once.Do(func() {})
	return !d.isMissed
}

// callWithin asks a step's function to stop at its time limit. A panic is its error.
func (s *scope) callWithin(ctx context.Context, limit time.Duration, call stepFunction) (o stepOutcome, err error) {
	if limit > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeoutCause(ctx, limit, ErrTimeLimit)
		defer cancel()
		grace := s.run.flow.stepGrace
		defer time.AfterFunc(max(limit, limit+grace), func() { s.deadline.miss(overdueError{s.step, limit, grace}) }).Stop()
	}
	began := time.Now()
	protect(func() (err error) { o.value, err = call(ctx); return err }, func(failure error) { err = failure })
	return stepOutcome{kind: "value", value: o.value, took: time.Since(began)}, err
}

// giveUp records the failure of an attempt whose function is still running, and ends the run.
func (s *scope) giveUp(ctx context.Context, name string, rules *handler, took time.Duration, cause overdueError) {
	r := s.run
	f := &r.flow
	if r.ctx.Err() != nil {
		return
	}
	// The rules may call users' code, and nothing else would catch its panic.
	protect(func() error {
		outcome, err := s.fail(ctx, name, rules, took, cause)
		if err == nil {
			var value []byte
			if value, err = encodeValue(outcome.value, "the error"); err == nil {
				_, err = f.record(context.WithoutCancel(ctx), name, outcome, value)
			}
		}
		return err
	}, func(err error) {
		if err != nil && err != errAttemptFailed && err != ErrSuspended {
			_ = f.unrecorded(err)
		}
		f.locked(func() {
			if r.isLast.Load() {
				_ = f.trash(cause.Error())
			}
			_ = f.abandon()
		})
		r.cancel(worker.ErrOverdue)
	})
}
