package worker

import (
	"fmt"
	"testing"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/expect"
)

// items returns new claims of a task with batches, whose jobs are named by their fences.
func (r *rig) items(count int, rules BatchRules) (works []*Work) {
	for range count {
		w := r.work(fmt.Sprint(r.fence + 1))
		w.Job.Name = "bulk"
		w.Batch = &rules
		works = append(works, w)
	}
	return works
}

func (r *rig) completeBatch(w *Work) []Action {
	e := &Ending{}
	for _, member := range w.Members {
		e.Parts = append(e.Parts, Consume(member.Job, nil, nil))
	}
	return r.Finished([]FinishedRun{{w, e}}, r.now)
}

var threes = BatchRules{Size: 3, Bound: 3, Wait: time.Second}

func TestABatchWithoutAWaitIsStillToppedUp(t *testing.T) {
	r := newRig(t, Settings{Concurrency: 1})
	rules := BatchRules{Size: 3, Bound: 3}
	r.want(r.bring(r.items(1, rules)...), "report claim 2")
	expect.Equal(t, r.lastReport.Names, []string{"bulk"})
	r.want(r.answer(nil, r.items(1, rules)...), "start 1+1")
	r.want(r.completeBatch(r.lastBatch), "report consume 1, consume 2, claim 1")
	// The other tasks get their turn.
	expect.Equal(t, r.lastReport.Names, []string(nil))
}

func TestAClaimWaitsOnlyUntilABatchIsDue(t *testing.T) {
	r := newRig(t, Settings{Concurrency: 2})
	r.want(r.bring(r.items(1, threes)...), "claim 2")
	r.after(900 * time.Millisecond)
	r.want(r.bring(), "claim 2")
	expect.Equal(t, r.lastClaim.Wait, 100*time.Millisecond)
	r.after(r.lastClaim.Wait)
	r.want(r.bring(), "start 1+0", "claim 1")
}

func TestADueBatchGetsTheNextSlotBeforeAClaim(t *testing.T) {
	r := newRig(t, Settings{Concurrency: 1})
	r.want(r.bring(r.items(1, threes)...), "report claim 2")
	r.want(r.answer(nil), "claim 1")
	a := r.work("a")
	r.want(r.bring(a), "start a")
	r.want(r.Tick(r.after(time.Second)))
	r.want(r.complete(a), "start 1+0", "report consume a, claim 0")
}

func TestJobsThatHaveFailedShareSmallerBatchesThatDontWait(t *testing.T) {
	r := newRig(t, Settings{Concurrency: 8})
	fresh := BatchRules{Size: 16, Bound: 16, Wait: time.Hour}
	failed := fresh
	failed.Bound = 2
	r.want(r.bring(append(r.items(2, fresh), r.items(3, failed)...)...), "start 3+1", "start 5+0", "claim 6")
}

func TestAGatheredJobKeepsHalfOfItsMaxRun(t *testing.T) {
	r := newRig(t, Settings{Concurrency: 2})
	works := r.items(1, threes)
	works[0].Job.MaxRun = 2 * time.Second
	r.want(r.bring(works...), "claim 2")
	expect.Equal(t, r.lastClaim.Wait, 500*time.Millisecond)
	r.want(r.bring(r.work("a"), r.work("b")), "start a", "start b")
	r.want(r.Tick(r.after(time.Second)))
	r.want(r.Tick(r.after(TickInterval)), "gather 1ms")
	r.want(r.Gathered(r.after(gathering)), "report abandon 1 unstarted, claim 0")
}

func TestBatchesLeaveClaimsForTheOtherTasks(t *testing.T) {
	r := newRig(t, Settings{Concurrency: 4, NamesBesideBatches: func() []string { return []string{"known"} }})
	rules := BatchRules{Size: 1000, Bound: 1000, Wait: time.Hour}
	r.want(r.bring(r.items(4, rules)...), "report claim 993")
	r.want(r.answer(nil, r.items(993, rules)...), "start 1+996", "claim 3")
	expect.Equal(t, r.lastClaim.Names, []string{"known"})
}

func TestAWorkerWithAllItsClaimsAsksForNoMore(t *testing.T) {
	r := newRig(t, Settings{Concurrency: 4})
	rules := BatchRules{Size: 600, Bound: 600, Wait: time.Hour}
	r.want(r.bring(r.items(4, rules)...), "report claim 596")
	r.want(r.answer(nil, r.items(596, rules)...), "start 1+599", "claim 3")
	r.want(r.bring(r.items(3, rules)...), "report claim 397")
	r.want(r.answer(nil, r.items(397, rules)...), "start 601+399")
}

func TestAStuckBatchIsReportedAndKeepsItsSlotAndItsJobsApart(t *testing.T) {
	r := newRig(t, Settings{Concurrency: 2})
	rules := BatchRules{Size: 2, Bound: 2}
	r.want(r.bring(r.items(2, rules)...), "start 1+1", "claim 1")
	stuck := r.lastBatch
	r.want(r.Lost(stuck, r.now), "end 1+1")
	r.want(r.Tick(r.after(CleanUp)), "forget 1+1", "settle 1", "settle 2")
	again := r.work("2")
	again.Batch = &rules
	r.want(r.bring(again), "report abandon 2 unstarted 1000, claim 1")
	r.want(r.Finished([]FinishedRun{{stuck, nil}}, r.now))
	r.want(r.answer(nil), "settle 2", "claim 2")
	expect.Equal(t, []int{r.unowned(), len(r.batches.members)}, []int{maxClaims, 0})
}
