package worker

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/expect"
	"jobboard.example/jobboard.git/Clients/go/internal/wire"
)

// rig drives a core in virtual time, for what the shared transcripts don't show.
type rig struct {
	*Core
	t     *testing.T
	now   time.Time
	fence int64
	// The latest requests that the core has asked for.
	lastClaim  *ClaimRequest
	lastReport *ReportRequest
	lastBatch  *Work
}

// newRig returns a core whose first claim is in flight.
func newRig(t *testing.T, settings Settings) *rig {
	r := &rig{Core: NewCore(settings, expect.Quiet), t: t, now: time.Unix(0, 0)}
	r.want(r.Tick(r.now), fmt.Sprint("claim ", settings.Concurrency))
	return r
}

func (r *rig) after(d time.Duration) time.Time {
	r.now = r.now.Add(d)
	return r.now
}

// work returns a new claim of a job.
func (r *rig) work(uuid string) *Work {
	r.fence++
	return &Work{Job: &Job{UUID: uuid, Name: "known", Fence: r.fence}, HasTask: true}
}

func (r *rig) bring(works ...*Work) []Action {
	return r.Claimed(r.lastClaim, ClaimAnswer{Sent: r.now, Works: works}, r.now)
}

func (r *rig) complete(w *Work) []Action {
	return r.Finished([]FinishedRun{{w, Consume(w.Job, nil, nil)}}, r.now)
}

// answer gives every ending of the latest report this error.
func (r *rig) answer(err *wire.Error, works ...*Work) []Action {
	errs := make([]*wire.Error, len(r.lastReport.Endings))
	for i := range errs {
		errs[i] = err
	}
	return r.Reported(r.lastReport, ReportAnswer{Errs: errs, Works: works}, r.now)
}

func (r *rig) want(actions []Action, want ...string) {
	r.t.Helper()
	var got []string
	for _, a := range actions {
		got = append(got, string(a.Kind)+r.describe(a))
	}
	if strings.Join(got, "; ") != strings.Join(want, "; ") {
		r.t.Fatalf("got %q, want %q", got, want)
	}
}

func (r *rig) describe(a Action) (text string) {
	switch a.Kind {
	case DoClaim:
		r.lastClaim = a.Claim
		return fmt.Sprint(" ", a.Claim.Count)
	case DoReport:
		r.lastReport = a.Report
		for _, e := range a.Report.Endings {
			text += " " + e.Action + " " + e.Job.UUID
			for _, member := range regexp.MustCompile(`unstarted|failure|delay_ms":\d+`).FindAll(e.Body, -1) {
				text += " " + strings.TrimPrefix(string(member), `delay_ms":`)
			}
			text += ","
		}
		return fmt.Sprint(text, " claim ", a.Report.Count)
	case DoGather:
		return " " + a.Delay.String()
	case DoStopClaims:
		return ""
	}
	if a.Work.Members != nil {
		r.lastBatch = a.Work
		return fmt.Sprint(" ", a.Work.Job.UUID, "+", len(a.Work.Members)-1)
	}
	return " " + a.Work.Job.UUID
}

func TestAReportWaitsBrieflyForOtherHandlersAndClaimsReplacements(t *testing.T) {
	r := newRig(t, Settings{Concurrency: 4})
	a := r.work("a")
	b := r.work("b")
	r.want(r.bring(a, b, r.work("c"), r.work("d")), "start a", "start b", "start c", "start d")
	r.want(r.complete(a), "gather 1ms")
	r.want(r.Gathered(r.after(gathering)), "report consume a, claim 1")
	r.want(r.complete(b), "gather 10ms")
	r.want(r.answer(nil, r.work("e")), "settle a", "start e", "gather 1ms")
}

func TestALostClaimIsNotReported(t *testing.T) {
	r := newRig(t, Settings{Concurrency: 1})
	a := r.work("a")
	r.want(r.bring(a), "start a")
	r.want(r.Lost(a, r.now), "end a")
	r.want(r.Tick(r.after(CleanUp)), "forget a", "settle a")
	r.want(r.Finished([]FinishedRun{{a, nil}}, r.now), "claim 1")
}

func TestAnOverdueClaimGivesItsSlotsToTheNextWhichRecoversStraysFirst(t *testing.T) {
	r := newRig(t, Settings{Concurrency: 1})
	silent := r.lastClaim
	r.want(r.ClaimOverdue(silent, r.after(time.Second)), "claim 1")
	expect.Equal(t, []any{r.lastClaim.RecoversStrays, r.lastClaim.Wait}, []any{true, time.Duration(0)})
	r.want(r.bring(r.work("a")), "start a")
	late := ClaimAnswer{Sent: time.Unix(0, 0), Works: []*Work{r.work("b")}}
	r.want(r.Claimed(silent, late, r.now), "report abandon b unstarted, claim 0")
}

func TestOnlySomeClaimsMayBeOverdueAndFewerGetOvertime(t *testing.T) {
	r := newRig(t, Settings{Concurrency: 1})
	first := r.lastClaim
	var overdue, withOvertime int
	for ; r.lastClaim.MayBeOverdue; overdue++ {
		if r.lastClaim.Overtime > 0 {
			withOvertime++
		}
		r.want(r.ClaimOverdue(r.lastClaim, r.now), "claim 1")
	}
	expect.Equal(t, []int{overdue, withOvertime}, []int{MaxOverdue, maxWithOvertime})
	r.want(r.ClaimFailed(first, &wire.Error{Code: wire.Unauthorized}, false, true, r.now))
	r.want(r.bring(), "claim 1")
	expect.Equal(t, []any{r.lastClaim.MayBeOverdue, r.lastClaim.Overtime}, []any{true, claimOvertime})
}

func TestABadAnswerEndsOnlyAWorkerThatHasNeverReachedItsCluster(t *testing.T) {
	r := newRig(t, Settings{Concurrency: 1})
	err := &wire.Error{Code: wire.BadAnswer}
	r.want(r.ClaimFailed(r.lastClaim, err, true, true, r.now), "claim 1")
	expect.Equal(t, []any{r.lastClaim.Failures, r.lastClaim.RecoversStrays}, []any{1, true})
	r.want(r.ClaimFailed(r.lastClaim, err, false, false, r.now), "stop_claims")
	expect.Equal(t, []any{r.IsOver, r.Err}, []any{true, err.Public()})
}

func TestWithoutASessionAClaimGoesBesideTheReport(t *testing.T) {
	r := newRig(t, Settings{Concurrency: 1})
	a := r.work("a")
	r.want(r.bring(a), "start a")
	r.SessionIs(false)
	r.want(r.complete(a), "report consume a, claim 0", "claim 1")
}

func TestAClosedClientEndsTheGracePeriodAndAwaitsNoReport(t *testing.T) {
	r := newRig(t, Settings{Concurrency: 1})
	a := r.work("a")
	r.want(r.bring(a), "start a")
	r.want(r.Stop(r.now.Add(time.Hour), r.now), "stop_claims")
	r.want(r.Closed(wire.ErrClosed, r.now))
	r.want(r.Tick(r.now), "end a")
	r.complete(a)
	expect.Equal(t, []any{r.IsOver, r.Err}, []any{true, nil})
}

// holdOutcome runs a job whose outcome meets a quota, and doesn't fit into its checkpoint.
func (r *rig) holdOutcome(uuid string) {
	w := r.work(uuid)
	r.want(r.bring(w)[:1], "start "+uuid)
	r.want(r.complete(w), "report consume "+uuid+", claim 1")
	r.want(r.answer(&wire.Error{Code: wire.QuotaExceeded}), "report extend "+uuid+", claim 0")
	r.want(r.answer(&wire.Error{Code: wire.TooLarge}), "claim 1")
}

func TestAHeldOutcomeIsDroppedWithItsJob(t *testing.T) {
	r := newRig(t, Settings{Concurrency: 1})
	r.holdOutcome("a")
	r.lastReport.Endings[0].Otherwise.followUps = []FollowUp{{HasParents: true}}
	r.want(r.Tick(r.after(time.Second)), "report consume a, claim 0")
	r.want(r.answer(&wire.Error{Code: wire.NotFound}), "report extend a, claim 0")
	r.want(r.answer(&wire.Error{Code: wire.NotFound}), "settle a")
	expect.Equal(t, len(r.held), 0)
}

func TestATimeoutWaitsForAStepThatCompensationMustSee(t *testing.T) {
	r := newRig(t, Settings{Concurrency: 1})
	w := r.work("a")
	r.want(r.bring(w), "start a")
	w.HoldsUpCompensation = true
	r.TimedOut(w, Fail(w.Job, "late", 0), r.now)
	r.Tick(r.after(WindUpTime - time.Second))
	expect.Equal(t, w.isStuck, false)
	r.Tick(r.after(time.Second))
	expect.Equal(t, w.isStuck, true)
}

func TestAJobOfAGroupFreesItsSlotThereWhileItsOutcomeIsRefused(t *testing.T) {
	r := newRig(t, Settings{Concurrency: 1})
	full := &wire.Error{Code: wire.QuotaExceeded}
	w := r.work("a")
	w.Job.IsInGroup = true
	w.Job.MaxFailures = 3
	r.want(r.bring(w), "start a")
	r.want(r.complete(w), "report consume a, claim 1")
	r.want(r.answer(full), "report extend a, claim 0")
	r.want(r.answer(&wire.Error{Code: wire.TooLarge}), "report record a, claim 0")
	r.want(r.answer(nil), "report abandon a 1000, claim 1")

	// It counts no failure for as long as the worker would have held it.
	for age, want := range map[time.Duration]string{1: "abandon a 2000", 54: "abandon a 10000", 55: "abandon a failure"} {
		w = r.work("a")
		w.Job.IsInGroup = true
		w.Job.MaxFailures = 3
		w.Kept = Consume(w.Job, nil, nil)
		w.Kept.IsStored = true
		w.Kept.IsInStep = true
		w.Kept.StepAge = age * time.Second
		r.want(r.answer(nil, w), "settle a", "report consume a, claim 1")
		r.want(r.answer(full), "report "+want+", claim 1")
	}
}
