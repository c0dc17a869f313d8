package jobboard

import (
	"cmp"
	"context"
	"errors"
	"iter"
	"slices"

	"jobboard.example/jobboard.git/Clients/go/internal/replay"
	"jobboard.example/jobboard.git/Clients/go/internal/worker"
)

const maxFollowUps = 4096

// CurrentJob returns the job whose handler has got ctx, as it was claimed, or nil outside a handler. Don't change it.
// For a batch, it has only a Name and a Board; see [CurrentBatch].
func CurrentJob(ctx context.Context) *JobInfo {
	if s := scopeOf(ctx); s != nil {
		return s.run.job
	}
	if b := batchOf(ctx); b != nil {
		return b.job
	}
	return nil
}

// ReportProgress records up to 1 KiB of JSON with the handler's job. Once the job is suspended or this run has failed, it is in
// [JobInfo.LastProgress]. While the run [IsReplaying], it records nothing, so progress never runs backwards. Nor does it after a
// wait has returned [ErrSuspended], and it then returns that too.
func ReportProgress(ctx context.Context, value any) error {
	s, problem := handlerScope(ctx, "ReportProgress")
	data, err := encodeValue(value, "the progress")
	if err = cmp.Or(problem, err); err != nil {
		return err
	}
	var isSuspending, isReplaying bool
	s.run.flow.locked(func() { isSuspending, isReplaying = s.isSuspending(), s.isReplaying() })
	switch {
	case isSuspending:
		return ErrSuspended
	case isReplaying:
		return nil
	}
	return s.run.perform(ctx, s.run.about("extend").Raw("progress", data))
}

// IsReplaying reports whether the handler is repeating code that an earlier run has passed: it has neither asked for all the
// steps that earlier runs have finished or tried, nor begun new work. It is false inside a step, and outside a handler.
//
// Use it to keep metrics and spans from being repeated, never to decide which steps to take.
func IsReplaying(ctx context.Context) (isReplaying bool) {
	if s := scopeOf(ctx); s != nil {
		s.run.flow.locked(func() { isReplaying = s.isReplaying() })
	}
	return isReplaying
}

// FollowUp adds jobs that are posted to the board of the handler's job if this run succeeds, atomically with its result.
// Its error trashes the job if the handler returns it.
func FollowUp(ctx context.Context, jobs ...NewJob) error {
	s, err := handlerScope(ctx, "FollowUp")
	if err != nil {
		return err
	}
	if s.step != "" {
		return final(invalid("a follow-up in the step %q would be lost when a run skips it; add it afterwards", s.step))
	}
	r := s.run
	trace := r.loop.cluster.trace(ctx)
	traced := make([]NewJob, len(jobs))
	for i, job := range jobs {
		if job.board != "" && job.board != r.job.Board {
			return final(invalid("a follow-up must be on the board %s, but %s is on %s", r.job.Board, job.Name(), job.board))
		}
		if _, err := job.encode(r.job.Board, trace); err != nil {
			return final(err)
		}
		traced[i] = job
		if !job.hasTrace {
			traced[i] = job.With(Traceparent(trace))
		}
	}
	f := &r.flow
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.hasReturned {
		return invalid("a follow-up can't be added after the handler has returned")
	}
	if f.continuation != nil {
		return errContinued
	}
	before, all := len(f.followUps), f.followUps
	for _, job := range traced {
		if job, err = job.asFollowUp(r.job.Key, all); err != nil {
			return f.refused(err)
		}
		all = append(all, job)
	}
	f.followUps = all
	if before <= maxFollowUps && len(f.followUps) > maxFollowUps {
		// It isn't an error yet, since the run may still end otherwise and drop them.
		r.logger().Warn("a job has too many follow-ups, and will be trashed when its handler returns", "limit", maxFollowUps)
	}
	return nil
}

// Parents is [Client.Parents] for the handler's job.
func Parents(ctx context.Context) iter.Seq2[*JobInfo, error] {
	return func(yield func(*JobInfo, error) bool) {
		s, err := handlerScope(ctx, "Parents")
		if err != nil {
			yield(nil, err)
			return
		}
		job := s.run.job
		seen := 0
		// Failing would use up the job's attempts while the node with its parents is away.
		err = s.run.keepTrying(ctx, func() error {
			index := 0
			for parent, err := range s.run.loop.worker.client.WithBoard(job.Board).Parents(ctx, job.UUID) {
				if err != nil {
					return err
				}
				index++
				if index > seen {
					seen = index
					// An OnTrash job might take the marks for work to undo.
					parent.Steps = slices.DeleteFunc(parent.Steps, func(step StepInfo) bool { return replay.IsMark(step.Name) })
					if !yield(parent, nil) {
						break
					}
				}
			}
			return nil
		})
		if errors.Is(err, ErrNotFound) {
			// The board has forgotten one of them.
			err = final(err)
		}
		if err != nil {
			yield(nil, err)
		}
	}
}

// followUpsOf takes jobs that are known to be valid.
func followUpsOf(jobs []NewJob) (all []worker.FollowUp) {
	for _, job := range jobs {
		body, _ := job.encode("", "")
		all = append(all, worker.FollowUp{Body: body, HasKey: job.fields.Key != nil, HasParents: len(job.fields.After) > 0})
	}
	return all
}
