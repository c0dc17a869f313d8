package transport

import (
	"context"
	"slices"
	"sync"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/pace"
	"jobboard.example/jobboard.git/Clients/go/internal/wire"
)

const (
	// promptExchanges may be in flight before calls start to gather.
	promptExchanges = 1
	// The time for which calls gather doubles with each further exchange in flight, up to longestGathering.
	longestGathering = 250 * time.Millisecond
	maxExchanges     = 64
)

// queue has the calls that wait to share an exchange. A call without company is sent at once.
type queue struct {
	mu       sync.Mutex
	waiting  []*call
	inFlight int
	// timer is set while calls wait, so that a slow exchange holds up no other for long.
	timer *time.Timer
	// answered is when an exchange last got an answer. Waiting behind such exchanges doesn't use up a call's timeout.
	answered time.Time
}

// deadline is when a call stops trying.
func (c *Cluster) deadline(of *call) time.Time {
	if c.queue.answered.After(of.began) {
		return c.queue.answered.Add(c.Timeout)
	}
	return of.began.Add(c.Timeout)
}

type call struct {
	Operation
	began time.Time
	// batch is set when it is taken from the queue.
	batch *batch
	// isWithdrawn is set if its caller has given up before that.
	isWithdrawn bool
}

var freeCalls = sync.Pool{New: func() any { return &call{Operation: Operation{settled: make(chan struct{}, 1)}} }}

type batch struct {
	ops    []*Operation
	end    time.Time
	ctx    context.Context
	cancel context.CancelFunc
	// interested counts the callers that have not given up.
	interested int
}

// Share performs an operation in an exchange with those of other goroutines. The end of ctx affects only this one.
// It works on a copy of the operation.
func (c *Cluster) Share(ctx context.Context, op *Operation) Outcome {
	if ctx.Err() != nil {
		return Outcome{Err: wire.Interruption(ctx)}
	}
	if err := checkWrite(ctx); err != nil {
		return Outcome{Err: err}
	}
	if !c.Enter() {
		return Outcome{Err: wire.Interruption(c.Life)}
	}
	defer c.work.Done()
	q := &c.queue
	own := freeCalls.Get().(*call)
	settled := own.settled
	own.Operation = *op
	own.settled, own.began = settled, time.Now()
	q.mu.Lock()
	q.waiting = append(q.waiting, own)
	c.dispatch(false)
	q.mu.Unlock()
	select {
	case <-own.settled:
		outcome := own.Outcome
		*own = call{}
		own.settled = settled
		freeCalls.Put(own)
		return outcome
	case <-ctx.Done():
	}
	q.mu.Lock()
	b := own.batch
	isLast := false
	if b == nil {
		own.isWithdrawn = true
	} else {
		b.interested--
		isLast = b.interested == 0
	}
	q.mu.Unlock()
	if !isLast {
		return Outcome{Err: wire.Interruption(ctx).After(b != nil)}
	}
	// No caller wants more retries, and the caller's next try should know if the node was silent.
	b.cancel()
	<-own.settled
	if own.Err.Has(wire.Interrupted) {
		return Outcome{Err: wire.Interruption(ctx).After(own.Err.MayHaveActed())}
	}
	return own.Outcome
}

// dispatch starts the exchanges that are due. The caller holds the queue's lock.
func (c *Cluster) dispatch(isOverdue bool) {
	q := &c.queue
	for len(q.waiting) > 0 && (q.inFlight < promptExchanges || (isOverdue && q.inFlight < maxExchanges)) {
		isOverdue = false
		if !c.prune() {
			break
		}
		count := wire.Fitting(q.waiting, func(each *call) int { return len(each.Body) })
		b := &batch{ops: make([]*Operation, count), end: c.deadline(q.waiting[0]), interested: count}
		b.ctx, b.cancel = context.WithCancel(c.Life)
		for i, each := range q.waiting[:count] {
			b.ops[i] = &each.Operation
			each.batch = b
		}
		q.waiting = slices.Delete(q.waiting, 0, count)
		q.inFlight++
		if q.timer != nil {
			q.timer.Stop()
			q.timer = nil
		}
		// The waiting callers have entered, so Close is not past its wait.
		c.work.Add(1)
		go c.sendBatch(b)
	}
	if len(q.waiting) > 0 && q.timer == nil {
		var timer *time.Timer
		timer = time.AfterFunc(min(pace.ShortestGathering<<min(q.inFlight-promptExchanges, 8), longestGathering), func() {
			q.mu.Lock()
			defer q.mu.Unlock()
			if q.timer == timer {
				q.timer = nil
				c.prune()
				c.dispatch(true)
			}
		})
		q.timer = timer
	}
}

// prune drops the waiting calls that are withdrawn or out of time, and reports whether any are left.
// The first one still gets its turn, and so an error that names the cause.
func (c *Cluster) prune() bool {
	q := &c.queue
	now := time.Now()
	isFirst := true
	q.waiting = slices.DeleteFunc(q.waiting, func(each *call) bool {
		if each.isWithdrawn {
			return true
		}
		if isFirst || now.Before(c.deadline(each)) {
			isFirst = false
			return false
		}
		each.settle(Outcome{Err: c.unsent()})
		return true
	})
	return len(q.waiting) > 0
}

func (c *Cluster) sendBatch(b *batch) {
	defer c.work.Done()
	defer b.cancel()
	isAnswered := exchange{cluster: c, end: b.end}.perform(b.ctx, b.ops)
	c.queue.mu.Lock()
	defer c.queue.mu.Unlock()
	if isAnswered {
		c.queue.answered = time.Now()
	}
	c.queue.inFlight--
	c.dispatch(false)
}
