package jobboard

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"sync/atomic"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/jsontext"
	"jobboard.example/jobboard.git/Clients/go/internal/replay"
)

// windUpTime is how long the cluster waits for a cancelled run, before it lets the job's OnTrash job or next run start.
const windUpTime = time.Minute

// claim is a worker's hold on one job, and makes the requests about that job.
type claim struct {
	loop *workerLoop
	job  *JobInfo
	// ctx ends when the handler should stop.
	ctx    context.Context
	cancel context.CancelCauseFunc
	// hasProgressed is set once the run has recorded a step.
	hasProgressed atomic.Bool
	// hasNoHookAbove is set after the time limit, once the job's callers are known to have no OnTrash job.
	hasNoHookAbove atomic.Bool
}

func (c *claim) logger() *slog.Logger { return c.loop.log.With("task", c.job.Name, "job", c.job.UUID) }

// keepTrying makes a call about the claim, and outlasts an outage for as long as the claim does.
func (c *claim) keepTrying(ctx context.Context, call func() *Error) error {
	for {
		err := call()
		if err.isClaimLost() {
			c.cancel(ErrClaimLost)
			return fmt.Errorf("%w: %w", ErrClaimLost, err)
		}
		if !err.isTransient() && !err.has(ErrReadOnly, ErrBadAnswer) {
			return err.orNil()
		}
		if c.ctx.Err() != nil || !sleep(ctx, backoff(5)) {
			return err
		}
	}
}

// perform applies an operation that has begun with `about`. It must be safe to repeat.
func (c *claim) perform(ctx context.Context, body jsontext.Object) error {
	op := operation{body: body.String("who", c.loop.session.who).End()}
	return c.keepTrying(ctx, func() *Error {
		err := c.loop.cluster.share(ctx, op).Err
		c.loop.warnIfFull(c.job, err)
		return err
	})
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
	err := c.perform(ctx, about(c.job, "record").Array("steps", steps))
	if err != nil && c.job.hasFormat5() && (errors.Is(err, ErrClaimLost) || context.Cause(c.ctx) == ErrClaimLost) {
		// The work is done, so the job's compensation and its next run must know of it.
		if refusal := c.windUp(ctx, jsontext.Object{}.Array("steps", steps)); refusal.has(ErrTooLarge) {
			err = errors.Join(err, refusal)
		}
	}
	if err == nil {
		c.noteProgress(result.Name)
	}
	return err
}

// recordWaits reports whether the cluster has taken the steps. The run's ending has to deal with a refusal that lasts.
func (c *claim) recordWaits(steps []replay.NewStep) bool {
	body := withSteps(about(c.job, "record"), c.job, steps).String("who", c.loop.session.who).End()
	if err := c.loop.cluster.share(c.ctx, operation{body: body, handlesOverload: true}).Err; err != nil {
		c.loop.warnIfFull(c.job, err)
		return false
	}
	c.noteProgress(steps[0].Name)
	return true
}

// readSteps returns a page of the job's steps, and whether more follow.
func (c *claim) readSteps(ctx context.Context, parameters query) (steps []replay.Step, hasMore bool, err error) {
	var found page[StepInfo]
	err = c.loop.cluster.get(ctx, c.job.path()+"/steps", parameters, 0, &found)
	return stepsToReplay(found.Steps), found.Cursor != "", err
}

// windUp tells the cluster of a run whose claim is lost. It is refused unless the job was trashed during the run.
func (c *claim) windUp(ctx context.Context, body jsontext.Object) *Error {
	ctx, cancel := context.WithTimeout(ctx, windUpTime)
	defer cancel()
	body = body.String("who", c.loop.session.who).Int("fence", c.job.Fence).End()
	for {
		err := c.loop.cluster.send(ctx, &request{method: http.MethodPost, path: c.job.path() + "/wind-up", body: body})
		if !(err.isTransient() || err.has(ErrReadOnly, ErrBadAnswer)) || !sleep(ctx, backoff(5)) {
			return err
		}
	}
}

func (c *claim) reportEnd(ctx context.Context) { c.windUp(ctx, jsontext.Object{}.Flag("ended", true)) }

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
