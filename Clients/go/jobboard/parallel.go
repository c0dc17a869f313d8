package jobboard

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/replay"
)

// Parallel runs branches of a workflow in goroutines, and returns when all have. A wait in one branch doesn't hold up the
// steps of the others, and ends while they work. Once all have to wait, the job is suspended until any can go on.
// Give the steps and calls of each branch their own names.
//
// If branches fail or panic, Parallel returns their errors, joined. Otherwise it returns [ErrSuspended] while any has to wait. So
// after an error, the branches that have to wait are unfinished, and any later run continues them. To act on a failure only once
// they have finished, keep it in a variable and return nil from its branch. The handler's next step or wait does wait for the
// steps that are between two attempts.
//
// The worker warns of a step that has run for a minute beside a wait. Near the job's [MaxRun], it lets the running steps end, and
// the job goes on in a new run. That delays a wait by at most half of the remaining time.
func Parallel(ctx context.Context, branches ...func(ctx context.Context) error) error {
	s, err := handlerScope(ctx, "Parallel")
	if err != nil {
		return err
	}
	parent, scopes, err := s.fork(ctx, len(branches))
	if err != nil || len(branches) == 0 {
		return err
	}
	errs := make([]error, len(branches))
	ended := make(chan int)
	f := &s.run.flow
	for i, branch := range branches {
		call := func() error {
			growStack()
			f.locked(func() { f.core.Adopt(&scopes[i].own) })
			return branch(context.WithValue(ctx, scopeKey{}, &scopes[i]))
		}
		go protect(call, func(err error) { errs[i] = err; ended <- i })
	}
	for left := len(branches) - 1; left >= 0; left-- {
		i := <-ended
		f.locked(func() {
			f.core.Join(parent, &scopes[i].own, left == 0, time.Now())
			f.afterWork()
		})
	}
	return s.join(scopes, errs)
}

// growStack makes room for a step or a wait at once. Doubling a deep stack several times would be half of a branch's replay.
//
//go:noinline
func growStack() byte {
	var room [12 << 10]byte
	return room[stackIndex]
}

// stackIndex keeps the compiler from dropping that room.
var stackIndex int

// fork blocks the caller's branch, and makes the scopes of the new ones.
func (s *scope) fork(ctx context.Context, count int) (parent *replay.Branch, scopes []scope, err error) {
	f := &s.run.flow
	f.mu.Lock()
	defer f.unlock()
	if err := s.admit(ctx); err != nil || count == 0 {
		return nil, nil, err
	}
	parent = s.branch()
	// The branches that a failed call has left may emit more in a later run, so those of the next call get other paths.
	prefix := s.path + "/"
	if s.failedForks > 0 {
		prefix += strconv.Itoa(s.failedForks) + ":"
	}
	for i, own := range f.core.Fork(parent, count) {
		scopes = append(scopes, scope{
			run: s.run, step: s.step, own: own, deadline: s.deadline, running: s.running, path: prefix + strconv.Itoa(i),
			hasOutwaited: s.hasOutwaited,
		})
	}
	return parent, scopes, nil
}

// join takes the errors of branches that have ended.
func (s *scope) join(scopes []scope, errs []error) error {
	f := &s.run.flow
	f.mu.Lock()
	defer f.unlock()
	var awaited, backoffs []*replay.Wait
	var continues bool
	for i := range scopes {
		awaited = append(awaited, scopes[i].awaited...)
		backoffs = append(backoffs, scopes[i].backoffs...)
		s.hasOutwaited = s.hasOutwaited || scopes[i].hasOutwaited
		continues = continues || errors.Is(errs[i], errContinued)
		if len(scopes[i].awaited) > 0 || errors.Is(errs[i], errContinued) {
			errs[i] = nil
		}
	}
	s.backoffs = append(s.backoffs, backoffs...)
	switch err := errors.Join(errs...); {
	case f.halted != nil && s.step == "":
		return ErrSuspended
	case err != nil:
		s.failedForks++
		s.backoffs = append(s.backoffs, leftBackoffs(awaited)...)
		f.hasLeftBranches = f.hasLeftBranches || len(awaited) > 0
		if continues {
			// Starting again would drop the work that has failed.
			f.continuation = nil
		}
		return err
	case continues:
		return errContinued
	case len(awaited) > 0:
		s.awaited = append(s.awaited, awaited...)
		return ErrSuspended
	}
	return nil
}

// leftBackoffs returns the waits that stand for steps between two attempts.
func leftBackoffs(waits []*replay.Wait) []*replay.Wait {
	return slices.DeleteFunc(slices.Clone(waits), func(w *replay.Wait) bool { return !w.IsBackoff })
}
