package jobboard

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"slices"
	"sync/atomic"

	"jobboard.example/jobboard.git/Clients/go/internal/jsontext"
	"jobboard.example/jobboard.git/Clients/go/internal/replay"
	"jobboard.example/jobboard.git/Clients/go/internal/transport"
	"jobboard.example/jobboard.git/Clients/go/internal/wire"
	"jobboard.example/jobboard.git/Clients/go/internal/worker"
)

// claim is a worker's hold on one job, and makes the requests about that job.
type claim struct {
	loop *workerLoop
	job  *JobInfo
	// cachedSteps has the job's steps if the worker's cache has them. Other runs share them.
	cachedSteps []replay.Step
	// held is the job as the worker's core knows it.
	held worker.Job
	// hasUnrecordedErrors is that of [replay.Claim].
	hasUnrecordedErrors bool
	// ctx ends when the handler should stop.
	ctx    context.Context
	cancel context.CancelCauseFunc
	// hasProgressed is set once the run has recorded a step.
	hasProgressed atomic.Bool
	// isLast is set once the cluster is asked to make this claim the job's last.
	isLast atomic.Bool
	// hasNoHookAbove is set after the time limit, once the job's callers are known to have no OnTrash job.
	hasNoHookAbove atomic.Bool
	// returned is the result of a child. It is set before the run counts as ended.
	returned []byte
	// output is nil until the run has something to send.
	output atomic.Pointer[sender]
}

func (j *JobInfo) forCore() worker.Job {
	return worker.Job{
		Board: j.Board, UUID: j.UUID, Name: j.Name, Fence: j.Fence, MaxRun: j.MaxRun.Duration(), MaxFailures: j.MaxFailures,
		CountedFailures: j.countedFailures(), IsInGroup: j.Group != "",
	}
}

// about begins an operation on the claim.
func (c *claim) about(action string) jsontext.Object { return worker.About(&c.held, action) }

func (c *claim) logger() *slog.Logger { return c.loop.log.With("task", c.job.Name, "job", c.job.UUID) }

// keepTrying makes a call about the claim, and outlasts an outage for as long as the claim does.
func (c *claim) keepTrying(ctx context.Context, call func() error) error {
	for {
		err := call()
		kind := kindOf(err)
		if kind.IsClaimLost() {
			c.cancel(ErrClaimLost)
			return fmt.Errorf("%w: %w", ErrClaimLost, err)
		}
		if !kind.IsTransient() && !kind.Has(wire.ReadOnly, wire.BadAnswer) {
			return err
		}
		if c.ctx.Err() != nil || !transport.Sleep(ctx, transport.Backoff(5)) {
			return err
		}
	}
}

// perform applies an operation that has begun with `about`. It must be safe to repeat.
func (c *claim) perform(ctx context.Context, body jsontext.Object) error {
	if c.loop.isCheck {
		return nil
	}
	op := transport.Operation{Body: body.String("who", c.loop.session.who).End()}
	return c.keepTrying(ctx, func() error {
		err := c.loop.cluster.Share(ctx, &op).Err
		c.loop.warnIfFull(&c.held, err)
		return err.Public()
	})
}

// record is perform for steps, which come after the output so far.
func (c *claim) record(ctx context.Context, body jsontext.Object) error {
	c.output.Load().flush()
	return c.perform(ctx, body)
}

// noteProgress takes a step that this run has recorded.
func (c *claim) noteProgress(name string) {
	if !replay.IsInternal(name) {
		c.hasProgressed.Store(true)
	}
}

// failures is the job's countedFailures by now.
func (c *claim) failures() int {
	if c.job.MaxFailuresIsDefault && c.hasProgressed.Load() {
		return 0
	}
	return c.job.countedFailures()
}

// recordResult also stores the result of a step that has ended after its job was trashed.
func (c *claim) recordResult(ctx context.Context, result replay.NewStep) error {
	steps := [][]byte{result.Body}
	marked := steps
	if result.Kind == "error" {
		marked = c.held.WithMark(result.Body)
	}
	err := c.record(ctx, c.about("record").Array("steps", marked))
	if err != nil && (errors.Is(err, ErrClaimLost) || context.Cause(c.ctx) == ErrClaimLost) {
		// The work is done, so the job's compensation and its next run must know of it.
		if refusal := c.windUp(ctx, jsontext.Object{}.Array("steps", steps)); refusal.Has(wire.TooLarge) {
			err = errors.Join(err, refusal.Public())
		} else if refusal == nil && c.job.CalledBy != nil {
			// If this was the child's last step, it can return its result, which its caller's compensation needs.
			return nil
		}
	}
	if err == nil {
		c.noteProgress(result.Name)
	}
	return err
}

// recordWaits reports whether the cluster has taken the steps. The run's ending has to deal with a refusal that lasts.
func (c *claim) recordWaits(steps []replay.NewStep) bool {
	c.output.Load().flush()
	body := worker.WithSteps(c.about("record"), &c.held, steps).String("who", c.loop.session.who).End()
	if err := c.loop.cluster.Share(c.ctx, &transport.Operation{Body: body, HandlesOverload: true}).Err; err != nil {
		c.loop.warnIfFull(&c.held, err)
		return false
	}
	for _, step := range steps {
		c.noteProgress(step.Name)
	}
	return true
}

// readSteps returns a page of the job's steps, and whether more follow.
func (c *claim) readSteps(ctx context.Context, parameters query) (steps []replay.Step, hasMore bool, err error) {
	if c.loop.isCheck {
		return nil, false, invalid("a check goes only by the steps that it was given")
	}
	var found page[StepInfo]
	err = c.loop.cluster.get(ctx, c.job.path()+"/steps", parameters, 0, &found)
	return stepsToReplay(found.Steps), found.Cursor != "", err
}

// windUp tells the cluster of a run whose claim is lost. It is refused unless the job was trashed during the run.
func (c *claim) windUp(ctx context.Context, body jsontext.Object) *wire.Error {
	ctx, cancel := context.WithTimeout(ctx, worker.WindUpTime)
	defer cancel()
	body = body.String("who", c.loop.session.who).Int("fence", c.job.Fence).End()
	for {
		err := c.loop.cluster.Send(ctx, &transport.Request{Method: http.MethodPost, Path: c.job.path() + "/wind-up", Body: body})
		if !(err.IsTransient() || err.Has(wire.ReadOnly, wire.BadAnswer)) || !transport.Sleep(ctx, transport.Backoff(5)) {
			return err
		}
	}
}

func (c *claim) reportEnd(ctx context.Context) {
	body := jsontext.Object{}.Flag("ended", true)
	if c.returned != nil {
		err := c.windUp(ctx, slices.Clone(body).AnyRaw("result", c.returned))
		// If the result is refused, say for its size, the cluster still waits for the end.
		if err == nil || err.IsTransient() || err.Has(wire.ReadOnly, wire.BadAnswer, wire.Interrupted, wire.Closed) {
			return
		}
	}
	c.windUp(ctx, body)
}

// readCallers sets hasNoHookAbove once it has read all jobs above this one, and none has an OnTrash job.
// A child counts as a step of its callers.
func (c *claim) readCallers(ctx context.Context) {
	// The links can form a cycle if the id of a purged job is reused.
	seen := map[JobLink]bool{}
	for link := c.job.CalledBy; link != nil && !seen[*link]; {
		seen[*link] = true
		caller := &JobInfo{Board: link.Board, UUID: link.UUID}
		// One that can't be read may have such a job.
		if c.loop.cluster.get(ctx, caller.path(), nil, 0, caller) != nil || caller.OnTrash != nil {
			return
		}
		link = caller.CalledBy
	}
	c.hasNoHookAbove.Store(true)
}
