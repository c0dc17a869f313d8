package jobboard

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"sync"

	"jobboard.example/jobboard.git/Clients/go/internal/jsontext"
	"jobboard.example/jobboard.git/Clients/go/internal/replay"
	"jobboard.example/jobboard.git/Clients/go/internal/wire"
)

// Call posts a child of the handler's job, and returns its result, or [ErrSuspended] until it has ended.
// If the child is trashed, the error is a [*JobError], which trashes this job if the handler returns it.
// This job is held if the result doesn't fit R, or if the step has called another task or other arguments.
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
// A later run recognises each child by its name and details, so the jobs may come from a map.
func CallAll[R any](ctx context.Context, name string, jobs []NewJob) ([]R, error) {
	return callChildren[R](ctx, name, jobs, true)
}

func callChildren[R any](ctx context.Context, name string, jobs []NewJob, isList bool) ([]R, error) {
	trace := traceOfChildren(ctx)
	reply, err := await(ctx, "child", func(s *scope, core *replay.Core, b *replay.Branch) (*replay.Wait, error) {
		if isSure := func() bool { return core.IsSureOfList(name, len(jobs)) }; isList && !isSure() {
			if err := s.letOthersReplay(ctx, core.BranchGrace, isSure); err != nil {
				return nil, err
			}
		}
		children := make([]replay.NewStep, len(jobs))
		for i := range jobs {
			children[i] = childStep(&jobs[i], s.run.job, trace)
		}
		w, err := core.Call(b, name, children, isList)
		return w, s.run.flow.refused(err)
	})
	if err != nil {
		return nil, err
	}
	f := &scopeOf(ctx).run.flow
	if reply.Cause.Failure() == replay.ChildFailed {
		return nil, f.errors.ofChildren(reply)
	}
	if err := f.resolve(ctx, reply.Steps); err != nil {
		return nil, err
	}
	results := make([]R, len(reply.Steps))
	for i, step := range reply.Steps {
		if err := f.readValue(step, &results[i]); err != nil {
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

// digest identifies a child in all languages.
func (j NewJob) digest() string {
	key := j.fields.Name + "\n" + string(j.details)
	recentDigests.Lock()
	digest := recentDigests.byCall[key]
	recentDigests.Unlock()
	if digest != "" {
		return digest
	}
	digest = replay.Digest(jsontext.AppendCanonical([]byte(j.fields.Name+"\n"), j.details))
	if len(key) <= maxRecentLength {
		recentDigests.Lock()
		defer recentDigests.Unlock()
		if len(recentDigests.byCall)%maxRecent == 0 {
			recentDigests.byCall = map[string]string{}
		}
		recentDigests.byCall[key] = digest
	}
	return digest
}

// Every run of a job asks for the digests of all its earlier children again. Only those of short calls are kept.
var recentDigests struct {
	sync.Mutex
	byCall map[string]string
}

const maxRecent, maxRecentLength = 10_000, 256

// childStep takes the child, and the job that calls it.
func childStep(child *NewJob, caller *JobInfo, trace string) replay.NewStep {
	board := cmp.Or(child.board, caller.Board)
	step := replay.NewStep{Kind: "child", Board: board, Digest: child.digest(), Task: child.Name(), Details: child.details}
	step.AddJob = func(body jsontext.Object) (jsontext.Object, error) {
		job, err := child.addTo(make(jsontext.Object, 0, child.room()+len(trace)), board, wire.NewUUID(), trace)
		return body.Flag("detach", child.isDetached).Raw("job", job.End()), cmp.Or(err, checkBoard(board))
	}
	if refusal := child.checkDeferred(); refusal != nil {
		// A child that the job has already is not refused.
		step.AddJob = func(jsontext.Object) (jsontext.Object, error) { return nil, refusal }
	}
	return step
}

// resolve reads the results of children that the steps only refer to.
func (f *workflow) resolve(ctx context.Context, steps []replay.Step) error {
	c := f.claim
	read := map[string]replay.Step{}
	for i, step := range steps {
		if step.IsReferenced && c.loop.isCheck {
			return f.leaveUnchecked(step.Name)
		}
		if _, isRead := read[step.Name]; step.IsReferenced && !isRead {
			offset := slices.IndexFunc(c.job.Steps, func(each StepInfo) bool { return each.Name == step.Name })
			parameters := query{"cursor": strconv.Itoa(offset), "limit": strconv.Itoa(len(steps) - i)}
			var found []replay.Step
			get := func() (err error) {
				found, _, err = c.readSteps(ctx, parameters)
				return err
			}
			if err := f.keepBusy(func() error { return c.keepTrying(ctx, get) }); err != nil {
				return err
			}
			for _, each := range found {
				read[each.Name] = each
			}
		}
		if step.IsReferenced {
			if jsontext.IsNull(read[step.Name].Value) {
				return final(newError(ErrNotFound, "the result of the step %q is no longer kept", step.Name))
			}
			steps[i].Value, steps[i].Decoded = read[step.Name].Value, nil
		}
	}
	return nil
}
