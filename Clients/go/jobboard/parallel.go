package jobboard

import (
	"context"
	"errors"
	"time"
)

// earlyStart is the time after which waits are recorded although other branches keep the claim.
const earlyStart = 50 * time.Millisecond

// Parallel runs branches of a workflow in goroutines, and returns when all have. A branch that has to wait doesn't hold up
// the steps of the others, and the job wakes as soon as any can go on. Give the steps of each branch their own names.
//
// If branches fail or panic, Parallel returns their errors, joined. Otherwise it returns [ErrSuspended] while any has to wait.
func Parallel(ctx context.Context, branches ...func(ctx context.Context) error) error {
	s, err := handlerScope(ctx, "Parallel")
	if err != nil {
		return err
	}
	r := s.run
	r.mu.Lock()
	_, err = s.admit(ctx)
	r.mu.Unlock()
	if err != nil {
		return err
	}
	scopes := make([]scope, len(branches))
	errs := make([]error, len(branches))
	ended := make(chan int)
	for i, branch := range branches {
		scopes[i] = scope{run: r, step: s.step}
		call := func() error { return branch(context.WithValue(ctx, scopeKey{}, &scopes[i])) }
		go protect(call, func(err error) { errs[i] = err; ended <- i })
	}
	var awaited []*wait
	var early <-chan time.Time
	for left := len(branches); left > 0; {
		select {
		case i := <-ended:
			left--
			r.mu.Lock()
			if waits := scopes[i].awaited; len(waits) > 0 {
				awaited = append(awaited, waits...)
				errs[i] = nil
				if early == nil {
					early = time.After(earlyStart)
				}
			}
			r.mu.Unlock()
		case <-early:
			early = nil
			r.startEarly(ctx, awaited)
		}
	}
	if err := errors.Join(errs...); err != nil || len(awaited) == 0 {
		return err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	s.awaited = append(s.awaited, awaited...)
	return ErrSuspended
}

// startEarly lets clocks and children run. The ending has to deal with any refusal.
func (r *run) startEarly(ctx context.Context, waits []*wait) {
	r.mu.Lock()
	steps := r.journal.missing(waits)
	r.mu.Unlock()
	for _, batch := range stepBatches(steps) {
		body := withSteps(about(r.job, "record"), r.job, batch).String("who", r.loop.session.who).End()
		if len(batch) == 0 || r.loop.cluster.share(ctx, operation{body: body, isPatient: true}).Err != nil {
			return
		}
		r.mu.Lock()
		for _, step := range batch {
			r.journal.note(step.name, "", "pending", nil)
		}
		r.mu.Unlock()
	}
}
