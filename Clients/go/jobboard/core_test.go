package jobboard

import (
	"fmt"
	"go/parser"
	"go/token"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/expect"
	"jobboard.example/jobboard.git/Clients/go/internal/replay"
)

// rig drives a core in virtual time, for what the shared transcripts don't show.
type rig struct {
	*workerCore
	t     *testing.T
	now   time.Time
	fence int64
	// The latest requests that the core has asked for.
	lastClaim  *claimRequest
	lastReport *reportRequest
}

// newRig returns a core whose first claim is in flight.
func newRig(t *testing.T, settings workerSettings) *rig {
	r := &rig{workerCore: newWorkerCore(settings, expect.Quiet), t: t, now: time.Unix(0, 0)}
	r.want(r.tick(r.now), fmt.Sprint("claim ", settings.concurrency))
	return r
}

func (r *rig) after(d time.Duration) time.Time {
	r.now = r.now.Add(d)
	return r.now
}

// work returns a new claim of a job.
func (r *rig) work(uuid string) *work {
	r.fence++
	return &work{job: &JobInfo{UUID: uuid, Name: "known", Fence: r.fence}, hasTask: true}
}

func (r *rig) bring(works ...*work) []action {
	return r.claimed(r.lastClaim, claimAnswer{sent: r.now, works: works}, r.now)
}

func (r *rig) complete(w *work) []action {
	return r.finished([]finishedRun{{w, consume(w.job, nil, nil)}}, r.now)
}

// answer gives every ending of the latest report this error.
func (r *rig) answer(err *Error, works ...*work) []action {
	errs := make([]*Error, len(r.lastReport.endings))
	for i := range errs {
		errs[i] = err
	}
	return r.reported(r.lastReport, reportAnswer{errs: errs, works: works}, r.now)
}

func (r *rig) want(actions []action, want ...string) {
	r.t.Helper()
	var got []string
	for _, a := range actions {
		got = append(got, string(a.kind)+r.describe(a))
	}
	if strings.Join(got, "; ") != strings.Join(want, "; ") {
		r.t.Fatalf("got %q, want %q", got, want)
	}
}

func (r *rig) describe(a action) (text string) {
	switch a.kind {
	case doClaim:
		r.lastClaim = a.claim
		return fmt.Sprint(" ", a.claim.count)
	case doReport:
		r.lastReport = a.report
		for _, e := range a.report.endings {
			text += " " + e.action + " " + e.job.UUID
			for _, member := range regexp.MustCompile(`unstarted|failure|delay_ms":\d+`).FindAll(e.body, -1) {
				text += " " + strings.TrimPrefix(string(member), `delay_ms":`)
			}
			text += ","
		}
		return fmt.Sprint(text, " claim ", a.report.count)
	case doGather:
		return " " + a.delay.String()
	case doStopClaims:
		return ""
	}
	return " " + a.work.job.UUID
}

func TestTheCoreHasNoClockGoroutineLockOrRandomness(t *testing.T) {
	impure := regexp.MustCompile(`time\.(Now|Since|Until|After|Sleep|New\w+|Tick)\b|\bchan\b|\tgo |\.run\.`)
	allowed := regexp.MustCompile(`^"(cmp|time|slices|strings|log/slog|encoding/json|.*/(jsontext|replay|wire))"$`)
	for _, name := range strings.Fields("actions core core_claims core_names core_outcomes core_reports ending pace") {
		text, _ := os.ReadFile(name + ".go")
		file, err := parser.ParseFile(token.NewFileSet(), name, text, parser.ImportsOnly)
		if err != nil || impure.Match(text) {
			t.Fatalf("%s.go: %v %s", name, err, impure.Find(text))
		}
		for _, each := range file.Imports {
			if !allowed.MatchString(each.Path.Value) {
				t.Errorf("%s.go imports %s", name, each.Path.Value)
			}
		}
	}
}

func TestAReportWaitsBrieflyForOtherHandlersAndClaimsReplacements(t *testing.T) {
	r := newRig(t, workerSettings{concurrency: 4})
	a := r.work("a")
	b := r.work("b")
	r.want(r.bring(a, b, r.work("c"), r.work("d")), "start a", "start b", "start c", "start d")
	r.want(r.complete(a), "gather 1ms")
	r.want(r.gathered(r.after(gathering)), "report consume a, claim 1")
	r.want(r.complete(b), "gather 10ms")
	r.want(r.answer(nil, r.work("e")), "settle a", "start e", "gather 1ms")
}

func TestALostClaimIsNotReported(t *testing.T) {
	r := newRig(t, workerSettings{concurrency: 1})
	a := r.work("a")
	r.want(r.bring(a), "start a")
	r.want(r.lost(a, r.now), "end a")
	r.want(r.tick(r.after(cleanUp)), "forget a", "settle a")
	r.want(r.finished([]finishedRun{{a, nil}}, r.now), "claim 1")
}

func TestAnOverdueClaimGivesItsSlotsToTheNextWhichRecoversStraysFirst(t *testing.T) {
	r := newRig(t, workerSettings{concurrency: 1})
	silent := r.lastClaim
	r.want(r.claimOverdue(silent, r.after(time.Second)), "claim 1")
	expect.Equal(t, []any{r.lastClaim.recoversStrays, r.lastClaim.wait}, []any{true, time.Duration(0)})
	r.want(r.bring(r.work("a")), "start a")
	late := claimAnswer{sent: time.Unix(0, 0), works: []*work{r.work("b")}}
	r.want(r.claimed(silent, late, r.now), "report abandon b unstarted, claim 0")
}

func TestOnlySomeClaimsMayBeOverdueAndFewerGetOvertime(t *testing.T) {
	r := newRig(t, workerSettings{concurrency: 1})
	first := r.lastClaim
	var overdue, withOvertime int
	for ; r.lastClaim.mayBeOverdue; overdue++ {
		if r.lastClaim.overtime > 0 {
			withOvertime++
		}
		r.want(r.claimOverdue(r.lastClaim, r.now), "claim 1")
	}
	expect.Equal(t, []int{overdue, withOvertime}, []int{maxOverdue, maxWithOvertime})
	r.want(r.claimFailed(first, &Error{Code: ErrUnauthorized}, false, true, r.now))
	r.want(r.bring(), "claim 1")
	expect.Equal(t, []any{r.lastClaim.mayBeOverdue, r.lastClaim.overtime}, []any{true, claimOvertime})
}

func TestABadAnswerEndsOnlyAWorkerThatHasNeverReachedItsCluster(t *testing.T) {
	r := newRig(t, workerSettings{concurrency: 1})
	err := &Error{Code: ErrBadAnswer}
	r.want(r.claimFailed(r.lastClaim, err, true, true, r.now), "claim 1")
	expect.Equal(t, []any{r.lastClaim.failures, r.lastClaim.recoversStrays}, []any{1, true})
	r.want(r.claimFailed(r.lastClaim, err, false, false, r.now), "stop_claims")
	expect.Equal(t, []any{r.isOver, r.err}, []any{true, err})
}

func TestWithoutASessionAClaimGoesBesideTheReport(t *testing.T) {
	r := newRig(t, workerSettings{concurrency: 1})
	a := r.work("a")
	r.want(r.bring(a), "start a")
	r.sessionIs(false)
	r.want(r.complete(a), "report consume a, claim 0", "claim 1")
}

func TestAClosedClientEndsTheGracePeriodAndAwaitsNoReport(t *testing.T) {
	r := newRig(t, workerSettings{concurrency: 1})
	a := r.work("a")
	r.want(r.bring(a), "start a")
	r.want(r.stop(r.now.Add(time.Hour), r.now), "stop_claims")
	r.want(r.closed(ErrClosed, r.now))
	r.want(r.tick(r.now), "end a")
	r.complete(a)
	expect.Equal(t, []any{r.isOver, r.err}, []any{true, nil})
}

// holdOutcome runs a job whose outcome meets a quota, and doesn't fit into its checkpoint.
func (r *rig) holdOutcome(uuid string) {
	w := r.work(uuid)
	r.want(r.bring(w)[:1], "start "+uuid)
	r.want(r.complete(w), "report consume "+uuid+", claim 1")
	r.want(r.answer(&Error{Code: ErrQuotaExceeded}), "report extend "+uuid+", claim 0")
	r.want(r.answer(&Error{Code: ErrTooLarge}), "claim 1")
}

func TestAHeldOutcomeIsDroppedWithItsJob(t *testing.T) {
	r := newRig(t, workerSettings{concurrency: 1})
	r.holdOutcome("a")
	r.lastReport.endings[0].otherwise.followUps = []NewJob{NewJob{}.With(After(newUUID()))}
	r.want(r.tick(r.after(time.Second)), "report consume a, claim 0")
	r.want(r.answer(&Error{Code: ErrNotFound}), "report extend a, claim 0")
	r.want(r.answer(&Error{Code: ErrNotFound}), "settle a")
	expect.Equal(t, len(r.held), 0)
}

func TestATimeoutWaitsForAStepThatCompensationMustSee(t *testing.T) {
	r := newRig(t, workerSettings{concurrency: 1})
	w := r.work("a")
	r.want(r.bring(w), "start a")
	w.holdsUpCompensation = true
	r.timedOut(w, fail(w.job, "late", 0), r.now)
	r.tick(r.after(windUpTime - time.Second))
	expect.Equal(t, w.isStuck, false)
	r.tick(r.after(time.Second))
	expect.Equal(t, w.isStuck, true)
}

func TestOnlyAnOpenStepOfAJobWithOnTrashHoldsUpItsCompensation(t *testing.T) {
	holdsUp := func(hook *NewJob, hasOpenStep bool) bool {
		f := &workflow{claim: &claim{job: &JobInfo{OnTrash: hook}}, core: replay.New(replay.Claim{}, 0)}
		if hasOpenStep {
			f.core.RunStep(&f.root.own, "charge", "", time.Time{})
		}
		return f.holdsUpCompensation()
	}
	got := []bool{holdsUp(&NewJob{}, true), holdsUp(nil, true), holdsUp(&NewJob{}, false)}
	expect.Equal(t, got, []bool{true, false, false})
}

func TestALostChildReportsItsEndForItsCallersCompensation(t *testing.T) {
	for _, caller := range []*JobLink{nil, {}} {
		f := &workflow{claim: &claim{job: &JobInfo{StepsVersion: 2, CalledBy: caller}}, isUnreported: true}
		expect.Equal(t, f.owesEnd(), caller != nil)
	}
}
