package jobboard

import (
	"context"
	"net/http"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/jsontext"
)

// windUpTime is how long the cluster waits for a cancelled run, before it lets the job's OnTrash job or next run start.
const windUpTime = time.Minute

// windUp tells the cluster of a run whose claim is lost. It is refused unless the job was trashed during the run.
func (r *run) windUp(ctx context.Context, body jsontext.Object) *Error {
	ctx, cancel := context.WithTimeout(ctx, windUpTime)
	defer cancel()
	body = body.String("who", r.loop.session.who).Int("fence", r.job.Fence).End()
	for {
		err := r.loop.cluster.send(ctx, &request{method: http.MethodPost, path: r.job.path() + "/wind-up", body: body})
		if !(err.isTransient() || err.has(ErrReadOnly, ErrBadAnswer)) || !sleep(ctx, backoff(5)) {
			return err
		}
	}
}

// owesEnd reports whether the cluster may be waiting for this run, which has really ended. It says so only once.
// The caller holds the run's lock.
func (r *run) owesEnd() bool {
	isAwaited := r.job.hasFormat5() && (r.job.OnTrash != nil || r.job.CalledBy != nil || len(r.job.Steps) > 0 || r.journal != nil)
	if !isAwaited || !r.isUnreported || r.isRunning || len(r.openSteps) > 0 {
		return false
	}
	r.isUnreported = false
	return true
}

// holdsUpCompensation reports whether a failure could start the job's own OnTrash job beside a step, also through a retry or
// a cancel.
func (r *run) holdsUpCompensation() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.job.OnTrash != nil && len(r.openSteps) > 0
}

// readCallers sets hasNoHookAbove once it has read all jobs above this one, and none has an OnTrash job.
// A child counts as a step of its callers.
func (r *run) readCallers(ctx context.Context) {
	// The links can form a cycle if the id of a purged job is reused.
	seen := map[JobLink]bool{}
	for link := r.job.CalledBy; link != nil && !seen[*link]; {
		seen[*link] = true
		caller := &JobInfo{Board: link.Board, UUID: link.UUID}
		// One that can't be read may have such a job.
		if r.loop.cluster.get(ctx, caller.path(), nil, 0, caller) != nil || caller.OnTrash != nil {
			return
		}
		link = caller.CalledBy
	}
	r.hasNoHookAbove.Store(true)
}

func (r *run) reportEnd(ctx context.Context) { r.windUp(ctx, jsontext.Object{}.Flag("ended", true)) }

// leave makes a change by which the handler or a step ends. If that has outlasted the claim's ending, it reports the end.
func (r *run) leave(change func()) {
	r.mu.Lock()
	change()
	owesEnd := r.owesEnd()
	r.mu.Unlock()
	if owesEnd {
		r.reportEnd(r.loop.cluster.life)
	}
}

// windUpLater is for a run whose ending the cluster has not taken.
func (l *workerLoop) windUpLater(r *run) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.isUnreported = true
	if r.owesEnd() {
		l.windUps.Add(1)
		go func() {
			defer l.windUps.Done()
			r.reportEnd(l.io)
		}()
	}
}
