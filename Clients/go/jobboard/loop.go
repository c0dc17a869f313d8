package jobboard

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/testmode"
	"jobboard.example/jobboard.git/Clients/go/internal/wire"
	"jobboard.example/jobboard.git/Clients/go/internal/worker"
)

// workerLoop is one call of Worker.Run. Its goroutine gives events to the core and performs the actions. Each request has a
// goroutine of its own.
type workerLoop struct {
	worker  *Worker
	config  *WorkerConfig
	cluster *cluster
	log     *slog.Logger
	session *session
	// isTest is set if it skips sleeps. With isCheck, it only lends its settings to runs that have no claim.
	isTest, isCheck bool
	// stop is closed when the worker is asked to stop.
	stop <-chan struct{}
	// base has the values of Run's context. Requests use io, and the waiting claim uses claims, which ends at the stop.
	base, io, claims context.Context
	endClaims        context.CancelFunc
	// finished has room for every run, and answers for every request, so that neither blocks after the loop.
	finished chan worker.FinishedRun
	answers  chan event
	requests sync.WaitGroup
	// starts has room for every slot. freeRunners counts the goroutines that will take a run from it at once.
	starts      chan *run
	freeRunners atomic.Int32
	// emitting has an item for each request with output that is in flight.
	emitting chan struct{}
	// windUps counts the reports of lost runs that are in flight.
	windUps      sync.WaitGroup
	warnedOfFull atomic.Pointer[time.Time]

	// These belong to the loop's goroutine.
	core *worker.Core
	// ledger belongs to the session that the core knows of, or is nil.
	ledger   *ledger
	gathered *time.Timer
	steps    *stepCache
}

// event calls the core, in the loop's goroutine.
type event func(now time.Time) []worker.Action

func newWorkerLoop(ctx context.Context, w *Worker, config *WorkerConfig) *workerLoop {
	c := w.client.cluster
	settings := worker.Settings{
		Concurrency: config.Concurrency, Grace: config.Grace, UntilIdle: testmode.IsOn(ctx), TaskNames: w.taskNames,
		NamesBesideBatches: w.namesBesideBatches,
	}
	return &workerLoop{
		worker: w, config: config, cluster: c, log: c.Log, session: &session{cluster: c, config: config},
		isTest: testmode.SkipsSleeps(ctx), stop: ctx.Done(), base: context.WithoutCancel(ctx),
		core:     worker.NewCore(settings, c.Log),
		finished: make(chan worker.FinishedRun, 2*config.Concurrency), starts: make(chan *run, config.Concurrency),
		// Each slot may have a top-up or a read.
		answers:  make(chan event, config.Concurrency+worker.MaxReports+2*(worker.MaxOverdue+1)),
		emitting: make(chan struct{}, maxEmitting), steps: newStepCache(w.cacheBytes),
	}
}

func (l *workerLoop) work(ctx context.Context) error {
	var endIO context.CancelFunc
	l.io, endIO = context.WithCancel(l.cluster.Life)
	l.claims, l.endClaims = context.WithCancel(l.io)
	l.startRequest(func() event { l.session.keep(l.io); return nil })
	l.addRunner()
	l.serve(ctx)
	late := time.AfterFunc(worker.LastReports, endIO)
	l.windUps.Wait()
	late.Stop()
	endIO()
	close(l.starts)
	l.requests.Wait()
	l.session.close(l.cluster.Life)
	return l.core.Err
}

// serve feeds the core until that is done.
func (l *workerLoop) serve(ctx context.Context) {
	ticker := time.NewTicker(worker.TickInterval)
	defer ticker.Stop()
	l.gathered = time.NewTimer(worker.TickInterval)
	defer l.gathered.Stop()
	if ctx.Err() != nil {
		l.feed(func(now time.Time) []worker.Action { return l.core.Stop(now, now) })
	}
	l.feed(l.core.Tick)
	stop := l.stop
	closed := l.cluster.Life.Done()
	var runs []worker.FinishedRun
	for !l.core.IsOver {
		select {
		case first := <-l.finished:
			runs = append(runs[:0], first)
			for len(l.finished) > 0 {
				runs = append(runs, <-l.finished)
			}
			l.feed(func(now time.Time) []worker.Action { return l.core.Finished(runs, now) })
			clear(runs)
		case answer := <-l.answers:
			l.feed(answer)
		case <-l.gathered.C:
			l.feed(l.core.Gathered)
		case <-ticker.C:
			l.noticeEndedContexts()
			l.feed(l.core.Tick)
		case <-stop:
			stop = nil
			l.feed(func(now time.Time) []worker.Action { return l.core.Stop(now.Add(l.config.Grace), now) })
		case <-closed:
			closed = nil
			l.feed(func(now time.Time) []worker.Action {
				return l.core.Closed(wire.Interruption(l.cluster.Life).Public(), now)
			})
		}
	}
}

// isStopping may be called from any goroutine.
func (l *workerLoop) isStopping() bool {
	select {
	case <-l.stop:
		return true
	default:
		return l.claims.Err() != nil
	}
}

// noticeEndedContexts is needed since heartbeats and time limits end a handler's context directly, without a detour.
func (l *workerLoop) noticeEndedContexts() {
	l.feed(func(now time.Time) []worker.Action {
		return l.core.LostWhileGathered(func(w *worker.Work) bool { return w.Run.(*run).isLost() }, now)
	})
	for _, w := range l.core.Running {
		if b, isBatch := w.Run.(*batchRun); isBatch {
			b.noticeEnd()
			continue
		}
		r := w.Run.(*run)
		if w.Cause != nil {
			w.HoldsUpCompensation = w.Cause == ErrTimeLimit && (w.HoldsUpCompensation || r.flow.holdsUpCompensation())
			w.MayHaveHookAbove = w.Cause == ErrTimeLimit && !r.hasNoHookAbove.Load()
			continue
		}
		switch cause := context.Cause(r.ctx); cause {
		case ErrClaimLost:
			l.feed(func(now time.Time) []worker.Action { return l.core.Lost(w, now) })
		case worker.ErrOverdue:
			l.feed(func(now time.Time) []worker.Action { return l.core.Overdue(w, r.verdict(cause), now) })
		case ErrTimeLimit:
			l.startRequest(func() event { r.readCallers(l.io); return nil })
			l.feed(func(now time.Time) []worker.Action { return l.core.TimedOut(w, r.verdict(cause), now) })
		}
	}
}

func (l *workerLoop) feed(e event) {
	l.ledger = l.session.live()
	l.core.SessionIs(l.ledger != nil)
	for _, a := range e(time.Now()) {
		l.perform(a)
	}
}

const stuckWarning = "a handler has not returned since its context ended"

func (l *workerLoop) perform(a worker.Action) {
	if a.Work != nil && a.Work.Members != nil {
		l.performOnBatch(a)
		return
	}
	var r *run
	if a.Work != nil {
		r = a.Work.Run.(*run)
	}
	switch a.Kind {
	case worker.DoClaim:
		l.claim(a.Claim)
	case worker.DoReport:
		l.report(a.Report)
	case worker.DoGather:
		l.gathered.Reset(a.Delay)
	case worker.DoRead:
		l.readJob(r)
	case worker.DoStart:
		r.flow.isRunning = true
		l.starts <- r
	case worker.DoEnd:
		r.cancel(a.Cause)
	case worker.DoForget:
		r.logger().Warn(stuckWarning, "cause", a.Cause)
		r.logVerdict(a.Cause)
	case worker.DoSettle:
		// It may never have started.
		r.cancel(nil)
		r.output.Load().close()
		r.ledger.remove(r.job.Fence, a.WasRefused)
		if a.WasRefused {
			l.windUpLater(r)
		} else if a.IsFinished {
			l.steps.remove(JobLink{r.held.UUID, r.held.Board})
		}
	case worker.DoStopClaims:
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
func (l *workerLoop) admit(claims *ledger, jobs []any, now time.Time) []*worker.Work {
	works := make([]*worker.Work, 0, len(jobs))
	for _, each := range jobs {
		job := each.(*claimedJob)
		steps, isWhole := l.steps.complete(job)
		r := newRun(l, claims, &job.JobInfo)
		if !claims.add(r, now) {
			r.cancel(nil)
			continue
		}
		if r.work.LacksSteps = !isWhole; isWhole {
			r.cachedSteps = steps
			r.examineSteps()
			r.prepareForBatch()
		}
		works = append(works, &r.work)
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

// fullInterval is the shortest time between two warnings that the cluster is full.
const fullInterval = 10 * time.Second

// warnIfFull takes the error of a request that records steps.
func (l *workerLoop) warnIfFull(job *worker.Job, err *wire.Error) {
	if !err.Has(wire.ReadOnly, wire.QuotaExceeded) {
		return
	}
	now := time.Now()
	last := l.warnedOfFull.Load()
	if (last == nil || now.Sub(*last) >= fullInterval) && l.warnedOfFull.CompareAndSwap(last, &now) {
		const text = "the cluster has refused a step or a child for lack of memory or quota; such jobs are postponed"
		l.log.Warn(text, "task", job.Name, "job", job.UUID, "error", err.Public())
	}
}
