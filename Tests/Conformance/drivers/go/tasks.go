package main

import (
	"cmp"
	"context"
	"errors"
	"time"

	"jobboard.example/jobboard.git/Clients/go/jobboard"
)

// details has the keys of all tasks.
type details struct {
	Value, Progress any
	How             string
	Times           int
	Delay           ms `json:"delay_ms"`
	MS              ms
	Jobs            []jobKeys
	Program         []instruction
}

type job = jobboard.Job[details]

var errBoom = errors.New("boom")

func handleTasks(worker *jobboard.Worker) {
	for name, handler := range map[string]func(context.Context, *job) (any, error){
		"echo": echo, "fail": fail, "hang": hang, "pause": pause, "block": block, "parents": parents, "follow": follow,
		"checkpoint": checkpoint, "trace": trace, "flow": flow,
	} {
		jobboard.NewTask[details, any](name).Handle(worker, handler)
	}
	jobboard.NewTask[details, any]("limited").Handle(worker, hang, jobboard.TimeLimit(time.Second))
	for name, wait := range map[string]time.Duration{"bulk": 300 * time.Millisecond, "bulk_slow": time.Minute} {
		jobboard.NewTask[details, any](name).HandleBatch(worker, 20, bulk, jobboard.BatchWait(wait))
	}
}

func bulk(ctx context.Context, jobs []*jobboard.BatchJob[details, any]) (err error) {
	var uuids []string
	var longest ms
	for _, job := range jobs {
		uuids = append(uuids, job.UUID)
		longest = max(longest, job.Details.MS)
		switch job.Details.How {
		case "throw":
			err = errBoom
		case "throw_reject":
			err = cmp.Or(err, jobboard.Reject(errBoom))
		case "error":
			job.SetError(errBoom)
		case "reject":
			job.SetError(jobboard.Reject(errBoom))
		default:
			job.SetResult(job.Details.Value)
		}
	}
	emit(object{"event": "batch", "uuids": uuids})
	select {
	case <-time.After(longest.Duration()):
		return err
	case <-ctx.Done():
		emit(object{"event": "stopped", "uuid": uuids[0]})
		return context.Cause(ctx)
	}
}

func echo(_ context.Context, job *job) (any, error) { return job.Details.Value, nil }

func fail(_ context.Context, job *job) (any, error) {
	if job.Claims > job.Details.Times {
		return "done", nil
	}
	switch job.Details.How {
	case "panic":
		panic("boom")
	case "reject":
		return nil, jobboard.Reject(errBoom)
	case "retry":
		return nil, jobboard.Retry(job.Details.Delay.Duration())
	}
	return nil, errBoom
}

func hang(ctx context.Context, job *job) (any, error) {
	if progress := job.Details.Progress; progress != nil {
		if err := jobboard.ReportProgress(ctx, progress); err != nil && ctx.Err() == nil {
			return nil, err
		}
	}
	<-ctx.Done()
	emit(object{"event": "stopped", "uuid": job.UUID})
	return nil, context.Cause(ctx)
}

func pause(ctx context.Context, job *job) (any, error) {
	select {
	case <-time.After(job.Details.MS.Duration()):
		return job.Details.MS, nil
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}

func block(_ context.Context, job *job) (any, error) {
	time.Sleep(job.Details.MS.Duration())
	return job.Details.MS, nil
}

func parents(ctx context.Context, _ *job) (any, error) {
	results := []any{}
	for parent, err := range jobboard.Parents(ctx) {
		if err != nil {
			return nil, err
		}
		results = append(results, parent.Result)
	}
	return results, nil
}

func follow(ctx context.Context, job *job) (any, error) {
	jobs, err := newJobs(job.Details.Jobs)
	if err != nil {
		return nil, err
	}
	return nil, jobboard.FollowUp(ctx, jobs...)
}

func checkpoint(ctx context.Context, job *job) (any, error) {
	if value, found, err := jobboard.LoadCheckpoint[any](ctx); found || err != nil {
		return value, err
	}
	return nil, errors.Join(jobboard.SaveCheckpoint(ctx, job.Details.Value), errBoom)
}

func trace(_ context.Context, job *job) (any, error) {
	if job.Traceparent == "" {
		return nil, nil
	}
	return job.Traceparent, nil
}

type instruction struct {
	Do, Name, Error, Signal string
	Value                   any
	MS                      ms
	Timeout                 *ms `json:"timeout_ms"`
	Catch, Detach           bool
	Job                     jobKeys
	Jobs                    []jobKeys
	Times                   int
}

func flow(ctx context.Context, job *job) (any, error) {
	results := []any{}
	for _, each := range job.Details.Program {
		result, err := each.perform(ctx, job)
		var kept *jobboard.StepError
		switch {
		case errors.As(err, &kept):
			result = object{"kept": kept.Message}
		case each.Catch && errors.Is(err, jobboard.ErrWaitTimeout):
			result = object{"timed_out": true}
		case each.Catch && errors.As(err, new(*jobboard.JobError)):
			result = object{"failed": true}
		case err != nil:
			return nil, err
		}
		results = append(results, result)
	}
	return results, nil
}

func (i instruction) perform(ctx context.Context, job *job) (any, error) {
	switch i.Do {
	case "step":
		return jobboard.Step(ctx, i.Name, func(context.Context) (any, error) {
			emit(object{"event": "step", "uuid": job.UUID, "name": i.Name})
			if i.Error != "" {
				return nil, jobboard.Keep(errors.New(i.Error))
			}
			return i.Value, nil
		})
	case "sleep":
		return nil, jobboard.Sleep(ctx, i.Name, i.MS.Duration())
	case "wait":
		var options []jobboard.WaitOption
		if i.Signal != "" {
			options = append(options, jobboard.SignalName(i.Signal))
		}
		if i.Timeout != nil {
			options = append(options, jobboard.WaitTimeout(i.Timeout.Duration()))
		}
		return jobboard.WaitFor[any](ctx, i.Name, options...)
	case "call":
		child, err := i.Job.newJob()
		if err != nil {
			return nil, err
		}
		if i.Detach {
			child = child.With(jobboard.Detach())
		}
		return jobboard.Call[any](ctx, i.Name, child)
	case "call_all":
		children, err := newJobs(i.Jobs)
		if err != nil {
			return nil, err
		}
		return jobboard.CallAll[any](ctx, i.Name, children)
	case "fail":
		if job.Failures < i.Times {
			return nil, errBoom
		}
		return nil, nil
	}
	return nil, errUnmapped
}
