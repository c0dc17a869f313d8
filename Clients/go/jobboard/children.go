package jobboard

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"jobboard.example/jobboard.git/Clients/go/internal/jsontext"
)

// Call posts a child of the handler's job, and returns its result, or [ErrSuspended] until it has ended.
// If the child is trashed, the error is a [*JobError], which trashes this job if the handler returns it.
// If its result doesn't fit R, returning the error leaves this job to a worker with other code, for up to an hour.
// Trashing this job cancels the child, unless that has the option [Detach].
func Call[R any](ctx context.Context, name string, job NewJob) (result R, err error) {
	results, err := callChildren[R](ctx, []string{name}, []NewJob{job})
	if err != nil {
		return result, err
	}
	return results[0], nil
}

// CallAll calls children side by side, as the steps "NAME[0]", "NAME[1]" and so on. When all have ended, it returns their
// results in order, or the error of the first that has failed.
func CallAll[R any](ctx context.Context, name string, jobs []NewJob) ([]R, error) {
	names := make([]string, len(jobs))
	for i := range jobs {
		names[i] = fmt.Sprintf("%s[%d]", name, i)
	}
	return callChildren[R](ctx, names, jobs)
}

func callChildren[R any](ctx context.Context, names []string, jobs []NewJob) ([]R, error) {
	steps, err := awaitChildren(ctx, names, jobs)
	if err != nil {
		return nil, err
	}
	results := make([]R, len(steps))
	for i, step := range steps {
		if results[i], err = stepValue[R](step); err != nil {
			return nil, err
		}
	}
	return results, nil
}

func awaitChildren(ctx context.Context, names []string, jobs []NewJob) ([]StepInfo, error) {
	var trace string
	if s := scopeOf(ctx); s != nil {
		trace = s.run.loop.cluster.trace(ctx)
	}
	s, w, err := beginWait(ctx, "child", func(r *run, w *wait) error {
		for i, job := range jobs {
			board := cmp.Or(job.board, r.job.Board)
			if err := w.add(r.journal, names[i], board, func(body jsontext.Object) (jsontext.Object, error) {
				job.fields.UUID = cmp.Or(job.fields.UUID, newUUID())
				encoded, err := job.encode(board, trace)
				return body.Flag("detach", job.isDetached).Raw("job", encoded), cmp.Or(err, checkBoard(board))
			}); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	steps, err := s.settled(w)
	if err != nil {
		return nil, err
	}
	if i := slices.IndexFunc(steps, func(step StepInfo) bool { return step.State == "failed" }); i >= 0 {
		failure := &JobError{UUID: cmp.Or(steps[i].Child, &JobLink{}).UUID, Step: steps[i].Name}
		// The value is null if the child had no failure.
		_ = json.Unmarshal(steps[i].Value, &failure.Failure)
		return nil, Reject(failure)
	}
	return steps, s.run.resolve(ctx, steps)
}

// resolve reads the results of children that the steps only refer to.
func (r *run) resolve(ctx context.Context, steps []StepInfo) error {
	read := map[string]StepInfo{}
	for i, step := range steps {
		if _, isRead := read[step.Name]; step.Referenced && !isRead {
			offset := slices.IndexFunc(r.job.Steps, func(each StepInfo) bool { return each.Name == step.Name })
			path := "/v1/boards/" + r.job.Board + "/jobs/" + r.job.UUID + "/steps"
			parameters := query{"cursor": strconv.Itoa(offset)}
			parameters["limit"] = strconv.Itoa(len(steps) - i)
			var found page[StepInfo]
			if err := r.insist(ctx, func() (problem *Error) {
				errors.As(r.loop.cluster.get(ctx, path, parameters, 0, &found), &problem)
				return problem
			}); err != nil {
				return err
			}
			for _, each := range found.Steps {
				read[each.Name] = each
			}
		}
		if step.Referenced {
			if jsontext.IsNull(read[step.Name].Value) {
				return Reject(newError(ErrNotFound, "the result of the step %q is no longer kept", step.Name))
			}
			steps[i].Value = read[step.Name].Value
		}
	}
	return nil
}
