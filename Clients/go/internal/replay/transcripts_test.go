package replay_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/jsontext"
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
	isStrict bool
	now      time.Time
	handler  replay.Branch
	names    []string
	branches []replay.Branch
	current  *replay.Branch
	keeps    map[string]bool
	// blocked has the waits that keep their branches, each with its event, and awaited the waits that were suspended.
	blocked []blockedWait
	awaited []*replay.Wait
	// recorded has the steps that the cluster has, and order is that of the last settled step.
	recorded map[string]replay.Step
	order    int
	noted    []string
}

type blockedWait struct {
	*replay.Wait
	event event
}

func newVirtualRun(claim replay.Claim, events []event) *virtualRun {
	r := &virtualRun{core: replay.New(claim, time.Minute), now: time.Unix(1000, 0), order: len(claim.Steps)}
	r.isStrict = claim.IsStrict
	r.keeps = map[string]bool{}
	r.recorded = map[string]replay.Step{}
	for _, step := range claim.Steps {
		r.recorded[step.Name] = step
	}
	r.current = &r.handler
	r.core.LastSeen = r.now
	for _, e := range events {
		if e.verb == "branch" && !slices.Contains(r.names, e.words[0]) {
			r.names = append(r.names, e.words[0])
		}
	}
	if len(r.names) > 0 {
		r.branches = r.core.Fork(&r.handler, &r.handler, len(r.names))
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
		err = r.await(w, e)
	}
	err = cmp.Or(err, r.review())
	if w != nil && (slices.Contains(r.awaited, w) || r.indexOf(w) >= 0) {
		r.note("wait", strings.Join(w.Names, " "))
	}
	if err != nil && r.isStrict && err.(*replay.Refusal).Reason == replay.Changed {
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
		r.current = &r.branches[slices.Index(r.names, name)]
	case "goroutine":
		r.current = r.core.NewGoroutine(&r.handler)
	case "step":
		r.keeps[name] = slices.Contains(e.words[1:], "keep")
		return nil, r.step(name, func() { r.note("run", name) })
	case "returned":
		r.finish(name, "value", e.value())
	case "raised":
		if r.keeps[name] {
			r.finish(name, "error", nil)
		} else {
			r.core.EndStep(name, r.now)
		}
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
		return nil, r.step(name, func() {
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
		request, err := r.core.AskRace(r.current, name, membersOf("", e.words[1:]), nil)
		if err != nil {
			return nil, err
		}
		return r.core.Begin(request)
	case "continue":
		r.note("continue", namesOf(r.core.Unread()))
	case "busy":
		for _, batch := range r.core.EarlyRecords() {
			r.record(batch...)
			r.core.RecordedEarly(batch, r.now)
		}
	case "settled":
		r.order++
		r.core.Learn([]replay.Step{{
			Name: name, Kind: r.recorded[name].Kind, Digest: r.recorded[name].Digest,
			State: e.words[1], Value: e.value(), Order: r.order,
		}}, 0, r.now)
	case "limit":
		r.core.EndsAt = r.now.Add(duration(name, "s"))
	case "pass":
		r.now = r.now.Add(duration(name, "s"))
		r.core.WarnIfStalled(r.now)
		r.core.LastSeen = r.now
	case "idle":
		r.now = r.now.Add(time.Second)
		defer r.suspend(e)
		return nil, r.review()
	default:
		panic("no such event: " + e.verb)
	}
	return nil, nil
}

func deadlineOf(e event) (deadline replay.Deadline) {
	if e.options["ms"] != "" {
		deadline = replay.After(duration(e.options["ms"], "ms"))
	}
	return deadline
}

func membersOf(prefix string, words []string) (members []replay.NewStep) {
	for _, word := range words {
		kind, argument, _ := strings.Cut(prefix+word, ":")
		step := replay.NewStep{Kind: kind}
		switch kind {
		case "sleep":
			step.Deadline = replay.After(duration(argument, "ms"))
		case "signal":
			step.Signal = argument
		case "child":
			step.Board = "board"
			step.Digest = childDigest(argument)
			step.AddJob = func(body jsontext.Object) (jsontext.Object, error) { return body, nil }
		}
		members = append(members, step)
	}
	return members
}

func namesOf(steps []replay.Step) (names string) {
	for _, step := range steps {
		names += " " + step.Name
	}
	return names
}

// record reads the steps from their JSON, as the cluster would.
func (r *virtualRun) record(steps ...replay.NewStep) {
	for _, each := range steps {
		var step replay.Step
		if err := json.Unmarshal(each.Body, &step); err != nil {
			panic(err)
		}
		r.recorded[step.Name] = step
		r.note("record", step.Name, step.Kind, valuesOf(step))
	}
}

func valuesOf(steps ...replay.Step) string {
	var values []string
	for _, step := range steps {
		if step.Value != nil {
			values = append(values, string(step.Value))
		}
	}
	if values == nil {
		return ""
	}
	return "value=" + strings.Join(values, ",")
}

func (r *virtualRun) replay(cause replay.Step, index string, steps ...replay.Step) {
	switch failure := cause.Failure(); failure {
	case "":
		r.note("replay", namesOf(steps), index, valuesOf(steps...))
	case replay.Unstored:
		r.note("refuse unstored")
	default:
		r.note("replay", namesOf(steps), "error="+string(failure))
	}
}

func (r *virtualRun) step(name string, function func()) error {
	isRecorded, err := r.core.AskStep(name)
	if isRecorded {
		step := r.core.ReplayStep(r.current, name, false)
		r.replay(step, "", step)
	} else if err == nil {
		r.core.RunStep(r.current, name, "", r.now)
		function()
	}
	return err
}

func (r *virtualRun) finish(name, kind string, value []byte) replay.Step {
	defer r.core.EndStep(name, r.now)
	result := replay.Result(name, kind, value)
	r.record(result)
	return r.core.Recorded(result, value)
}

func (r *virtualRun) await(w *replay.Wait, e event) error {
	if r.core.HasSignalFor(w) {
		r.record(w.Unrecorded...)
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

func (r *virtualRun) suspend(e event) {
	if len(r.awaited) == 0 {
		return
	}
	if err := r.core.CheckAbandoned(r.awaited); err != nil {
		r.note("hold")
		return
	}
	rule := r.core.RetryRule(r.awaited)
	needsRetry := rule.NeedsRetry(func() bool { return e.options["error"] == "step" }, func() bool { return false })
	s := r.core.Suspend(r.awaited, rule, needsRetry)
	r.record(s.Steps...)
	var condition string
	if len(s.Awaited) > 1 {
		condition = map[bool]string{true: "all", false: "any"}[s.NeedsAll]
	}
	r.note("suspend", condition, strings.Join(s.Awaited, " "))
}
