package jobboard

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/testmode"
)

// workerLoop is one call of Worker.Run. Its goroutine gives events to the core and performs the actions. Each request has a
// goroutine of its own.
type workerLoop struct {
	worker  *Worker
	config  *WorkerConfig
	cluster *cluster
	log     *slog.Logger
	session *session
	isTest  bool
	// base has the values of Run's context. Requests use io, and the waiting claim uses claims, which ends at the stop.
	base, io, claims context.Context
	endClaims        context.CancelFunc
	// finished has room for every slot, and answers for every request, so that neither blocks after the loop.
	finished chan finishedRun
	answers  chan event
	requests sync.WaitGroup
	// starts has room for every slot too. freeRunners counts the goroutines that will take a run from it at once.
	starts      chan *run
	freeRunners atomic.Int32
	// windUps counts the reports of lost runs that are in flight.
	windUps      sync.WaitGroup
	warnedOfFull atomic.Pointer[time.Time]

	// These belong to the loop's goroutine.
	core *workerCore
	// ledger belongs to the session that the core knows of, or is nil.
	ledger   *ledger
	gathered *time.Timer
}

// event calls the core, in the loop's goroutine.
type event func(now time.Time) []action

func newWorkerLoop(ctx context.Context, w *Worker, config *WorkerConfig) *workerLoop {
	c := w.client.cluster
	settings := workerSettings{
		concurrency: config.Concurrency, grace: config.Grace, untilIdle: testmode.IsOn(ctx), taskNames: w.taskNames,
	}
	return &workerLoop{
		worker: w, config: config, cluster: c, log: c.log, session: &session{cluster: c, config: config},
		isTest: settings.untilIdle, base: context.WithoutCancel(ctx), core: newWorkerCore(settings, c.log),
		finished: make(chan finishedRun, config.Concurrency), answers: make(chan event, maxReports+2*(maxOverdue+1)),
		starts: make(chan *run, config.Concurrency),
	}
}

func (l *workerLoop) work(ctx context.Context) error {
	var endIO context.CancelFunc
	l.io, endIO = context.WithCancel(l.cluster.life)
	l.claims, l.endClaims = context.WithCancel(l.io)
	l.startRequest(func() event { l.session.keep(l.io); return nil })
	l.addRunner()
	l.serve(ctx)
	late := time.AfterFunc(lastReports, endIO)
	l.windUps.Wait()
	late.Stop()
	endIO()
	close(l.starts)
	l.requests.Wait()
	l.session.close(l.cluster.life)
	return l.core.err
}

// serve feeds the core until that is done.
func (l *workerLoop) serve(ctx context.Context) {
	ticker := time.NewTicker(tickInterval)
	defer ticker.Stop()
	l.gathered = time.NewTimer(tickInterval)
	defer l.gathered.Stop()
	if ctx.Err() != nil {
		l.feed(func(now time.Time) []action { return l.core.stop(now, now) })
	}
	l.feed(l.core.tick)
	stop := ctx.Done()
	closed := l.cluster.life.Done()
	var runs []finishedRun
	for !l.core.isOver {
		select {
		case first := <-l.finished:
			runs = append(runs[:0], first)
			for len(l.finished) > 0 {
				runs = append(runs, <-l.finished)
			}
			l.feed(func(now time.Time) []action { return l.core.finished(runs, now) })
			clear(runs)
		case answer := <-l.answers:
			l.feed(answer)
		case <-l.gathered.C:
			l.feed(l.core.gathered)
		case <-ticker.C:
			l.noticeEndedContexts()
			l.feed(l.core.tick)
		case <-stop:
			stop = nil
			l.feed(func(now time.Time) []action { return l.core.stop(now.Add(l.config.Grace), now) })
		case <-closed:
			closed = nil
			l.feed(func(now time.Time) []action { return l.core.closed(interrupted(l.cluster.life), now) })
		}
	}
}

// noticeEndedContexts is needed since heartbeats and time limits end a handler's context directly, without a detour.
func (l *workerLoop) noticeEndedContexts() {
	for _, w := range l.core.running {
		if w.cause != nil {
			w.holdsUpCompensation = w.cause == ErrTimeLimit && (w.holdsUpCompensation || w.run.flow.holdsUpCompensation())
			w.mayHaveHookAbove = w.cause == ErrTimeLimit && !w.run.hasNoHookAbove.Load()
			continue
		}
		switch cause := context.Cause(w.run.ctx); cause {
		case ErrClaimLost:
			l.feed(func(now time.Time) []action { return l.core.lost(w, now) })
		case ErrTimeLimit:
			l.startRequest(func() event { w.run.readCallers(l.io); return nil })
			l.feed(func(now time.Time) []action { return l.core.timedOut(w, w.run.verdict(cause), now) })
		}
	}
}

func (l *workerLoop) feed(e event) {
	l.ledger = l.session.live()
	l.core.sessionIs(l.ledger != nil)
	for _, a := range e(time.Now()) {
		l.perform(a)
	}
}

func (l *workerLoop) perform(a action) {
	switch a.kind {
	case doClaim:
		l.claim(a.claim)
	case doReport:
		l.report(a.report)
	case doGather:
		l.gathered.Reset(a.delay)
	case doStart:
		a.work.run.flow.isRunning = true
		l.starts <- a.work.run
	case doEnd:
		a.work.run.cancel(a.cause)
	case doForget:
		r := a.work.run
		r.logger().Warn("a handler has not returned since its context ended, and keeps its slot", "cause", a.cause)
		r.logVerdict(a.cause)
	case doSettle:
		r := a.work.run
		// It may never have started.
		r.cancel(nil)
		r.ledger.remove(r.job.Fence, a.wasRefused)
		if a.wasRefused {
			l.windUpLater(r)
		}
	case doStopClaims:
		l.endClaims()
	}
}

// startRequest does I/O in a goroutine, and gives the core the event that comes of it, if any.
func (l *workerLoop) startRequest(do func() event) {
	l.requests.Add(1)
	go func() {
		defer l.requests.Done()
		if answer := do(); answer != nil {
			l.answers <- answer
		}
	}()
}

// admit enters the jobs of an answer in the ledger, and returns those that may be worked on.
func (l *workerLoop) admit(claims *ledger, jobs []*JobInfo, now time.Time) []*work {
	works := make([]*work, 0, len(jobs))
	for _, job := range jobs {
		if r := newRun(l, claims, job); claims.add(r, now) {
			works = append(works, &r.work)
		} else {
			r.cancel(nil)
		}
	}
	return works
}

// addRunner starts a goroutine that executes runs. There is always a free one, so no run waits for another to end. Short
// runs then share a few goroutines, whose stacks have grown already.
func (l *workerLoop) addRunner() {
	l.freeRunners.Add(1)
	go func() {
		for r := range l.starts {
			if l.freeRunners.Add(-1) == 0 {
				l.addRunner()
			}
			r.execute()
			l.freeRunners.Add(1)
		}
	}()
}

// windUpLater is for a run whose ending the cluster has not taken.
func (l *workerLoop) windUpLater(r *run) {
	r.flow.mu.Lock()
	defer r.flow.mu.Unlock()
	r.flow.isUnreported = true
	if r.flow.owesEnd() {
		l.windUps.Add(1)
		go func() {
			defer l.windUps.Done()
			r.reportEnd(l.io)
		}()
	}
}
