package jobboard

import (
	"context"
	"net/http"
	"sync"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/jsontext"
	"jobboard.example/jobboard.git/Clients/go/internal/transport"
	"jobboard.example/jobboard.git/Clients/go/internal/wire"
	"jobboard.example/jobboard.git/Clients/go/internal/worker"
)

// wanted adds the members that every claim has.
func (l *workerLoop) wanted(body jsontext.Object, claims *ledger, count int, names []string) jsontext.Object {
	var boards [][]byte
	if len(l.config.InOrder) > 0 {
		body = body.Flag("in_order", true)
		for _, board := range l.config.InOrder {
			boards = append(boards, jsontext.Object{}.String("board", board).End())
		}
	} else {
		for board, weight := range l.config.Boards {
			boards = append(boards, jsontext.Object{}.String("board", board).Int("weight", int64(weight)).End())
		}
	}
	if names != nil {
		body = body.Raw("names", jsontext.Must(names))
	}
	return body.String("session", claims.token).Int("count", int64(count)).Array("boards", boards)
}

// claimPause comes before a claim that follows a failure.
func claimPause(r *worker.ClaimRequest) time.Duration { return transport.Backoff(r.Failures + 2) }

// claim opens a session if there is none, and waits at a node for jobs.
func (l *workerLoop) claim(asked *worker.ClaimRequest) {
	l.startRequest(func() event {
		if asked.Failures > 0 {
			transport.Sleep(l.claims, claimPause(asked))
		}
		claims, err := l.session.open(l.claims)
		if err == nil && asked.RecoversStrays {
			err = l.session.recover(l.claims, claims)
		}
		if err != nil {
			hasStarted := l.session.hasStarted
			return func(now time.Time) []worker.Action { return l.core.ClaimFailed(asked, err, false, hasStarted, now) }
		}
		return l.sendClaim(asked, claims)
	})
}

func (l *workerLoop) sendClaim(asked *worker.ClaimRequest, claims *ledger) event {
	var answer outcome
	decode := func(data []byte) error { return decodeAnswer(data, &answer) }
	body := l.wanted(nil, claims, asked.Count, asked.Names)
	body = body.String("who", l.session.who).Int("wait_ms", wire.Milliseconds(asked.Wait))
	r := &transport.Request{
		Method: http.MethodPost, Path: "/v1/claim", Body: body.End(), Answer: decode, IsClaim: true,
		Wait: asked.Wait, Threshold: asked.Threshold, Overtime: asked.Overtime, StepsCache: l.steps.id,
	}
	sent := time.Now()
	arrived := claims.await(sent)
	if asked.MayBeOverdue {
		r.OnOverdue = func() {
			l.answers <- func(now time.Time) []worker.Action {
				arrived()
				return l.core.ClaimOverdue(asked, now)
			}
		}
	}
	// The jobs of an overdue claim count as strays only until its answer begins.
	downloaded := func() {}
	r.OnAnswer = sync.OnceFunc(func() { downloaded = claims.await(sent) })
	err := l.cluster.Send(l.claims, r)
	l.session.notice(claims, err)
	return func(now time.Time) []worker.Action {
		defer arrived()
		defer downloaded()
		if err != nil {
			return l.core.ClaimFailed(asked, err, r.WasRepeated, true, now)
		}
		works := l.admit(claims, answer.untyped().Jobs, now)
		mayHaveStrays := r.WasRepeated || len(works) < len(answer.Jobs)
		return l.core.Claimed(asked, worker.ClaimAnswer{Sent: sent, Works: works, MayHaveStrays: mayHaveStrays}, now)
	}
}

func (l *workerLoop) report(asked *worker.ReportRequest) {
	claims := l.ledger
	arrived := func() {}
	if asked.Count > 0 {
		arrived = claims.await(time.Now())
	}
	l.startRequest(func() event {
		all := make([]transport.Operation, len(asked.Endings)+1)
		ops := make([]*transport.Operation, 0, len(all))
		for i, e := range asked.Endings {
			if e.StoresOutcome {
				// The next claim only delivers that, and would make the output void.
				ctx, cancel := context.WithTimeout(l.io, l.cluster.Timeout)
				e.Work.Run.(*run).output.Load().finalize(ctx)
				cancel()
			}
			all[i] = transport.Operation{Body: e.Body, HandlesOverload: e.Children() > 0}
			ops = append(ops, &all[i])
		}
		claim := &all[len(asked.Endings)]
		if asked.Count > 0 {
			claim.Body = l.wanted(jsontext.Object{}.String("action", "claim_next"), claims, asked.Count, asked.Names).End()
			claim.HandlesOverload = true
			ops = append(ops, claim)
		}
		l.cluster.Perform(l.io, l.session.who, l.steps.id, time.Now().Add(l.cluster.Timeout), ops)
		l.session.notice(claims, claim.Err)
		errs := make([]*wire.Error, len(asked.Endings))
		for i, e := range asked.Endings {
			errs[i] = all[i].Err
			if e.IsAboutSteps() {
				l.warnIfFull(e.Job, errs[i])
			} else if e.Action == "consume" && errs[i] == nil {
				e.WarnOfSignals(all[i].LostSignals, l.log)
			}
		}
		return func(now time.Time) []worker.Action {
			defer arrived()
			works := l.admit(claims, claim.Jobs, now)
			return l.core.Reported(asked, worker.ReportAnswer{Errs: errs, ClaimErr: claim.Err, Works: works}, now)
		}
	})
}

// unreadDelay keeps a job whose steps can't be read from circling.
const unreadDelay = time.Second

// readJob gets the steps of a job that the cache couldn't complete. A stop or the loss of the claim interrupts it.
func (l *workerLoop) readJob(r *run) {
	l.startRequest(func() event {
		ctx, cancel := context.WithCancel(l.claims)
		defer cancel()
		defer context.AfterFunc(r.ctx, cancel)()
		read := &claimedJob{}
		request := &transport.Request{Method: http.MethodGet, Path: r.job.path(), Answer: read, StepsCache: l.steps.id}
		err := l.cluster.Send(ctx, request)
		return func(now time.Time) []worker.Action {
			end := func(e *worker.Ending) []worker.Action {
				return l.core.Finished([]worker.FinishedRun{{Work: &r.work, Ending: e}}, now)
			}
			if r.isLost() || err.Has(wire.NotFound) || (err == nil && (read.State != Claimed || read.Fence != r.held.Fence)) {
				return end(nil)
			}
			if l.isStopping() {
				return end(worker.Abandon(&r.held, worker.BoardsDelay, true))
			}
			if err == nil {
				if steps, isWhole := l.steps.complete(read); isWhole {
					r.job.Steps, r.job.Signals, r.cachedSteps = read.Steps, read.Signals, steps
					r.examineSteps()
					r.prepareForBatch()
					return l.core.StepsRead(&r.work, now)
				}
				err = wire.NewError(wire.BadAnswer, "the steps don't match their checks")
			}
			r.logger().Warn("a job goes back to the board, since its steps can't be read", "error", err.Public())
			return end(worker.Abandon(&r.held, unreadDelay, true))
		}
	})
}
