package jobboard

import (
	"context"
	"net/http"
	"sync"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/output"
	"jobboard.example/jobboard.git/Clients/go/internal/transport"
	"jobboard.example/jobboard.git/Clients/go/internal/wire"
)

const (
	// ratePause follows a request of a job that emits faster than the cluster allows.
	ratePause = 100 * time.Millisecond
	// maxBadAnswers of one request are tried again. A proxy may never let the route pass, and steps wait for their output.
	maxBadAnswers = 3
	// maxEmitting bounds a worker's requests with output. On a busy cluster the batches then grow, instead of their number.
	maxEmitting = 16
)

// sender delivers a run's output, one request at a time. It has a goroutine only while there is something to send.
// All methods but add do nothing for nil.
type sender struct {
	claim *claim
	// ctx ends when nothing can be sent any more.
	ctx    context.Context
	cancel context.CancelFunc

	mu        sync.Mutex
	buffer    *output.Buffer
	isSending bool
	// settled, if set, is closed when the request in flight has ended.
	settled chan struct{}
}

func newSender(c *claim, counts map[string]int64) *sender {
	s := &sender{claim: c, buffer: output.NewBuffer(counts)}
	s.ctx, s.cancel = context.WithCancel(c.loop.io)
	// After any other cause the claim still stands, and the log may say what went wrong.
	context.AfterFunc(c.ctx, func() {
		if context.Cause(c.ctx) == ErrClaimLost {
			s.close()
		}
	})
	return s
}

func (s *sender) close() {
	if s != nil {
		s.cancel()
	}
}

func (s *sender) add(value output.Value) {
	if s.ctx.Err() != nil {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.buffer.Add(value)
	s.start()
}

// flush returns when the cluster has the values so far, or never will.
func (s *sender) flush() {
	if s != nil {
		s.await(s.ctx, (*output.Buffer).Flush)
	}
}

// finalize makes the values from outside steps final. It reports false if ctx has ended first.
func (s *sender) finalize(ctx context.Context) bool {
	return s == nil || s.await(ctx, (*output.Buffer).Finalize)
}

func (s *sender) await(ctx context.Context, begin func(*output.Buffer) func() bool) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	for isDone := begin(s.buffer); !isDone() && s.ctx.Err() == nil; s.mu.Lock() {
		if ctx.Err() != nil {
			return false
		}
		s.start()
		if s.settled == nil {
			s.settled = make(chan struct{})
		}
		settled := s.settled
		s.mu.Unlock()
		select {
		case <-settled:
		case <-ctx.Done():
		case <-s.ctx.Done():
		}
	}
	return true
}

// start is called with the lock.
func (s *sender) start() {
	if !s.isSending {
		s.isSending = true
		go s.sendAll()
	}
}

func (s *sender) sendAll() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for s.sendNext() {
	}
	s.isSending = false
}

// sendNext is called with the lock, and reports whether there was a batch. That is made only when its turn has come.
func (s *sender) sendNext() bool {
	emitting := s.claim.loop.emitting
	s.mu.Unlock()
	emitting <- struct{}{}
	defer func() { <-emitting }()
	s.mu.Lock()
	batch := s.buffer.Take()
	if batch == nil || s.ctx.Err() != nil {
		return false
	}
	s.mu.Unlock()
	s.send(batch)
	s.mu.Lock()
	s.buffer.Settle(batch)
	if s.settled != nil {
		close(s.settled)
		s.settled = nil
	}
	return true
}

// pause lets other runs send meanwhile.
func (s *sender) pause(length time.Duration) {
	<-s.claim.loop.emitting
	transport.Sleep(s.ctx, length)
	s.claim.loop.emitting <- struct{}{}
}

// send outlasts an outage for as long as the claim does. If it gives up, the cluster tells readers of the gap.
func (s *sender) send(batch *output.Batch) {
	c := s.claim
	body := batch.Body(c.loop.session.who, c.job.Fence)
	for failures := 0; s.ctx.Err() == nil; failures++ {
		err := c.loop.cluster.Send(s.ctx, &transport.Request{
			Method: http.MethodPost, Path: c.job.path() + "/emit", Body: body, NeedsFormat7: true, IsRateLimited: true,
		})
		switch {
		case err == nil:
			return
		case err.Has(wire.Overloaded):
			s.pause(ratePause)
		case err.IsTransient() || (err.Has(wire.BadAnswer) && failures < maxBadAnswers):
			s.pause(transport.Backoff(failures))
		case err.IsClaimLost():
			c.cancel(ErrClaimLost)
			s.close()
		case err.Has(wire.NotFound, wire.Unclaimable, wire.Interrupted, wire.Closed):
			s.close()
		default:
			if c.loop.worker.isFirstTime("", "dropped output: "+string(err.Code)) {
				c.logger().Warn("output and log lines are dropped, since the cluster refuses them", "error", err.Public())
			}
			if err.Has(wire.Unsupported) {
				s.close()
			}
			return
		}
	}
}
