package jobboard

import (
	"net/http"
	"sync"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/jsontext"
	"jobboard.example/jobboard.git/Clients/go/internal/wire"
)

// wanted adds the members that every claim has.
func (l *workerLoop) wanted(body jsontext.Object, claims *ledger, count int, names []string) jsontext.Object {
	var boards [][]byte
	for board, weight := range l.config.Boards {
		boards = append(boards, jsontext.Object{}.String("board", board).Int("weight", int64(weight)).End())
	}
	if names != nil {
		body = body.Raw("names", jsontext.Must(names))
	}
	return body.String("session", claims.token).Int("count", int64(count)).Array("boards", boards)
}

// pause comes before a claim that follows a failure.
func (r *claimRequest) pause() time.Duration { return backoff(r.failures + 2) }

// claim opens a session if there is none, and waits at a node for jobs.
func (l *workerLoop) claim(asked *claimRequest) {
	l.startRequest(func() event {
		if asked.failures > 0 {
			sleep(l.claims, asked.pause())
		}
		claims, err := l.session.open(l.claims)
		if err == nil && asked.recoversStrays {
			err = l.session.recover(l.claims, claims)
		}
		if err != nil {
			hasStarted := l.session.hasStarted
			return func(now time.Time) []action { return l.core.claimFailed(asked, err, false, hasStarted, now) }
		}
		return l.sendClaim(asked, claims)
	})
}

func (l *workerLoop) sendClaim(asked *claimRequest, claims *ledger) event {
	var answer outcome
	body := l.wanted(nil, claims, asked.count, asked.names)
	body = body.String("who", l.session.who).Int("wait_ms", wire.Milliseconds(asked.wait))
	r := &request{
		method: http.MethodPost, path: "/v1/claim", body: body.End(), answer: &answer, isClaim: true,
		wait: asked.wait, threshold: asked.threshold, overtime: asked.overtime,
	}
	sent := time.Now()
	arrived := claims.await(sent)
	if asked.mayBeOverdue {
		r.onOverdue = func() {
			l.answers <- func(now time.Time) []action {
				arrived()
				return l.core.claimOverdue(asked, now)
			}
		}
	}
	// The jobs of an overdue claim count as strays only until its answer begins.
	downloaded := func() {}
	r.onAnswer = sync.OnceFunc(func() { downloaded = claims.await(sent) })
	err := l.cluster.send(l.claims, r)
	l.session.notice(claims, err)
	return func(now time.Time) []action {
		defer arrived()
		defer downloaded()
		if err != nil {
			return l.core.claimFailed(asked, err, r.wasRepeated, true, now)
		}
		works := l.admit(claims, answer.Jobs, now)
		mayHaveStrays := r.wasRepeated || len(works) < len(answer.Jobs)
		return l.core.claimed(asked, claimAnswer{sent: sent, works: works, mayHaveStrays: mayHaveStrays}, now)
	}
}

func (l *workerLoop) report(asked *reportRequest) {
	claims := l.ledger
	arrived := func() {}
	if asked.count > 0 {
		arrived = claims.await(time.Now())
	}
	l.startRequest(func() event {
		all := make([]operation, len(asked.endings)+1)
		ops := make([]*operation, 0, len(all))
		for i, e := range asked.endings {
			all[i] = operation{body: e.body, handlesOverload: e.children() > 0}
			ops = append(ops, &all[i])
		}
		claim := &all[len(asked.endings)]
		if asked.count > 0 {
			claim.body = l.wanted(jsontext.Object{}.String("action", "claim_next"), claims, asked.count, asked.names).End()
			claim.handlesOverload = true
			claim.mayBeUnsupported = asked.names != nil
			ops = append(ops, claim)
		}
		exchange{cluster: l.cluster, who: l.session.who, end: time.Now().Add(l.cluster.timeout)}.perform(l.io, ops)
		l.session.notice(claims, claim.Err)
		errs := make([]*Error, len(asked.endings))
		for i, e := range asked.endings {
			errs[i] = all[i].Err
			if e.isAboutSteps() {
				l.warnIfFull(e.job, errs[i])
			} else if e.action == "consume" && errs[i] == nil {
				e.warnOfSignals(all[i].LostSignals, l.log)
			}
		}
		return func(now time.Time) []action {
			defer arrived()
			works := l.admit(claims, claim.Jobs, now)
			return l.core.reported(asked, reportAnswer{errs: errs, claimErr: claim.Err, works: works}, now)
		}
	})
}
