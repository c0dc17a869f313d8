package jobboard

import (
	"context"
	"errors"
	"fmt"

	"jobboard.example/jobboard.git/Clients/go/internal/guess"
)

// Parallel runs branches of a workflow in goroutines, and returns when all have. A wait in one branch doesn't hold up the
// steps of the others, and ends while they work. Once all have to wait, the job is suspended until any can go on.
// Give the steps and calls of each branch their own names.
//
// If branches fail or panic, Parallel returns their errors, joined. Otherwise it returns [ErrSuspended] while any has to wait.
// So after an error, the branches that have to wait are unfinished, and any later run continues them. To act on a failure
// only once they have finished, keep it in a variable and return nil from its branch.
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
	for i, branch := range branches {
		call := func() (err error) {
			guess.Directly(func() { err = branch(context.WithValue(ctx, scopeKey{}, &scopes[i])) })
			return err
		}
		go protect(call, func(err error) { errs[i] = err; ended <- i })
	}
	r := s.run
	for left := len(branches) - 1; left >= 0; left-- {
		i := <-ended
		r.mu.Lock()
		r.activity.block(&scopes[i].own, 1)
		parent.passed = parent.passed.later(scopes[i].own.passed)
		if left == 0 {
			r.activity.block(parent, -1)
		}
		r.afterWork()
		r.mu.Unlock()
	}
	return s.join(scopes, errs)
}

// fork blocks the caller's branch, and makes the scopes of the new ones.
func (s *scope) fork(ctx context.Context, count int) (parent *branch, scopes []scope, err error) {
	r := s.run
	r.mu.Lock()
	defer r.mu.Unlock()
	if err := s.admit(ctx); err != nil || count == 0 {
		return nil, nil, err
	}
	parent = s.branch()
	fork := s.own.fork
	if fork == 0 && s.step == "" {
		r.activity.forks++
		fork = r.activity.forks
	}
	anchor := parent.next("")
	scopes = make([]scope, count)
	for i := range scopes {
		own := branch{fork: fork, anchor: fmt.Sprintf("%s[%d]", anchor, i), isPositional: true, blocked: 1}
		own.passed = parent.passed
		scopes[i] = scope{run: r, step: s.step, own: own}
		r.activity.block(&scopes[i].own, -1)
	}
	r.activity.block(parent, 1)
	return parent, scopes, nil
}

// join takes the errors of branches that have ended.
func (s *scope) join(scopes []scope, errs []error) error {
	r := s.run
	r.mu.Lock()
	defer r.mu.Unlock()
	var awaited []*wait
	var continues bool
	for i := range scopes {
		awaited = append(awaited, scopes[i].awaited...)
		continues = continues || errors.Is(errs[i], errContinued)
		if len(scopes[i].awaited) > 0 || errors.Is(errs[i], errContinued) {
			errs[i] = nil
		}
	}
	switch err := errors.Join(errs...); {
	case err != nil:
		r.activity.hasLeftBranches = r.activity.hasLeftBranches || len(awaited) > 0
		if continues {
			// Starting again would drop the work that has failed.
			r.continuation = nil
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
