package jobboard

import (
	"log/slog"
	"time"
)

// fullInterval is the shortest time between two warnings that the cluster is full.
const fullInterval = 10 * time.Second

// warnIfFull takes the error of a request that records steps.
func (l *workerLoop) warnIfFull(job *JobInfo, err *Error) {
	if !err.has(ErrReadOnly, ErrQuotaExceeded) {
		return
	}
	now := time.Now()
	last := l.warnedOfFull.Load()
	if (last == nil || now.Sub(*last) >= fullInterval) && l.warnedOfFull.CompareAndSwap(last, &now) {
		const text = "the cluster has refused a step or a child for lack of memory or quota; such jobs are postponed"
		l.log.Warn(text, "task", job.Name, "job", job.UUID, "error", err)
	}
}

// warnOfSignals is for a consume that has succeeded. lost is the cluster's count, which includes signals that came late.
func (e *ending) warnOfSignals(lost int, log *slog.Logger) {
	unread := max(lost, e.unread)
	if unread == 0 && len(e.abandoned) == 0 {
		return
	}
	text := "a job is complete, but some of its signals were not received"
	if unread > 0 {
		text += "; a loop keeps its signals with ContinueWith"
	}
	if len(e.abandoned) > 0 {
		text += "; a wait that was abandoned has taken one, which the losers of First don't"
		log = log.With("steps", e.abandoned)
	}
	log.Warn(text, "task", e.job.Name, "job", e.job.UUID, "signals", unread+len(e.abandoned))
}
