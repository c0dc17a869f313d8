package jobboard

import (
	"context"
	"errors"
	"slices"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/replay"
	"jobboard.example/jobboard.git/Clients/go/internal/wire"
	"jobboard.example/jobboard.git/Clients/go/internal/worker"
)

// wait is a goroutine's stay in a sleep, a wait for a signal, a call or a race. The workflow's lock guards it.
type wait struct {
	*replay.Wait
	ctx   context.Context
	scope *scope
	// These are for the time in which the goroutine is blocked.
	ended    chan struct{}
	hasEnded bool
	err      error
}

// await returns the outcome of the wait that begin makes, which is called with the workflow's lock.
func await(
	ctx context.Context, kind string, begin func(*scope, *replay.Core, *replay.Branch) (*replay.Wait, error),
) (reply replay.Reply, err error) {
	s, err := handlerScope(ctx, replay.KindNames[kind])
	if err != nil {
		return reply, err
	}
	if s.step != "" {
		return reply, final(invalid("a job can't wait inside the step %q, whose work would be repeated", s.step))
	}
	if err := s.run.checkResumable("wait or call children"); err != nil {
		return reply, err
	}
	f := &s.run.flow
	if err := f.tellHandled(ctx, replay.MaxStepsAtOnce); err != nil {
		return reply, err
	}
	w := &wait{ctx: ctx, scope: s}
	f.locked(func() {
		if err = s.admit(ctx); err == nil {
			err = f.ask()
		}
		if err == nil {
			w.Wait, err = begin(s, f.core, s.branch())
		}
		if err == nil {
			err = s.admitNew(ctx, func() error { return f.core.CheckNewWait(w.Wait) })
		}
	})
	if err == nil {
		err = w.receive()
	}
	if err == nil {
		err = w.block()
	}
	if err != nil {
		return reply, err
	}
	f.mu.Lock()
	defer f.unlock()
	reply, err = f.core.Take(w.Wait)
	return reply, f.refused(err)
}

func (s *scope) beginWait(ctx context.Context, request *replay.Request) (*replay.Wait, error) {
	core := s.run.flow.core
	if request.ShouldYield {
		if err := s.letOthersReplay(ctx, 0, func() bool { return core.IsSure(request) }); err != nil {
			return nil, err
		}
	}
	w, err := core.Begin(request)
	return w, s.run.flow.refused(err)
}

// receive records a wait for a signal that came with the claim.
func (w *wait) receive() error {
	f := &w.scope.run.flow
	c := f.claim
	if !slices.ContainsFunc(w.Unrecorded, func(step replay.NewStep) bool { return step.Signal != "" }) {
		return nil
	}
	return f.keepBusy(func() error {
		f.receiving.Lock()
		defer f.receiving.Unlock()
		var hasSignal bool
		f.locked(func() { hasSignal = f.core.HasSignalFor(w.Wait) })
		if !hasSignal {
			return nil
		}
		if err := f.mark(w.ctx, func() []replay.NewStep { return f.core.MarksBeforeWaits(w.Wait) }); err != nil {
			return err
		}
		body := worker.WithSteps(c.about("record"), &c.held, w.Unrecorded)
		if err := c.record(context.WithoutCancel(w.ctx), body); err != nil {
			return f.unrecorded(err)
		}
		c.noteProgress(w.Names[0])
		f.locked(func() { f.core.Receive(w.Wait, time.Now()) })
		return nil
	})
}

// block returns nil once the wait is settled. If no other branch works before that, it suspends the wait's scope.
func (w *wait) block() error {
	f := &w.scope.run.flow
	f.mu.Lock()
	defer f.unlock()
	if f.halted != nil {
		return ErrSuspended
	}
	if !f.core.Block(w.Wait, time.Now()) {
		return nil
	}
	w.ended = make(chan struct{})
	f.blocked = append(f.blocked, w)
	f.review()
	if !w.hasEnded || f.core.NeedsEarlyRecord(w.Wait) {
		f.wakeWatcher()
	}
	f.unlock()
	w.stay()
	f.mu.Lock()
	w.scope.hasOutwaited = w.scope.hasOutwaited || w.ctx.Err() == context.DeadlineExceeded
	if w.isCancelled() {
		w.end(wire.Interruption(w.ctx).Public())
	} else if f.claim.ctx.Err() != nil {
		w.end(wire.Interruption(f.claim.ctx).Public())
	}
	f.blocked = replay.Without(f.blocked, w)
	f.core.LastSeen = time.Now()
	f.core.Unblock(w.Wait, f.core.LastSeen)
	f.review()
	return w.err
}

// isCancelled ignores the deadline of the wait's context, which a suspended job would not see either.
func (w *wait) isCancelled() bool { return w.ctx.Err() == context.Canceled }

// stay returns once the wait has ended or is cancelled, or the run is over.
func (w *wait) stay() {
	for done := w.ctx.Done(); !w.isCancelled(); done = nil {
		select {
		case <-done:
		case <-w.ended:
			return
		case <-w.scope.run.ctx.Done():
			return
		}
	}
}

// end lets a blocked wait return. Only the first call counts.
func (w *wait) end(err error) {
	if !w.hasEnded {
		w.hasEnded = true
		w.IsOver = err != ErrSuspended
		w.err = err
		close(w.ended)
	}
}

// suspendIn ends a blocked wait that is still needed, and leaves it to the job's next run.
func (w *wait) suspendIn(s *scope) {
	if !w.hasEnded && !w.isCancelled() {
		s.awaited = append(s.awaited, w.Wait)
		s.run.flow.core.IsSuspending = true
		w.end(ErrSuspended)
	}
}

// review ends the blocked waits that can end. The caller holds the lock.
func (f *workflow) review() {
	if len(f.blocked) == 0 {
		return
	}
	next, suspendsAll := f.core.Review(time.Now())
	if next == nil && !suspendsAll {
		return
	}
	for _, w := range f.blocked {
		if suspendsAll {
			w.suspendIn(w.scope)
		} else if w.Wait == next {
			w.end(nil)
			return
		}
	}
}

// afterWork is called with the lock when a step, a branch or a call to the cluster has ended.
func (f *workflow) afterWork() {
	f.core.LastSeen = time.Now()
	f.review()
	if len(f.blocked) > 0 {
		f.wakeWatcher()
	}
}

// keepBusy counts a call to the cluster as work.
func (f *workflow) keepBusy(call func() error) error {
	f.locked(func() { f.core.Delay(1) })
	defer f.locked(func() {
		f.core.Delay(-1)
		f.afterWork()
	})
	return call()
}

// leaveWaits takes the error of a handler that has returned, and ends the waits that its goroutines are still in.
func (f *workflow) leaveWaits(err error) {
	var isNeeded bool
	// The error's methods are users' code.
	protect(func() error {
		isNeeded = err == nil || errors.Is(err, ErrSuspended)
		return nil
	}, func(error) {})
	f.mu.Lock()
	defer f.unlock()
	for _, w := range f.blocked {
		if !w.IsSettled() && isNeeded {
			w.suspendIn(&f.root)
		}
		w.end(invalid("the handler has returned before the wait has ended"))
	}
}
