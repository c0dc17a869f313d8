package jobboard

import (
	"container/list"
	"slices"

	"jobboard.example/jobboard.git/Clients/go/internal/jsontext"
	"jobboard.example/jobboard.git/Clients/go/internal/replay"
	"jobboard.example/jobboard.git/Clients/go/internal/wire"
)

const (
	maxCachedBytes = 32 << 20
	// stepBytes is about what a step's JSON takes besides its name and value.
	stepBytes = 200
	// Checks are added modulo 2^52.
	checkMask = 1<<52 - 1
)

// claimedJob is a job as a node sends it to a worker. With Changes, it has only the steps that the worker seems to lack.
type claimedJob struct {
	JobInfo
	Changes *stepChanges `json:"step_changes"`
}

// stepChanges has the offset and the check of each step that was sent, and the count and the sum of the checks of all.
type stepChanges struct {
	Count   int      `json:"count"`
	Sum     uint64   `json:"sum"`
	Offsets []int    `json:"offsets"`
	Checks  []uint64 `json:"checks"`
}

// stepCache keeps the steps of the jobs that a worker has claimed last. It belongs to the loop's goroutine.
type stepCache struct {
	// id is how the nodes know it. Other goroutines may read that.
	id      string
	entries map[JobLink]*list.Element
	// recent has the *cachedSteps, with the last used at the back.
	recent list.List
	// size is the most that they may take, and room what is left of that.
	size, room int
}

type cachedSteps struct {
	job   JobLink
	infos []StepInfo
	// steps has the same for the replay. Runs share it, so it is replaced and never changed.
	steps  []replay.Step
	checks []uint64
	bytes  int
}

func newStepCache(size int) *stepCache {
	return &stepCache{id: wire.NewUUID(), entries: map[JobLink]*list.Element{}, size: size, room: size}
}

// complete gives the job all its steps, and returns them for the replay if they are from the cache. If the cache doesn't hold
// what the node has guessed, the job is left without steps.
func (c *stepCache) complete(job *claimedJob) (steps []replay.Step, isWhole bool) {
	if job.Changes == nil {
		return nil, true
	}
	link := JobLink{job.UUID, job.Board}
	entry := c.remove(link)
	if entry == nil {
		entry = &cachedSteps{job: link}
	}
	if !entry.apply(job.Changes, job.Steps) {
		job.Steps = nil
		return nil, false
	}
	job.Steps = copyOfSteps(entry.infos)
	if entry.bytes <= c.size {
		for c.room < entry.bytes {
			c.remove(c.recent.Front().Value.(*cachedSteps).job)
		}
		c.entries[link] = c.recent.PushBack(entry)
		c.room -= entry.bytes
	}
	return entry.steps, true
}

// remove returns the job's entry, or nil.
func (c *stepCache) remove(job JobLink) *cachedSteps {
	element := c.entries[job]
	if element == nil {
		return nil
	}
	delete(c.entries, job)
	entry := c.recent.Remove(element).(*cachedSteps)
	c.room += entry.bytes
	return entry
}

// apply reports whether the entry then has exactly the job's steps.
func (e *cachedSteps) apply(changes *stepChanges, sent []StepInfo) bool {
	count, filled := changes.Count, min(len(e.infos), changes.Count)
	if len(changes.Offsets) != len(sent) || len(changes.Checks) != len(sent) || count < 0 || count > filled+len(sent) {
		return false
	}
	e.infos, e.checks = resized(e.infos, count), resized(e.checks, count)
	e.steps = resized(slices.Clone(e.steps), count)
	for i, step := range stepsToReplay(sent) {
		offset := changes.Offsets[i]
		if offset < 0 || offset > filled || offset >= count {
			return false
		}
		step.Decoded = &jsontext.Memo{}
		e.infos[offset], e.steps[offset], e.checks[offset] = sent[i], step, changes.Checks[i]
		filled = max(filled, offset+1)
	}
	var sum uint64
	e.bytes = 0
	for i, check := range e.checks {
		sum += check
		e.bytes += stepBytes + len(e.infos[i].Name) + len(e.infos[i].Value)
	}
	return filled == count && sum&checkMask == changes.Sum
}

func resized[T any](items []T, count int) []T {
	if count < len(items) {
		return slices.Delete(items, count, len(items))
	}
	return append(items, make([]T, count-len(items))...)
}

// copyOfSteps shares nothing that a handler could change.
func copyOfSteps(steps []StepInfo) []StepInfo {
	steps = slices.Clone(steps)
	for i := range steps {
		steps[i].Value = slices.Clone(steps[i].Value)
		if child := steps[i].Child; child != nil {
			steps[i].Child = &JobLink{child.UUID, child.Board}
		}
	}
	return steps
}
