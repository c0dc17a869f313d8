package worker

import (
	"cmp"
	"slices"
	"time"
)

const (
	// maxClaims is how many claims the cluster lets a session own.
	maxClaims = 1000
	// maxSpared of those are kept for the tasks without batches, one for each further slot.
	maxSpared = 100
)

// BatchRules says how a job is gathered.
type BatchRules struct {
	// Size is its task's. The job shares a batch of at most Bound jobs, with others that have the same bound.
	Size, Bound int
	Wait        time.Duration
}

// openBatch has the gathered jobs of one name and bound.
//
// Ordinary claims bring its first jobs, so batches take their turn among the other tasks, and only one claim has to wait at a
// node. If such a claim may have left jobs behind, a top-up follows: a claim by name that doesn't wait.
type openBatch struct {
	name        string
	size, bound int
	works       []*Work
	due         time.Time
	// Unless it is full, it doesn't start before its top-up is answered.
	wantsTopUp, isToppingUp bool
}

type batchState struct {
	// open is in the order in which the batches get slots.
	open []*openBatch
	// members has the jobs that are gathered, or in a batch whose handler has not returned.
	members map[jobKey]bool
	// Of those, jobs counts the ones without an ending, and running counts their batches.
	jobs, running int
	// beyondSlots counts the jobs that the top-ups in flight may bring, apart from one for each slot.
	beyondSlots int
}

// dueAt leaves most of a job's max_run to its handler.
func (w *Work) dueAt() time.Time {
	if w.Job.MaxRun > 0 {
		return w.claimedAt.Add(min(w.Batch.Wait, w.Job.MaxRun/4))
	}
	return w.claimedAt.Add(w.Batch.Wait)
}

func (b *openBatch) keep(works []*Work) {
	b.works = works
	if len(works) > 0 {
		b.due = slices.MinFunc(works, func(v, w *Work) int { return v.dueAt().Compare(w.dueAt()) }).dueAt()
	}
}

func (b *openBatch) awaitsTopUp() bool { return b.wantsTopUp || b.isToppingUp }

func (c *Core) gather(w *Work, wantsTopUp bool) {
	s := &c.batches
	i := slices.IndexFunc(s.open, func(b *openBatch) bool { return b.name == w.Job.Name && b.bound == w.Batch.Bound })
	if i < 0 {
		i = len(s.open)
		s.open = append(s.open, &openBatch{name: w.Job.Name, size: w.Batch.Size, bound: w.Batch.Bound})
	}
	b := s.open[i]
	if len(b.works) == 0 || w.dueAt().Before(b.due) {
		b.due = w.dueAt()
	}
	b.works = append(b.works, w)
	b.wantsTopUp = b.wantsTopUp || (wantsTopUp && !b.isToppingUp)
	s.members[w.link()] = true
	s.jobs++
	c.claims.isIdle = false
}

// dropGathered removes the jobs that the function drops, and queues their endings.
func (c *Core) dropGathered(now time.Time, ending func(*Work) (e *Ending, isDropped bool)) {
	s := &c.batches
	for _, b := range s.open {
		b.keep(slices.DeleteFunc(b.works, func(w *Work) bool {
			e, isDropped := ending(w)
			if isDropped {
				delete(s.members, w.link())
				s.jobs--
				c.queueEnding(w, e, now)
			}
			return isDropped
		}))
	}
	s.forgetEmpty()
}

func (s *batchState) forgetEmpty() {
	s.open = slices.DeleteFunc(s.open, func(b *openBatch) bool { return len(b.works) == 0 })
}

// LostWhileGathered drops the gathered jobs whose claims have ended.
func (c *Core) LostWhileGathered(isLost func(*Work) bool, now time.Time) []Action {
	c.dropGathered(now, func(w *Work) (*Ending, bool) { return nil, isLost(w) })
	return c.advance(now)
}

// returnGathered abandons all jobs at a stop, and otherwise those that have spent half of their max_run without a slot.
func (c *Core) returnGathered(now time.Time) {
	c.dropGathered(now, func(w *Work) (*Ending, bool) {
		if c.isStopping || (w.Job.MaxRun > 0 && now.Sub(w.claimedAt) > w.Job.MaxRun/2) {
			return Abandon(w.Job, BoardsDelay, true), true
		}
		return nil, false
	})
}

// unowned returns how many more claims the session can own, once the endings in flight have arrived.
func (c *Core) unowned() int {
	return maxClaims - (c.awaited() - c.batches.running) - c.batches.jobs - len(c.outbox.waiting) - len(c.held)
}

// unrequested leaves out of those what the requests in flight may bring.
func (c *Core) unrequested() int { return c.unowned() - c.reserved - c.batches.beyondSlots }

// leftForBatches returns how many more jobs the batches may have.
func (c *Core) leftForBatches() int {
	if len(c.settings.NamesBesideBatches()) == 0 {
		return maxClaims - c.batches.jobs
	}
	return maxClaims - min(c.settings.Concurrency-1, maxSpared) - c.batches.jobs
}

func (c *Core) isDue(b *openBatch, now time.Time) bool {
	if len(b.works) >= b.bound {
		return true
	}
	// Waiting is of no use if it can't grow.
	return !b.awaitsTopUp() &&
		(!now.Before(b.due) || b.bound < b.size || c.settings.UntilIdle || min(c.leftForBatches(), c.unowned()) <= 0)
}

// advanceBatches gives the free slots to the batches that are due, and then to top-ups.
func (c *Core) advanceBatches(now time.Time) {
	s := &c.batches
	for len(s.open) > 0 && c.room() > 0 {
		if i := slices.IndexFunc(s.open, func(b *openBatch) bool { return c.isDue(b, now) }); i >= 0 {
			b := s.open[i]
			c.startBatch(b)
			s.open = append(slices.Delete(s.open, i, i+1), b)
			s.forgetEmpty()
		} else if i := slices.IndexFunc(s.open, func(b *openBatch) bool { return b.wantsTopUp }); i >= 0 {
			c.topUp(s.open[i])
		} else {
			return
		}
	}
}

func (c *Core) startBatch(b *openBatch) {
	// Answers can overtake each other.
	slices.SortFunc(b.works, func(v, w *Work) int { return cmp.Compare(v.Job.Fence, w.Job.Fence) })
	count := min(len(b.works), b.bound)
	w := &Work{Job: b.works[0].Job, Members: slices.Clone(b.works[:count])}
	b.keep(slices.Delete(b.works, 0, count))
	c.batches.running++
	c.occupy(w, DoStart)
}

// topUp reserves one slot, in which the batch can start when the answer comes.
func (c *Core) topUp(b *openBatch) {
	b.wantsTopUp = false
	lacking := b.size
	for _, other := range c.batches.open {
		if other.name == b.name {
			lacking -= len(other.works)
		}
	}
	count := min(b.bound-len(b.works), lacking, c.leftForBatches(), c.unrequested())
	if count <= 0 || c.lacksSession {
		return
	}
	b.isToppingUp = true
	c.outbox.topUps++
	c.reserved++
	c.batches.beyondSlots += count - 1
	c.ask(Action{Kind: DoReport, Report: &ReportRequest{Count: count, Names: []string{b.name}, topsUp: b}})
}

// toppedUp ignores an error, which the next ordinary claim meets too.
func (c *Core) toppedUp(r *ReportRequest, works []*Work, now time.Time) []Action {
	r.topsUp.isToppingUp = false
	c.outbox.topUps--
	c.reserved--
	c.batches.beyondSlots -= r.Count - 1
	// One top-up after another would keep out the other tasks.
	c.take(works, true, false, now)
	return c.advance(now)
}

// waitBeforeBatches shortens the wait of a claim, so that its slots are free when a batch is due.
func (c *Core) waitBeforeBatches(wait time.Duration, now time.Time) time.Duration {
	for _, b := range c.batches.open {
		if !b.awaitsTopUp() {
			wait = min(wait, max(b.due.Sub(now), 0))
		}
	}
	return wait
}

// endBatch queues the endings of a batch's jobs. It takes nil if all their claims are lost.
func (c *Core) endBatch(w *Work, e *Ending, now time.Time) {
	c.batches.running--
	c.batches.jobs -= len(w.Members)
	for i, member := range w.Members {
		var own *Ending
		if e != nil {
			own = e.Parts[i]
		}
		c.queueEnding(member, own, now)
	}
}

// stopped returns the ending of a job or batch whose worker's grace period is over.
func (w *Work) stopped() *Ending {
	if w.Members == nil {
		return Abandon(w.Job, BoardsDelay, false)
	}
	e := &Ending{}
	for _, member := range w.Members {
		e.Parts = append(e.Parts, member.stopped())
	}
	return e
}
