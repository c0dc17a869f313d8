package jobboard

import (
	"context"
	"runtime"
	"strings"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/handling"
	"jobboard.example/jobboard.git/Clients/go/internal/jsontext"
	"jobboard.example/jobboard.git/Clients/go/internal/replay"
	"jobboard.example/jobboard.git/Clients/go/internal/transport"
	"jobboard.example/jobboard.git/Clients/go/internal/wire"
)

// scope is the part of a run that a context belongs to: the handler, a branch of Parallel, or a step's function.
// Its methods are called with the workflow's lock, unless they take that.
type scope struct {
	run  *run
	step string
	// awaited has the waits that keep the scope from going on.
	awaited []*replay.Wait
	// backoffs has those of the steps that a failed Parallel has left between two attempts.
	backoffs []*replay.Wait
	own      replay.Branch
	// deadline is set inside a step.
	deadline *deadline
	// running is too, and is shared by the branches inside that step.
	running *runningStep
	// path has the indexes that lead to a branch of Parallel, to count its output. failedForks counts its failed calls of that.
	path        string
	failedForks int
	// emitters has the first goroutine that has emitted to each topic outside steps.
	emitters map[string]string
	// hasOutwaited is set once a wait has lasted beyond the deadline of its context.
	hasOutwaited bool
}

// runningStep is one call of a step's function.
type runningStep struct {
	outer    *runningStep
	hasEnded bool
}

// isOver reports whether this call or one around it has ended. It is false for nil.
func (r *runningStep) isOver() bool { return r != nil && (r.hasEnded || r.outer.isOver()) }

type scopeKey = handling.Key

func scopeOf(ctx context.Context) *scope {
	s, _ := ctx.Value(scopeKey{}).(*scope)
	return s
}

func handlerScope(ctx context.Context, function string) (*scope, error) {
	if s := scopeOf(ctx); s != nil {
		return s, nil
	}
	if batchOf(ctx) != nil {
		return nil, final(invalid("%s is not possible in the handler of a batch; post a job that does it", function))
	}
	return nil, invalid("%s needs the context of a handler", function)
}

// admit says whether the scope may go on to a step, and makes sure that there is a core.
func (s *scope) admit(ctx context.Context) (err error) {
	f := &s.run.flow
	switch {
	case f.hasHaltedInStep || (f.halted != nil && s.step == ""):
		err = ErrSuspended
	case f.continuation != nil && s.step == "":
		err = errContinued
	case len(s.awaited) > 0:
		f.hasLateRequest = true
		err = ErrSuspended
	case len(s.backoffs) > 0:
		// Those steps may still succeed, so the handler can't make up for the failure yet.
		s.awaited, s.backoffs = s.backoffs, nil
		err = ErrSuspended
	case s.hasOutwaited && ctx.Err() == context.DeadlineExceeded:
		// Had the job been suspended for that wait, a new run would have made a new context.
		err = f.abandon()
	case ctx.Err() != nil:
		err = wire.Interruption(ctx).Public()
	case s.run.ctx.Err() != nil:
		err = wire.Interruption(s.run.ctx).Public()
	case f.hasReturned && (s.step == "" || !f.hasOpenSteps()):
		err = invalid("a step can't begin after the handler has returned")
	default:
		f.makeCore()
	}
	if f.core != nil {
		f.core.LastSeen = time.Now()
	}
	return err
}

// isSuspending reports whether the scope's code may have taken ErrSuspended for an outcome.
func (s *scope) isSuspending() bool {
	f := &s.run.flow
	return f.hasHaltedInStep || (s.step == "" && (f.halted != nil || f.continuation != nil || len(s.awaited) > 0))
}

func (s *scope) isReplaying() bool {
	f := &s.run.flow
	if job := s.run.job; s.step != "" || (len(job.Steps) == 0 && jsontext.IsNull(job.Checkpoint)) {
		return false
	}
	f.makeCore()
	return f.core.IsReplaying(&f.root.own)
}

// branch returns the scope's, for a request.
func (s *scope) branch() *replay.Branch {
	if s.step == "" {
		s.run.flow.core.Enter(&s.own)
	}
	return &s.own
}

// goroutineID reads the number in "goroutine 7 [running]:". Nothing else tells apart the goroutines that share a context.
func goroutineID() string {
	var head [40]byte
	return strings.Fields(string(head[:runtime.Stack(head[:], false)]))[1]
}

// letOthersReplay gives the other branches time to ask for their recorded steps, until isDone says that it needn't.
// It releases the lock meanwhile, so it checks again that the scope may go on.
func (s *scope) letOthersReplay(ctx context.Context, atLeast time.Duration, isDone func() bool) error {
	f := &s.run.flow
	f.core.Yield(&s.own, 1)
	for began := time.Now(); !isDone() && time.Since(began) < max(f.core.YieldTime(), atLeast) && ctx.Err() == nil; {
		f.unlock()
		transport.Sleep(ctx, 2*time.Millisecond)
		f.mu.Lock()
	}
	f.core.Yield(&s.own, -1)
	return s.admit(ctx)
}
