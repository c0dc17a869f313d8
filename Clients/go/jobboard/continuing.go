package jobboard

import (
	"context"
	"fmt"
)

// errContinued matches ErrSuspended, which middleware knows not to be a failure.
var errContinued = fmt.Errorf("%w for its next round", ErrSuspended)

// ContinueWith starts the handler's job again with other details, and without its steps and checkpoint. The job keeps its
// id, key, callers, [OnTrash] job and the signals that it has not received. Children that it still waits for are cancelled.
//
// The handler should return the error, which matches [ErrSuspended]. Steps that are running end first, and no other starts.
// It can't be used inside a step, or after [FollowUp].
func ContinueWith(ctx context.Context, details any) error {
	s, err := handlerScope(ctx, "ContinueWith")
	if err != nil {
		return err
	}
	if s.step != "" {
		return final(invalid("a job can't continue inside the step %q; do so afterwards", s.step))
	}
	if err := s.run.checkResumable("continue"); err != nil {
		return err
	}
	data, problem := encodeValue(details, "the details")
	f := &s.run.flow
	f.mu.Lock()
	defer f.unlock()
	if err := s.admit(ctx); err != nil {
		return err
	}
	if problem != nil {
		return final(problem)
	}
	if err := s.letOthersReplay(ctx, 0, f.core.IsReplayed); err != nil {
		return err
	}
	if err := s.admitNew(ctx, f.core.CheckPath); err != nil {
		return err
	}
	if len(f.followUps) > 0 {
		return final(invalid("a job can't continue after FollowUp, since those jobs would be lost; post them in a step"))
	}
	f.continuation = &data
	for _, w := range f.blocked {
		w.end(errContinued)
	}
	return errContinued
}

// ContinueWith starts the handler's job again, which must be a job of the task; see [ContinueWith].
func (t Task[D, R]) ContinueWith(ctx context.Context, details D) error {
	if job := CurrentJob(ctx); job != nil && job.Name != t.name {
		return final(invalid("a job of the task %q can't continue as one of %q", job.Name, t.name))
	}
	return ContinueWith(ctx, details)
}
