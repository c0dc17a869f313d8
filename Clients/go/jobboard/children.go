package jobboard

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"slices"
	"strconv"

	"jobboard.example/jobboard.git/Clients/go/internal/jsontext"
)

// Call posts a child of the handler's job, and returns its result, or [ErrSuspended] until it has ended.
// If the child is trashed, the error is a [*JobError], which trashes this job if the handler returns it.
// If its result doesn't fit R, returning the error leaves this job to a worker with other code, for up to an hour.
// Trashing this job cancels the child, unless that has the option [Detach] or another job waits for it.
func Call[R any](ctx context.Context, name string, job NewJob) (result R, err error) {
	results, err := callChildren[R](ctx, name, []NewJob{job}, false)
	if err != nil {
		return result, err
	}
	return results[0], nil
}

// CallAll calls children side by side, as the steps "NAME[0]", "NAME[1]" and so on. When all have ended, it returns their
// results in the order of the jobs, or the error of the first step that has failed.
//
// From format 5, a later run recognises each child by its name and details, so the jobs may come from a map.
func CallAll[R any](ctx context.Context, name string, jobs []NewJob) ([]R, error) {
	return callChildren[R](ctx, name, jobs, true)
}

func callChildren[R any](ctx context.Context, name string, jobs []NewJob, isList bool) ([]R, error) {
	steps, err := awaitChildren(ctx, name, jobs, isList)
	if err != nil {
		return nil, err
	}
	results := make([]R, len(steps))
	for i, step := range steps {
		if err := readValue(step, &results[i]); err != nil {
			return nil, err
		}
	}
	return results, nil
}

func traceOfChildren(ctx context.Context) string {
	if s := scopeOf(ctx); s != nil {
		return s.run.loop.cluster.trace(ctx)
	}
	return ""
}

func awaitChildren(ctx context.Context, name string, jobs []NewJob, isList bool) ([]StepInfo, error) {
	trace := traceOfChildren(ctx)
	w, err := beginWait(ctx, "child", func(w *wait) error { return w.addChildren(name, jobs, isList, trace) })
	if err != nil {
		return nil, err
	}
	steps, err := w.steps()
	if err != nil {
		return nil, err
	}
	if err := w.scope.run.childrenFailed(steps); err != nil {
		return nil, err
	}
	return steps, w.scope.run.resolve(ctx, steps)
}

func (w *wait) addChildren(name string, jobs []NewJob, isList bool, trace string) error {
	r := w.scope.run
	w.branch.pass(name)
	digests := make([]string, len(jobs))
	for i := 0; i < len(jobs) && r.job.hasFormat5(); i++ {
		digests[i] = jobs[i].digest()
	}
	var recorded []StepInfo
	if isList {
		recorded = r.journal.members(name)
	} else if step, ok := r.journal.lookUp(name); ok {
		recorded = append(recorded, step)
	}
	for i, index := range matchChildren(digests, recorded) {
		step := newStep{name: name, kind: "child", board: cmp.Or(jobs[i].board, r.job.Board)}
		if isList {
			step.name = memberName(name, index)
		}
		if index < len(recorded) && recorded[index].Race != 0 {
			return Reject(invalid("the step %q was recorded as a race, but is now a call; rename it", name))
		}
		if err := w.add(step, digests[i], &jobs[i], trace); err != nil {
			return err
		}
		if index < len(recorded) && recorded[index].Digest != "" && recorded[index].Digest != digests[i] {
			r.warnOfOtherChild(step.name)
		}
	}
	return nil
}

// matchChildren returns the index of each child's step: one with its digest, or else the one in its place, or else any.
func matchChildren(digests []string, recorded []StepInfo) []int {
	indexes := slices.Repeat([]int{-1}, len(digests))
	isTaken := make([]bool, max(len(digests), len(recorded)))
	assign := func(find func(child int) int) {
		for child := range indexes {
			if indexes[child] < 0 {
				if indexes[child] = find(child); indexes[child] >= 0 {
					isTaken[indexes[child]] = true
				}
			}
		}
	}
	moved := map[string][]int{}
	for i, step := range recorded {
		if i < len(digests) && step.Digest == digests[i] {
			indexes[i] = i
			isTaken[i] = true
		} else if step.Digest != "" {
			moved[step.Digest] = append(moved[step.Digest], i)
		}
	}
	assign(func(child int) int {
		found := moved[digests[child]]
		if len(found) == 0 {
			return -1
		}
		moved[digests[child]] = found[1:]
		return found[0]
	})
	assign(func(child int) int {
		if isTaken[child] {
			return -1
		}
		return child
	})
	assign(func(int) int { return slices.Index(isTaken, false) })
	return indexes
}

// digest identifies a child in all languages.
func (j NewJob) digest() string {
	return digestOf(jsontext.AppendCanonical([]byte(j.fields.Name+"\n"), j.details))
}

func digestOf(data []byte) string {
	sum := sha256.Sum256(data)
	return hex.EncodeToString(sum[:8])
}

func withChild(body jsontext.Object, job NewJob, board, trace string, isMarked bool) (jsontext.Object, error) {
	job.fields.UUID = cmp.Or(job.fields.UUID, newUUID())
	encoded, err := job.encode(board, trace, isMarked)
	return body.Flag("detach", job.isDetached).Raw("job", encoded), cmp.Or(err, checkBoard(board))
}

// childrenFailed returns nil if none has. Otherwise all runs get the same error, in whichever order they list the children.
func (r *run) childrenFailed(steps []StepInfo) error {
	var failed []StepInfo
	var names []string
	for _, step := range steps {
		if step.State == "failed" {
			failed = append(failed, step)
			names = append(names, step.Name)
		}
	}
	if len(failed) == 0 {
		return nil
	}
	first := slices.MinFunc(failed, func(a, b StepInfo) int {
		return cmp.Or(len(a.Name)-len(b.Name), cmp.Compare(a.Name, b.Name))
	})
	failure := &JobError{UUID: cmp.Or(first.Child, &JobLink{}).UUID, Step: first.Name}
	// The value is null if the child had no failure.
	_ = json.Unmarshal(first.Value, &failure.Failure)
	r.noteFailedChildren(names)
	return r.stepsFailed(failure, names...)
}

// resolve reads the results of children that the steps only refer to.
func (r *run) resolve(ctx context.Context, steps []StepInfo) error {
	read := map[string]StepInfo{}
	for i, step := range steps {
		if _, isRead := read[step.Name]; step.Referenced && !isRead {
			offset := slices.IndexFunc(r.job.Steps, func(each StepInfo) bool { return each.Name == step.Name })
			parameters := query{"cursor": strconv.Itoa(offset)}
			parameters["limit"] = strconv.Itoa(len(steps) - i)
			var found page[StepInfo]
			get := func() (problem *Error) {
				errors.As(r.loop.cluster.get(ctx, r.job.path()+"/steps", parameters, 0, &found), &problem)
				return problem
			}
			if err := r.keepBusy(func() error { return r.keepTrying(ctx, get) }); err != nil {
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
