package jobboard_test

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"strings"
	"testing"
	"time"

	"jobboard.example/jobboard.git/Clients/go/jobboard"
)

// tracedError prints its stack as the errors of github.com/pkg/errors do.
type tracedError struct{ frames int }

func (tracedError) Error() string { return "no route" }

func (e tracedError) Format(state fmt.State, _ rune) {
	if fmt.Fprint(state, e.Error()); state.Flag('+') {
		fmt.Fprint(state, "\nmain.dial\n\tmain.go:7", strings.Repeat("\nmain.outer\n\tmain.go:9", e.frames))
	}
}

type unwritable struct{}

func (unwritable) MarshalJSON() ([]byte, error) { panic("oops") }

func TestAJobsLogHasEachLineOnceByStepAndAttempt(t *testing.T) {
	var console logBook
	var e effects
	log := slog.New(jobboard.NewLogHandler(nil, slog.NewTextHandler(&console, nil)))
	it := newTrial(t, func(ctx context.Context, _ *job) (any, error) {
		e.add("run")
		log.InfoContext(ctx, "start")
		log.DebugContext(ctx, "too quiet")
		log.Info("no context")
		if err := do(ctx, "first", nothing); err != nil {
			return nil, err
		}
		_, err := jobboard.Step(ctx, "call", func(ctx context.Context) (any, error) {
			if log.WarnContext(ctx, "calling"); e.add("call") == 1 {
				return nil, errBoom
			}
			return nil, nil
		})
		if err = errors.Join(err, awaitAny(ctx, "go")); err == nil {
			log.ErrorContext(ctx, "end")
		}
		return nil, err
	})
	handle := it.run(t, nil)
	lines := func(follow bool) (texts []string) {
		for _, line := range collect(handle.Logs(it.ctx, follow)) {
			if texts = append(texts, line.Level+" "+line.Message); line.Step != "" {
				texts[len(texts)-1] += fmt.Sprint(" ", line.Step, line.Attempt)
			}
		}
		return texts
	}
	it.awaitStep(t, handle, "go", "pending")
	want := []string{"info start", "warning calling call1", "warning calling call2"}
	equal(t, lines(false), want)
	is(t, handle.Signal(it.ctx, "go", nil), nil)
	equal(t, lines(true), append(want, "error end"))
	// A backoff may be over before the job is suspended for it.
	runs := e.add("run") - 1
	equal(t, []int{console.count("msg=start"), console.count("no context")}, []int{runs, runs})
}

func TestLoggingTakesAnyValue(t *testing.T) {
	log := slog.New(jobboard.NewLogHandler(slog.LevelDebug, nil))
	cycle := map[string]any{}
	cycle["self"] = cycle
	long := strings.Repeat("é\x00", 10_000)
	ctx, handle := runOne(t, func(ctx context.Context, _ *job) (any, error) {
		log.With("user", 7).WithGroup("call").DebugContext(ctx, "bad \xff", "took", time.Second, "nan", math.NaN(), "none", nil,
			slog.Group("of", "list", []int{1}), "error", tracedError{}, "odd", unwritable{}, "cycle", cycle, "complex", 1i)
		log.InfoContext(ctx, long, "text", long, "list", []string{long}, "short", true)
		var many []any
		for i := range 300 {
			many = append(many, fmt.Sprintf("%0250d", i), i)
		}
		log.InfoContext(ctx, "many", many...)
		return nil, nil
	})
	lines := collect(handle.Logs(ctx, true))
	first := lines[0]
	equal(t, []string{first.Level, first.Message, first.Stack}, []string{"debug", "bad \ufffd", "main.dial\n\tmain.go:7"})
	contains(t, string(must(json.Marshal(first.Fields))), `"user":7`, `"call.took":"1s"`, `"call.nan":"NaN"`, `"call.none":null`,
		`"call.of.list":[1]`, `"call.error":"no route"`, "can't be written", "encountered a cycle", `"(0+1i)"`)
	equal(t, []any{strings.HasPrefix(long, lines[1].Message), len(lines[1].Message) > 1000}, []any{true, true})
	equal(t, []any{lines[1].Fields["short"], lines[2].Message, len(lines)}, []any{true, "many", 3})
}

func TestProgressNeverRunsBackwards(t *testing.T) {
	var e effects
	var it *trial
	it = newTrial(t, func(ctx context.Context, job *job) (any, error) {
		for round := range 3 {
			must(0, jobboard.ReportProgress(ctx, round))
			now := must(it.client.Job(it.ctx, job.UUID))
			shown := cmp.Or(strings.TrimPrefix(string(now.Progress), "null"), string(now.LastProgress))
			e.add(fmt.Sprint(jobboard.IsReplaying(ctx), ":", shown))
			// No replay asks for the inner step.
			_, err := jobboard.Step(ctx, fmt.Sprint("outer", round), func(ctx context.Context) (any, error) {
				return nil, do(ctx, fmt.Sprint("inner", round), nothing)
			})
			if err = errors.Join(err, awaitAny(ctx, "go")); err != nil {
				return nil, err
			}
		}
		return nil, nil
	})
	handle := it.run(t, nil)
	for round, wait := range []string{"go", "go#2", "go#3"} {
		if round > 0 {
			is(t, handle.Signal(it.ctx, "go", nil), nil)
		}
		it.awaitStep(t, handle, wait, "pending")
		equal(t, string(when(it.ctx, t, handle, isSuspended).LastProgress), fmt.Sprint(round))
	}
	equal(t, e.String(), "false:0 true:0 false:1 true:1 true:1 false:2")
}

func TestEachAttemptIsObservedWithItsErrorAndKeepsItsStack(t *testing.T) {
	t.Parallel()
	type spanKey struct{}
	var e, spans effects
	var originals []error
	ctx, client := setUp(t)
	observe := func(ctx context.Context, attempt jobboard.StepAttempt) (context.Context, func(error)) {
		span := fmt.Sprint(attempt.Step, attempt.Number)
		return context.WithValue(ctx, spanKey{}, span), func(err error) {
			if spans.add(span); err != nil {
				originals = append(originals, err)
				panic("the tracer has a fault")
			}
		}
	}
	worker := jobboard.NewWorker(client, jobboard.WorkerConfig{TTL: timeout, Concurrency: 1, ObserveAttempt: observe})
	echo.Handle(worker, func(ctx context.Context, _ *job) (any, error) {
		span, err := jobboard.Step(ctx, "call", func(ctx context.Context) (any, error) {
			switch e.add("call") {
			case 1:
				panic(errBoom)
			case 2:
				return nil, fmt.Errorf("can't call: %w", tracedError{1000})
			}
			return ctx.Value(spanKey{}), nil
		})
		return span, errors.Join(err, awaitAny(ctx, "go"))
	}, noBackoff)
	stop := start(t, worker)
	handle := must(echo.Post(ctx, client, nil))
	job := when(ctx, t, handle, func(job *jobboard.JobInfo) bool { return isSuspended(job) && job.Suspended.Step.Name == "go" })
	equal(t, []int{job.StepFailures, job.Failures}, []int{2, 0})
	contains(t, job.LastFailure, "step 'call'", "can't call: no route\nmain.dial")
	var stored [2]storedError
	is(t, errors.Join(json.Unmarshal(job.Steps[0].Value, &stored[0]), json.Unmarshal(job.Steps[1].Value, &stored[1])), nil)
	equal(t, []any{stored[0].Message, stored[0].Stack[:6], len(stored[1].Stack)}, []any{"panic: boom", "panic(", 4 << 10})
	contains(t, stored[0].Stack, "logging_test.go")
	is(t, handle.Signal(ctx, "go", nil), nil)
	equal(t, []any{must(handle.Result(ctx)), spans.String()}, []any{"call3", "call1 call2 call3"})
	stop()
	is(t, originals[0], errBoom)
	is(t, originals[1], tracedError{1000})
}

type storedError struct{ Message, Stack string }

func TestStacksNeverFillAJob(t *testing.T) {
	ctx, handle := runOne(t, func(ctx context.Context, _ *job) (any, error) {
		fail := func(name string) {
			_, _ = jobboard.Step(ctx, name, func(context.Context) (any, error) { return nil, jobboard.Keep(tracedError{}) })
		}
		fail("first")
		for _, name := range []string{"a", "b"} {
			must(jobboard.Step(ctx, name, func(context.Context) (string, error) { return strings.Repeat("x", 512<<10), nil }))
		}
		fail("second")
		return nil, jobboard.Reject(errBoom)
	})
	_, _ = handle.Result(ctx)
	steps := must(handle.Job(ctx)).Steps
	var first, second storedError
	is(t, errors.Join(json.Unmarshal(steps[0].Value, &first), json.Unmarshal(steps[3].Value, &second)), nil)
	equal(t, []string{first.Stack, second.Stack, steps[3].Name}, []string{"main.dial\n\tmain.go:7", "", "second"})
}
