package main

// Interprets generated programs. Tests/Conformance/programs/README.md defines the instructions.

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"jobboard.example/jobboard.git/Clients/go/jobboard"
)

var (
	// knownCalls says which of the optional parts the interpreter knows.
	knownCalls = []string{"first", "continue", "version"}
	gates      sync.Map
	// tries has an *atomic.Int64 for each flaky step.
	tries          sync.Map
	poster         *jobboard.Client
	compensateTask = jobboard.NewTask[json.RawMessage, any]("compensate")
	// Children get their details as they came, so that all languages post the same.
	programTask = jobboard.NewTask[json.RawMessage, string]("program")
)

// statement is an instruction of a generated program, or the details of one of its jobs.
type statement struct {
	Do, At, Name, Signal, Key, Task          string
	Topic, Request                           string
	Hold, Keep, Once, Detach, Shuffle, Group bool
	Broken, Rethrow, Emits, Progress         bool
	SlowHook                                 bool `json:"slow_hook"`
	// Hook is a label in a call, and a flag for the harness in a program.
	Hook                        any
	Flaky, Attempts             int
	Was                         *statement
	MS                          ms
	Timeout                     *ms `json:"timeout_ms"`
	Job                         json.RawMessage
	Jobs                        []json.RawMessage
	Opening, Body, Catch, Waits []statement
	Branches, Sides             [][]statement
}

func handlePrograms(worker *jobboard.Worker, client *jobboard.Client) {
	poster = client
	limit, _ := strconv.Atoi(os.Getenv("DRIVER_TIMEOUT_MS"))
	programTask.Handle(worker, func(ctx context.Context, job *jobboard.Job[json.RawMessage]) (string, error) {
		var program statement
		if err := json.Unmarshal(job.Details, &program); err != nil {
			return "", jobboard.Reject(err)
		}
		var progress string
		_ = json.Unmarshal(job.LastProgress, &progress)
		program.note(ctx, "began", progress)
		return program.At, runBlock(ctx, program.Body)
	}, jobboard.TimeLimit(ms(limit).Duration()))
	jobboard.NewTask[statement, any](compensateTask.Name()).Handle(worker, compensate)
}

func compensate(ctx context.Context, job *jobboard.Job[statement]) (any, error) {
	if job.Details.Hold {
		job.Details.hold(ctx)
	}
	var names, states []string
	for parent, err := range jobboard.Parents(ctx) {
		if err != nil {
			return nil, err
		}
		for _, step := range parent.Steps {
			if step.AttemptOf == "" {
				names = append(names, step.Name)
				states = append(states, step.Name+"="+step.State)
			}
		}
	}
	job.Details.note(ctx, "undoes", strings.Join(states, ","))
	job.Details.note(ctx, "compensated", strings.Join(names, ","))
	return nil, nil
}

func openGate(name string, isRestored bool) {
	if gate, ok := gates.LoadAndDelete(name); ok {
		gate.(chan bool) <- isRestored
	}
}

func (s statement) note(ctx context.Context, event, value string) {
	job := jobboard.CurrentJob(ctx)
	emit(object{"event": event, "at": s.At, "uuid": job.UUID, "fence": job.Fence, "value": value})
}

func (s statement) token(ctx context.Context) string {
	return fmt.Sprintf("%s@%d", s.At, jobboard.CurrentJob(ctx).Fence)
}

// hold ignores the end of the context, like a request that has been sent.
func (s statement) hold(ctx context.Context) (isRestored bool) {
	gate := make(chan bool, 1)
	gates.Store(s.token(ctx), gate)
	s.note(ctx, "held", "")
	return <-gate
}

func runBlock(ctx context.Context, block []statement) error {
	for _, s := range block {
		if err := s.run(ctx); err != nil {
			return err
		}
	}
	return nil
}

func (s statement) run(ctx context.Context) error {
	if s.Was != nil && os.Getenv("DRIVER_OLD_CODE") == "1" {
		return s.Was.run(ctx)
	}
	switch s.Do {
	case "post":
		return s.post(ctx)
	case "emit":
		return s.emit(ctx)
	case "parallel":
		var branches []func(context.Context) error
		for _, branch := range s.Branches {
			branches = append(branches, func(ctx context.Context) error { return runBlock(ctx, branch) })
		}
		if s.Group {
			return inGoroutines(ctx, branches)
		}
		return jobboard.Parallel(ctx, branches...)
	case "continue":
		return programTask.ContinueWith(ctx, s.Job)
	case "block":
		s.note(ctx, "passed", "")
		return runBlock(ctx, s.Body)
	case "reject":
		if s.Once && s.hold(ctx) {
			return nil
		}
		s.note(ctx, "rejected", "")
		return jobboard.Reject(errors.New("as planned"))
	}
	return s.observe(ctx)
}

// inGoroutines is an errgroup without a context of its own.
func inGoroutines(ctx context.Context, branches []func(context.Context) error) (first error) {
	ended := make(chan error)
	for _, branch := range branches {
		go func() { ended <- branch(ctx) }()
	}
	for range branches {
		first = cmp.Or(first, <-ended)
	}
	return first
}

func (s statement) observe(ctx context.Context) error {
	outcome, err := s.perform(ctx)
	var kept *jobboard.StepError
	switch {
	case errors.As(err, &kept):
		outcome = "kept:" + kept.Message
	case errors.Is(err, jobboard.ErrWaitTimeout):
		outcome = "timed_out"
	case errors.As(err, new(*jobboard.JobError)):
		outcome = "failed"
	case err != nil:
		if s.Emits {
			_ = jobboard.Emit(ctx, "unwinding", s.token(ctx))
		}
		return err
	}
	s.note(ctx, "saw", outcome)
	if err != nil && s.Catch != nil {
		if problem := runBlock(ctx, s.Catch); problem != nil || !s.Rethrow {
			return problem
		}
	}
	if side, problem := strconv.Atoi(outcome); problem == nil {
		return runBlock(ctx, s.Sides[side])
	}
	return err
}

func (s statement) perform(ctx context.Context) (string, error) {
	if s.Do == "step" && s.Attempts > 0 {
		return jobboard.StepWith(ctx, s.Name, s.work, jobboard.Attempts(s.Attempts))
	}
	if s.Do == "step" {
		return jobboard.Step(ctx, s.Name, s.work)
	}
	if s.Do == "version" {
		has, err := jobboard.HasVersion(ctx, s.Name)
		return map[bool]string{false: "0", true: "1"}[has], err
	}
	s.note(ctx, "asked", "")
	switch s.Do {
	case "first":
		return s.first(ctx)
	case "sleep":
		return "slept", jobboard.Sleep(ctx, s.Name, s.MS.Duration())
	case "wait":
		options := []jobboard.WaitOption{jobboard.SignalName(s.Signal)}
		if isRestored := s.Once && s.hold(ctx); s.Timeout != nil && !isRestored {
			options = append(options, jobboard.WaitTimeout(s.Timeout.Duration()))
		}
		if s.Request != "" {
			return s.request(ctx, options)
		}
		return jobboard.WaitFor[string](ctx, s.Name, options...)
	case "call":
		return jobboard.Call[string](ctx, s.Name, s.child(s.Job))
	case "call_all":
		return s.callAll(ctx)
	}
	return "", jobboard.Reject(fmt.Errorf("unknown instruction %s", s.Do))
}

func (s statement) first(ctx context.Context) (string, error) {
	value := "slept"
	var waits []jobboard.Wait
	for _, each := range s.Waits {
		switch each.Do {
		case "sleep":
			waits = append(waits, jobboard.ForDuration(each.MS.Duration()))
		case "wait":
			waits = append(waits, jobboard.ForSignal(each.Signal, &value))
		default:
			waits = append(waits, jobboard.ForChild(each.child(each.Job), &value))
		}
	}
	index, err := jobboard.First(ctx, s.Name, waits...)
	if err == nil {
		s.Waits[index].note(ctx, "saw", value)
	}
	return strconv.Itoa(index), err
}

func (s statement) child(details json.RawMessage) jobboard.NewJob {
	if s.Task != "" {
		return jobboard.NewTask[json.RawMessage, string](s.Task).Job(details)
	}
	job := programTask.Job(details)
	if s.Key != "" {
		job = job.With(jobboard.Key(s.Key))
	}
	if s.Detach {
		job = job.With(jobboard.Detach())
	}
	if at, isLabel := s.Hook.(string); isLabel {
		details := object{"at": at}
		if s.SlowHook {
			details["hold"] = true
		}
		data, _ := json.Marshal(details)
		job = job.With(jobboard.OnTrash(compensateTask.Job(data)))
	}
	return job
}

func (s statement) callAll(ctx context.Context) (string, error) {
	turn := 0
	if s.Shuffle {
		turn = int(jobboard.CurrentJob(ctx).Fence) % len(s.Jobs)
	}
	var jobs []jobboard.NewJob
	for _, details := range slices.Concat(s.Jobs[turn:], s.Jobs[:turn]) {
		jobs = append(jobs, s.child(details))
	}
	results, err := jobboard.CallAll[string](ctx, s.Name, jobs)
	if err != nil {
		return "", err
	}
	back := len(results) - turn
	return strings.Join(slices.Concat(results[back:], results[:back]), ","), nil
}

func (s statement) work(ctx context.Context) (string, error) {
	if err := runBlock(ctx, s.Opening); err != nil {
		return "", err
	}
	if err := s.failAsPlanned(ctx); err != nil {
		return "", err
	}
	if err := runBlock(ctx, s.Body); err != nil {
		return "", err
	}
	time.Sleep(s.MS.Duration())
	if s.Hold {
		s.hold(ctx)
	}
	s.note(ctx, "effect", "")
	if s.Keep {
		return "", jobboard.Keep(errors.New(s.token(ctx)))
	}
	return s.token(ctx), nil
}

func (s statement) failAsPlanned(ctx context.Context) error {
	kind := "broken"
	if !s.Broken || s.hold(ctx) {
		count, _ := tries.LoadOrStore(s.At, new(atomic.Int64))
		if kind = "flaky"; count.(*atomic.Int64).Add(1) > int64(s.Flaky) {
			return nil
		}
	}
	s.note(ctx, "tried", s.token(ctx))
	return errors.New(kind + " " + s.token(ctx))
}

func (s statement) post(ctx context.Context) error {
	post := func(ctx context.Context) (any, error) {
		_, err := programTask.Post(ctx, poster, s.Job)
		if err == nil {
			s.note(ctx, "effect", s.token(ctx))
		}
		return nil, err
	}
	_, err := post(ctx)
	if errors.Is(err, jobboard.ErrInvalidArgument) {
		_, err = jobboard.Step(ctx, s.Name, post)
	}
	return err
}
