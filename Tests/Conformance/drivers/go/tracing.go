package main

// Makes spans with the library's hooks, as a tracer would, prints them, and has the task "relay".

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"

	"jobboard.example/jobboard.git/Clients/go/jobboard"
)

type spanKey struct{}

type relay struct {
	Boards []string `json:"boards"`
}

var (
	relayTask = jobboard.NewTask[relay, any]("relay")
	// failedRelays has the ids of the jobs whose step has failed once.
	failedRelays sync.Map
)

func currentSpan(ctx context.Context) string {
	span, _ := ctx.Value(spanKey{}).(string)
	return span
}

func startSpan(ctx context.Context, outer string, line object) (context.Context, func(error)) {
	parts, span := strings.Split(outer+"--", "-"), fmt.Sprintf("%016x", rand.Uint64())
	line["event"], line["trace"], line["parent"], line["span"] = "span", parts[1], parts[2], span
	return context.WithValue(ctx, spanKey{}, "00-"+parts[1]+"-"+span+"-01"), func(err error) {
		if err != nil {
			line["error"] = err.Error()
		}
		emit(line)
	}
}

func addTracing(config *jobboard.WorkerConfig) {
	config.Middleware = append(config.Middleware, traceRun)
	config.ObserveAttempt = func(ctx context.Context, attempt jobboard.StepAttempt) (context.Context, func(error)) {
		return startSpan(ctx, currentSpan(ctx), object{"step": attempt.Step, "attempt": attempt.Number})
	}
}

func traceRun(ctx context.Context, job *jobboard.JobInfo, next func(context.Context) error) error {
	ctx, end := startSpan(ctx, job.Traceparent, object{})
	err := next(ctx)
	end(err)
	return err
}

func passOn(ctx context.Context, job *jobboard.Job[relay]) (any, error) {
	_, err := jobboard.Step(ctx, "charge", func(context.Context) (any, error) {
		if _, hasFailed := failedRelays.LoadOrStore(job.UUID, true); !hasFailed {
			return nil, errBoom
		}
		return nil, nil
	})
	if boards := job.Details.Boards; err == nil && len(boards) > 0 {
		return jobboard.Call[any](ctx, "next", relayTask.Job(relay{boards[1:]}).With(jobboard.Board(boards[0])))
	}
	return nil, err
}
