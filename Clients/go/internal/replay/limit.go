package replay

import "time"

// A wait that ends while another branch works lets its own branch go on in the same run. Take 45 branches that sleep for
// staggered times and then each send a mail: some branch always works, so the run would never be suspended, and would reach
// its time limit in the middle of a step. So near the limit such waits are held, and the next run takes them.

// limitMargin is left before the time limit, besides the time that the work seems to need.
const limitMargin = time.Second

// noteWork takes a time since which a branch has worked.
func (bs *Branches) noteWork(b *Branch, since, now time.Time) {
	if !b.wokeAt.IsZero() {
		bs.longestWork = max(bs.longestWork, now.Sub(since))
	}
}

// holds reports whether a wait that was settled during this run should stay blocked, so that the run can end.
func (bs *Branches) holds(w *Wait, now time.Time) bool {
	needed := 2 * bs.longestWork
	if w.settledAt.IsZero() || needed == 0 || bs.EndsAt.IsZero() || bs.EndsAt.Sub(now) > needed+limitMargin {
		return false
	}
	for _, step := range bs.open {
		// That step would keep the run going anyway.
		if !step.branch.isInStep && step.branch.wokeAt.IsZero() {
			return false
		}
	}
	// A step that takes longer than the earlier ones may be waiting for this branch, which then needs time before the limit.
	return now.Sub(w.settledAt) < min(needed+2*goroutineQuiet, bs.EndsAt.Sub(w.settledAt)/2)
}
