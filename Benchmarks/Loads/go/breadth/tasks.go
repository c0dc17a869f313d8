package main

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"time"

	"jobboard.example/jobboard.git/Clients/go/jobboard"
)

type details struct {
	Value int `json:"value"`
	Count int `json:"count,omitempty"`
}

type job = jobboard.Job[details]

var echo = jobboard.NewTask[details, any]("echo")

var tasks = map[string]func(context.Context, *job) (any, error){
	"echo": func(_ context.Context, job *job) (any, error) { return job.Details.Value, nil },
	"parents": func(ctx context.Context, _ *job) (any, error) {
		return collect(jobboard.Parents(ctx), 0, func(parent *jobboard.JobInfo) any { return parent.Result })
	},
	"fail": func(_ context.Context, job *job) (any, error) {
		if job.Claims == 1 {
			return nil, errors.New("boom")
		}
		return "done", nil
	},
	"call_all": func(ctx context.Context, job *job) (any, error) {
		var jobs []jobboard.NewJob
		for turn := range job.Details.Count {
			jobs = append(jobs, echo.Job(details{Value: job.Details.Value + turn}))
		}
		return jobboard.CallAll[int](ctx, "all", jobs)
	},
	"gather": gather,
	"output": func(ctx context.Context, job *job) (any, error) {
		return jobboard.Step(ctx, "emit", func(ctx context.Context) (_ int, err error) {
			for turn := 0; turn < job.Details.Count && err == nil; turn++ {
				err = jobboard.Emit(ctx, "values", job.Details.Value+turn)
			}
			return 0, err
		})
	},
}

var turns = map[string]func(ctx context.Context, turn, value int) (int, error){
	"steps": func(ctx context.Context, turn, value int) (int, error) { return step(ctx, turn, value+turn) },
	"sleeps": func(ctx context.Context, turn, _ int) (int, error) {
		return 0, jobboard.Sleep(ctx, fmt.Sprint("sleep ", turn), time.Millisecond)
	},
	"signals": signal,
	"children": func(ctx context.Context, turn, value int) (int, error) {
		return jobboard.Call[int](ctx, fmt.Sprint("call ", turn), echo.Job(details{Value: value + turn}))
	},
	"chat": func(ctx context.Context, turn, value int) (int, error) {
		text, err := jobboard.Step(ctx, fmt.Sprint("step ", turn), func(context.Context) (string, error) {
			bytes := make([]byte, value/2)
			_, err := rand.Read(bytes)
			return hex.EncodeToString(bytes), err
		})
		if err != nil {
			return 0, err
		}
		said, err := signal(ctx, turn, value)
		return len(text) + said, err
	},
	"ask": func(ctx context.Context, _, _ int) (int, error) {
		request, err := jobboard.NextRequest[string](ctx, "say")
		if err != nil {
			return 0, err
		}
		return 0, request.Answer(ctx, request.Value)
	},
}

func step(ctx context.Context, turn, value int) (int, error) {
	return jobboard.Step(ctx, fmt.Sprint("step ", turn), func(context.Context) (int, error) { return value, nil })
}

func signal(ctx context.Context, turn, _ int) (int, error) {
	return jobboard.WaitFor[int](ctx, fmt.Sprint("wait ", turn), jobboard.SignalName("say"))
}

func gather(ctx context.Context, job *job) (any, error) {
	lengths := make([]int, job.Details.Count)
	var branches []func(context.Context) error
	for turn := range lengths {
		branches = append(branches, func(ctx context.Context) error {
			text, err := jobboard.NewTask[int, string]("gate").Call(ctx, fmt.Sprint("call ", turn), turn)
			if err == nil {
				lengths[turn], err = step(ctx, turn, len(text))
			}
			return err
		})
	}
	return lengths, jobboard.Parallel(ctx, branches...)
}

func bulk(_ context.Context, jobs []*jobboard.BatchJob[details, int]) error {
	for _, job := range jobs {
		job.SetResult(job.Details.Value)
	}
	return nil
}

func handleTasks(worker *jobboard.Worker) {
	jobboard.NewTask[details, int]("bulk").HandleBatch(worker, 20, bulk, jobboard.BatchWait(300*time.Millisecond))
	for name, handler := range tasks {
		jobboard.NewTask[details, any](name).Handle(worker, handler)
	}
	for name, take := range turns {
		jobboard.NewTask[details, int](name).Handle(worker, func(ctx context.Context, job *job) (int, error) {
			total := 0
			for turn := range job.Details.Count {
				outcome, err := take(ctx, turn, job.Details.Value)
				if err != nil {
					return 0, err
				}
				total += outcome
			}
			return total, nil
		})
	}
}
