package replay_test

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/replay"
)

func TestReplayTranscripts(t *testing.T) {
	for title, events := range casesForGo(t) {
		t.Run(title, func(t *testing.T) {
			claim, events := claimOf(events)
			r := newVirtualRun(claim, events)
			for _, e := range events {
				if got := r.play(e); !slices.Equal(got, e.want) {
					t.Fatalf("%s: got %q, want %q", e.text, got, e.want)
				}
			}
		})
	}
}

// virtualRun stands in for the goroutines around a core, and notes what that answers. Time passes only at `pass` and `idle`.
type virtualRun struct {
	core     *replay.Core
	now      time.Time
	handler  replay.Branch
	names    []string
	branches []replay.Branch
	current  *replay.Branch
	// doubted has the requests that let other branches ask for their steps first.
	doubted []doubtedRequest
	// blocked has the waits that keep their branches, each with its event, and awaited the waits that were suspended.
	blocked []blockedWait
	awaited []*replay.Wait
	// recorded has the steps that the cluster has, and order is that of the last settled step.
	recorded map[string]replay.Step
	order    int
	noted    []string
	// inside has the branch of each open step's function.
	inside     map[string]*replay.Branch
	showsMarks bool
}

type blockedWait struct {
	*replay.Wait
	event event
}

type doubtedRequest struct{ check, resume func() error }

func newVirtualRun(claim replay.Claim, events []event) *virtualRun {
	r := &virtualRun{core: replay.New(claim), now: time.Unix(1000, 0), order: len(claim.Steps)}
	r.recorded = map[string]replay.Step{}
	for _, step := range claim.Steps {
		r.recorded[step.Name] = step
	}
	r.inside = map[string]*replay.Branch{}
	r.current = &r.handler
	r.core.LastSeen = r.now
	for _, e := range events {
		if e.verb == "branch" && !slices.Contains(r.names, e.words[0]) {
			r.names = append(r.names, e.words[0])
		}
	}
	return r
}

func (r *virtualRun) note(words ...string) {
	r.noted = append(r.noted, strings.Join(strings.Fields(strings.Join(words, " ")), " "))
}

func (r *virtualRun) play(e event) []string {
	r.noted = nil
	w, err := r.tell(e)
	if err == nil && w != nil {
		err = r.admit(w.Names, func() error { return r.core.CheckNewWait(w) }, func() error { return r.await(w, e) })
	}
	err = cmp.Or(err, r.review())
	if w != nil && (slices.Contains(r.awaited, w) || r.indexOf(w) >= 0) {
		r.note("wait", strings.Join(w.Names, " "))
	}
	if err != nil && r.core.Holds(err.(*replay.Refusal)) {
		r.note("hold")
	} else if err != nil {
		r.note("refuse", string(err.(*replay.Refusal).Reason))
	}
	for _, warning := range r.core.TakeWarnings() {
		r.note("warn", warning.Subject)
	}
	return slices.Sorted(slices.Values(r.noted))
}

// tell returns the wait that an event begins, if any.
func (r *virtualRun) tell(e event) (*replay.Wait, error) {
	name := append(e.words, "")[0]
	switch e.verb {
	case "branch":
		if r.branches == nil {
			r.branches = r.core.Fork(&r.handler, len(r.names))
		}
		r.current = &r.branches[slices.Index(r.names, name)]
	case "goroutine":
		r.core.Goroutine = func() string { return name }
	case "show":
		r.showsMarks = true
	case "return":
		if err := r.core.CheckResult(); err != nil {
			return nil, err
		}
		r.note("consume")
	case "step":
		return nil, r.step(cmp.Or(r.inside[e.options["inside"]], r.current), name, func() { r.note("run", name) })
	case "returned":
		r.finish(name, "value", e.value())
	case "raised":
		r.finish(name, "error", nil)
	case "attempt":
		return r.core.Backoff(r.current, name), nil
	case "failed":
		attempt, _ := r.core.Attempt(name, []byte(strconv.Itoa(r.core.FailedAttempts(name))), 0)
		r.record(attempt.Timed(0))
	case "handled":
		r.note("handled", strings.Join(r.core.Handled(), " "))
	case "version":
		name = replay.VersionPrefix + name
		step, isKnown, isNew := r.core.Version(r.current, name)
		if isKnown {
			r.replay(step, "", step)
			break
		}
		return nil, r.step(cmp.Or(r.inside[e.options["inside"]], r.current), name, func() {
			step := r.finish(name, "value", []byte(strconv.FormatBool(isNew)))
			r.replay(step, "", step)
		})
	case "sleep":
		return r.core.Begin(r.core.AskWait(r.current, replay.NewStep{Name: name, Kind: "sleep", Deadline: deadlineOf(e)}))
	case "wait_for":
		step := replay.NewStep{Name: name, Kind: "signal", Signal: cmp.Or(e.options["signal"], name), Deadline: deadlineOf(e)}
		return r.core.Begin(r.core.AskWait(r.current, step))
	case "call", "call_all":
		return r.core.Call(r.current, name, membersOf("child:", e.words[1:]), e.verb == "call_all")
	case "first":
		return r.core.Begin(r.core.AskRace(r.current, name, membersOf("", e.words[1:])))
	case "continue":
		if err := r.core.CheckPath(); err != nil {
			return nil, err
		}
		r.note("continue", namesOf(r.core.Unread()))
	case "busy":
		r.resume()
		for _, batch := range r.core.EarlyRecords() {
			r.record(batch...)
			r.core.RecordedEarly(batch, r.now)
		}
	case "settled":
		r.order++
		r.core.Learn([]replay.Step{{
			Name: name, Kind: r.recorded[name].Kind, Digest: r.recorded[name].Digest,
			State: e.words[1], Value: e.value(), Order: r.order,
		}}, r.now)
	case "limit":
		r.core.EndsAt = r.now.Add(duration(name, "s"))
	case "pass":
		r.now = r.now.Add(duration(name, "s"))
		r.core.WarnIfStalled(r.now)
		r.core.LastSeen = r.now
	case "idle":
		r.now = r.now.Add(time.Second)
		if err := r.resume(); err != nil {
			return nil, err
		}
		defer r.suspend()
		return nil, r.review()
	default:
		panic("no such event: " + e.verb)
	}
	return nil, nil
}

func (r *virtualRun) step(b *replay.Branch, name string, function func()) error {
	isRecorded, err := r.core.AskStep(name)
	if isRecorded {
		step := r.core.ReplayStep(b, name, b != r.current)
		r.replay(step, "", step)
	} else if err == nil {
		return r.admit([]string{name}, func() error { return r.core.CheckNewStep(b, name) }, func() error {
			inner := r.core.RunStep(b, name, r.now)
			r.inside[name] = &inner
			r.record(r.core.MarksBeforeStep(name)...)
			function()
			return nil
		})
	}
	return err
}

func (r *virtualRun) admit(names []string, check, resume func() error) error {
	if check() == nil {
		return resume()
	}
	r.note("wait", strings.Join(names, " "))
	r.doubted = append(r.doubted, doubtedRequest{check, resume})
	return nil
}

// resume lets the doubted requests go on that now may, and returns the refusal of one that may not.
func (r *virtualRun) resume() (refusal error) {
	r.doubted = slices.DeleteFunc(r.doubted, func(each doubtedRequest) bool {
		err := each.check()
		if err == nil {
			err = each.resume()
		}
		refusal = cmp.Or(refusal, err)
		return err == nil
	})
	return refusal
}

func (r *virtualRun) finish(name, kind string, value []byte) replay.Step {
	defer r.core.EndStep(name, r.now)
	result := replay.Result(name, kind, value)
	if kind == "error" {
		r.record(r.core.MarksBeforeError(name)...)
	}
	r.record(result)
	return r.core.Recorded(result, value)
}

func (r *virtualRun) await(w *replay.Wait, e event) error {
	if r.core.HasSignalFor(w) {
		r.record(append(r.core.MarksBeforeWaits(w), w.Unrecorded...)...)
		r.core.Receive(w, r.now)
	}
	if r.core.Block(w, r.now) {
		r.blocked = append(r.blocked, blockedWait{w, e})
		return nil
	}
	return r.take(w, e)
}

func (r *virtualRun) take(w *replay.Wait, e event) error {
	reply, err := r.core.Take(w)
	index := ""
	if e.verb == "first" {
		index = fmt.Sprint("index=", reply.Index)
	}
	if err == nil {
		r.replay(reply.Cause, index, reply.Steps...)
	}
	return err
}

func (r *virtualRun) indexOf(w *replay.Wait) int {
	return slices.IndexFunc(r.blocked, func(each blockedWait) bool { return each.Wait == w })
}

func (r *virtualRun) review() error {
	next, suspendsAll := r.core.Review(r.now)
	if suspendsAll {
		for _, w := range r.blocked {
			r.core.Unblock(w.Wait, r.now)
			r.awaited = append(r.awaited, w.Wait)
		}
		r.blocked = nil
	}
	if next == nil {
		return nil
	}
	i := r.indexOf(next)
	e := r.blocked[i].event
	r.blocked = slices.Delete(r.blocked, i, i+1)
	r.core.Unblock(next, r.now)
	return cmp.Or(r.take(next, e), r.review())
}

func (r *virtualRun) suspend() {
	if len(r.awaited) == 0 {
		return
	}
	if err := r.core.CheckAbandoned(r.awaited); err != nil {
		r.note("hold")
		return
	}
	s := r.core.Suspend(r.awaited)
	r.record(append(s.Marks, s.Steps...)...)
	var condition string
	if len(s.Awaited) > 1 {
		condition = map[bool]string{true: "all", false: "any"}[s.NeedsAll]
	}
	r.note("suspend", condition, strings.Join(s.Awaited, " "))
}
