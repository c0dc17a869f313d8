package jobboard

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"slices"
	"strings"

	"jobboard.example/jobboard.git/Clients/go/internal/replay"
	"jobboard.example/jobboard.git/Clients/go/internal/transport"
	"jobboard.example/jobboard.git/Clients/go/internal/wire"
	"jobboard.example/jobboard.git/Clients/go/internal/worker"
)

// Mismatch is a job that a worker would hold or break, since its code doesn't fit the job's steps.
type Mismatch struct {
	UUID   string // The job's id.
	Name   string // The job's name.
	Reason string // What differs, for people.
}

// Check replays the unfinished jobs of the worker's boards with its handlers, and returns those that it would hold,
// or whose handlers fail or panic before the end of their recorded steps.
// Call it before a deployment. It needs only the role read, and claims nothing.
//
// No step's function runs, and calls of a [Client] with the handler's context can't write. Nothing is emitted or answered.
// But the middleware and the code between steps do run.
func (w *Worker) Check(ctx context.Context) (found []Mismatch, err error) {
	config, err := w.completeConfig()
	if err != nil {
		return nil, err
	}
	for _, board := range slices.Sorted(maps.Keys(config.Boards)) {
		client := w.client.WithBoard(board)
		for listed, err := range client.Jobs(ctx, JobQuery{}) {
			if err != nil {
				return found, err
			}
			if (listed.OmittedSteps == 0 && !listed.hasOwnSteps()) || w.handler(listed.Name) == nil {
				continue
			}
			job, err := client.jobWithValues(ctx, listed.UUID)
			if err == nil {
				found, err = w.checkJob(ctx, job, found)
			}
			// It may have ended since it was listed.
			if err != nil && !kindOf(err).Has(wire.NotFound) {
				return found, err
			}
		}
	}
	return found, nil
}

// jobWithValues also reads the results that a job's steps only refer to.
func (c *Client) jobWithValues(ctx context.Context, uuid string) (*JobInfo, error) {
	job, err := c.Job(ctx, uuid)
	if err != nil || !slices.ContainsFunc(job.Steps, func(step StepInfo) bool { return step.Referenced }) {
		return job, err
	}
	job.Steps = nil
	for step, err := range c.Steps(ctx, uuid) {
		if err != nil {
			return nil, err
		}
		step.Referenced = false
		job.Steps = append(job.Steps, step)
	}
	return job, nil
}

// CheckListing is [Worker.Check] for the output of "jobboard list --with-steps", as JSON or JSON lines. It needs no cluster,
// so a test can keep old jobs in a file.
//
// A listing only refers to a child's large result. A job whose handler needs one is returned too, since it can't be checked.
func (w *Worker) CheckListing(ctx context.Context, listing []byte) (found []Mismatch, err error) {
	var jobs []*JobInfo
	if bytes.HasPrefix(bytes.TrimSpace(listing), []byte("[")) {
		err = json.Unmarshal(listing, &jobs)
	} else {
		for decoder := json.NewDecoder(bytes.NewReader(listing)); err == nil; {
			job := &JobInfo{}
			if err = decoder.Decode(job); err == nil {
				jobs = append(jobs, job)
			}
		}
	}
	if err != nil && err != io.EOF {
		return nil, invalid("can't read the listing: %w", err)
	}
	for _, job := range jobs {
		if job == nil || job.Name == "" {
			return found, invalid("the listing has an item that is not a job")
		}
		if job.OmittedSteps > 0 {
			return found, invalid("the listing lacks the steps of the job %s; use 'jobboard list --with-steps'", job.UUID)
		}
		if found, err = w.checkJob(ctx, job, found); err != nil {
			return found, err
		}
	}
	return found, nil
}

// checkJob adds the job to those that were found, if a run would hold or break it.
func (w *Worker) checkJob(ctx context.Context, job *JobInfo, found []Mismatch) ([]Mismatch, error) {
	h := w.handler(job.Name)
	if (len(job.Steps) == 0 && !job.hasOwnSteps()) || job.State == Complete || h == nil || h.batch != nil {
		return found, nil
	}
	loop := &workerLoop{
		worker: w, config: &w.config, cluster: w.client.cluster, log: slog.New(slog.NewTextHandler(io.Discard, nil)),
		session: &session{}, isCheck: true, base: transport.WithoutWrites(ctx), claims: context.Background(),
		finished: make(chan worker.FinishedRun, 1),
	}
	for {
		r := newRun(loop, nil, job)
		r.examineSteps()
		go r.execute()
		var run worker.FinishedRun
		select {
		case run = <-loop.finished:
		case <-ctx.Done():
		}
		var needsAnother bool
		r.flow.locked(func() {
			needsAnother = r.flow.hasLateRequest && !r.flow.awaitsGoroutines && w.expectsGoroutines(job.Name)
		})
		switch {
		case ctx.Err() != nil:
			return found, wire.Interruption(ctx).Public()
		case run.Ending != nil && run.Ending.HoldReason != "":
			return append(found, Mismatch{job.UUID, job.Name, run.Ending.HoldReason}), nil
		case !needsAnother && r.finding != "":
			return append(found, Mismatch{job.UUID, job.Name, r.finding}), nil
		case !needsAnother:
			return found, nil
		}
	}
}

// earlyFailure describes the handler's error if it has come before the end of the job's record, and otherwise returns "".
func (r *run) earlyFailure(err error, text string) string {
	if retry := (*retryError)(nil); errors.As(err, &retry) && retry.cause == nil {
		return ""
	}
	// The old code gets a recorded error too, which may keep other branches from their steps.
	behind := r.flow.errors.stepsOf(err)
	if slices.ContainsFunc(r.job.Steps, func(step StepInfo) bool { return !step.Handled && slices.Contains(behind, step.Name) }) {
		return ""
	}
	name := r.firstUnreached()
	if name == "" {
		return ""
	}
	// A panic's stack follows.
	text, _, _ = strings.Cut(text, "\n\n")
	return fmt.Sprintf("it fails before the step %q: %s", name, text)
}

// firstUnreached leaves out a settled step before a replayed result: it may be inside that step, where no replay asks for it.
func (r *run) firstUnreached() (first string) {
	r.flow.mu.Lock()
	defer r.flow.unlock()
	isBeforeResult := false
	for _, step := range slices.Backward(r.job.Steps) {
		switch name := cmp.Or(step.AttemptOf, step.Name); {
		case step.Late || step.State == "reopened" || step.State == "withdrawn" || replay.IsInternal(name):
		case r.flow.core != nil && r.flow.core.HasAsked(name):
			isBeforeResult = isBeforeResult || step.Kind == "value"
		case step.State == "pending" || !isBeforeResult:
			first = name
		}
	}
	return first
}

// leaveUnchecked ends the check of a job at a step whose result the listing lacks, and makes that the job's finding.
func (f *workflow) leaveUnchecked(step string) error {
	f.mu.Lock()
	defer f.unlock()
	return f.hold(fmt.Sprintf("not checked, since the listing only refers to the result of the step %q; use Worker.Check", step))
}
