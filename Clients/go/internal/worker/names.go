package worker

import (
	"strings"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/jsontext"
	"jobboard.example/jobboard.git/Clients/go/internal/wire"
)

const (
	// UnknownDelay is the time until a job that this worker's code doesn't know is offered again.
	UnknownDelay = 10 * time.Second
	// filterTime is how long a worker remembers that its boards have jobs of other tasks, or that it can't avoid them.
	filterTime = time.Minute
	// These limit the names of one claim, the second as JSON. A claim that waits has at most 16 KiB in all.
	maxNames      = 1024
	maxNamesBytes = 12 << 10
)

// nameFilter says when claims name the worker's tasks. That costs the cluster more, so they do only where it is needed.
type nameFilter struct{ neededUntil, uselessUntil time.Time }

// claimNames returns the names for a claim, or nil for any job.
func (c *Core) claimNames(now time.Time) []string {
	if !now.Before(c.filter.neededUntil) {
		return nil
	}
	return c.usable(c.settings.TaskNames(), now)
}

// usable returns nil if a claim can't have these names.
func (c *Core) usable(names []string, now time.Time) []string {
	if now.Before(c.filter.uselessUntil) || len(names) > maxNames || len(jsontext.Must(names)) > maxNamesBytes {
		return nil
	}
	return names
}

// leaveUnknown returns the ending for a job without a task. wasFiltered says whether its claim had names.
func (c *Core) leaveUnknown(job *Job, wasFiltered bool, now time.Time) *Ending {
	if wasFiltered {
		c.filter.uselessUntil = now.Add(filterTime)
	}
	if c.usable(c.settings.TaskNames(), now) == nil {
		c.log.Warn("no task has this name; the job is delayed", "task", job.Name, "job", job.UUID, "delay", UnknownDelay)
		return Abandon(job, UnknownDelay, false)
	}
	c.log.Warn("no task has this name; the job is left to other workers", "task", job.Name, "job", job.UUID)
	c.filter.neededUntil = now.Add(filterTime)
	return Abandon(job, BoardsDelay, true)
}

// dropFilterIfRefused takes a claim's names and its error, and reports whether the cluster has refused the names.
func (c *Core) dropFilterIfRefused(names []string, err *wire.Error, now time.Time) bool {
	// A task may have a name that no job can have.
	isRefused := names != nil && err.Has(wire.InvalidArgument) && strings.Contains(err.Key, "names")
	if isRefused {
		c.filter.uselessUntil = now.Add(filterTime)
	}
	return isRefused
}
