package jobboard

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/expect"
	"jobboard.example/jobboard.git/Clients/go/internal/wire"
	"jobboard.example/jobboard.git/Clients/go/internal/worker"
)

// Tests/Conformance/README.md describes the transcripts.
func TestTranscripts(t *testing.T) {
	files, _ := filepath.Glob("../../../Tests/Conformance/transcripts/*.txt")
	if len(files) == 0 {
		t.Fatal("there are no transcripts")
	}
	for _, file := range files {
		t.Run(filepath.Base(file), func(t *testing.T) {
			text, _ := os.ReadFile(file)
			var w *virtualWorker
			for _, each := range readTranscript(string(text)) {
				e := readEvent(each.event)
				if e.verb == "worker" {
					w = newVirtualWorker(e)
				}
				if got := w.play(e); !slices.Equal(got, slices.Sorted(slices.Values(each.want))) {
					t.Fatalf("line %d: %s: got %q, want %q", each.line, each.event, got, each.want)
				}
			}
		})
	}
}

type transcriptEntry struct {
	line  int
	event string
	want  []string
}

func readTranscript(text string) (entries []transcriptEntry) {
	isOwn, wasOwn := true, false
	var start, times int
	for i, line := range strings.Split(text, "\n") {
		switch word, rest, _ := strings.Cut(line, " "); {
		case word == "if" || word == "elif" || word == "else":
			isOwn = !wasOwn && (word == "else" || strings.HasPrefix(rest, "go:"))
			wasOwn = wasOwn || isOwn
		case word == "end":
			isOwn, wasOwn = true, false
		case !isOwn || line == "" || word == "#":
		case word == "repeat":
			start = len(entries)
			times, _ = strconv.Atoi(rest)
		case word == "done":
			entries = append(entries[:start], slices.Repeat(entries[start:], times)...)
		case word == "":
			last := &entries[len(entries)-1]
			last.want = append(last.want, strings.TrimSpace(line))
		default:
			entries = append(entries, transcriptEntry{line: i + 1, event: line})
		}
	}
	return entries
}

type transcriptEvent struct {
	verb    string
	jobs    []string
	options map[string]string
}

func readEvent(line string) transcriptEvent {
	words := strings.Fields(line)
	e := transcriptEvent{verb: words[0], options: map[string]string{}}
	for _, word := range words[1:] {
		if key, value, isOption := strings.Cut(word, "="); isOption {
			e.options[key] = value
		} else {
			e.jobs = append(e.jobs, word)
		}
	}
	return e
}

func (e transcriptEvent) number(key string, usual int) int {
	n, _ := strconv.Atoi(cmp.Or(e.options[key], strconv.Itoa(usual)))
	return n
}

func seconds(text string) time.Duration {
	d, _ := time.ParseDuration(text + "s")
	return d
}

func (e transcriptEvent) failure(key string) *wire.Error {
	if e.options[key] == "" {
		return nil
	}
	return &wire.Error{Code: wire.Code(e.options[key]), Key: e.options["key"], Reason: e.options["reason"]}
}

// virtualWorker stands in for the loop around a core, and notes what that asks for.
type virtualWorker struct {
	core       *worker.Core
	now        time.Time
	grace      time.Duration
	timers     []virtualTimer
	tasks      []string
	claims     []*worker.ClaimRequest
	reports    []*worker.ReportRequest
	handlers   []*worker.Work
	origins    map[*worker.Work]transcriptEvent
	hasStarted bool
	hasExited  bool
	noted      []string
}

type virtualTimer struct {
	due   time.Time
	event event
}

func newVirtualWorker(e transcriptEvent) *virtualWorker {
	w := &virtualWorker{now: time.Unix(0, 0), origins: map[*worker.Work]transcriptEvent{}}
	for i := range e.number("tasks", 1) {
		w.tasks = append(w.tasks, fmt.Sprintf("%0*d", e.number("name_bytes", 4), i))
	}
	w.grace = seconds(cmp.Or(e.options["grace"], "30"))
	w.core = worker.NewCore(worker.Settings{
		Concurrency: e.number("slots", 1), Grace: w.grace,
		UntilIdle: e.options["until"] != "", TaskNames: func() []string { return w.tasks },
	}, expect.Quiet)
	w.after(0, w.tick)
	return w
}

func (w *virtualWorker) tick(now time.Time) []worker.Action {
	w.after(worker.TickInterval, w.tick)
	return w.core.Tick(now)
}

func (w *virtualWorker) after(d time.Duration, e event) {
	w.timers = append(w.timers, virtualTimer{w.now.Add(d), e})
	slices.SortStableFunc(w.timers, func(a, b virtualTimer) int { return a.due.Compare(b.due) })
}

func (w *virtualWorker) note(format string, values ...any) {
	w.noted = append(w.noted, fmt.Sprintf(format, values...))
}

func (w *virtualWorker) play(e transcriptEvent) []string {
	end := w.now.Add(5 * time.Millisecond)
	if e.verb == "wait" {
		end = w.now.Add(seconds(e.jobs[0]))
	}
	w.noted = nil
	w.after(0, func(now time.Time) []worker.Action { return w.tell(e, now) })
	for !w.timers[0].due.After(end) {
		next := w.timers[0]
		w.timers, w.now = w.timers[1:], next.due
		for _, a := range next.event(w.now) {
			w.perform(a)
		}
	}
	if w.now = end; w.core.IsOver && !w.hasExited {
		w.hasExited = true
		if err := (*Error)(nil); errors.As(w.core.Err, &err) {
			w.note("exit error=%s", err.Code)
		} else {
			w.note("exit")
		}
	}
	return slices.Sorted(slices.Values(w.noted))
}

func (w *virtualWorker) tell(e transcriptEvent, now time.Time) []worker.Action {
	switch e.verb {
	case "worker", "wait":
	case "add_task":
		w.tasks = append(w.tasks, e.jobs[0])
	case "stop":
		return w.core.Stop(now.Add(w.grace), now)
	case "claimed":
		r := w.claims[0]
		w.claims = w.claims[1:]
		if err := e.failure("error"); err != nil {
			return w.core.ClaimFailed(r, err, false, w.hasStarted, now)
		}
		w.hasStarted = true
		return w.core.Claimed(r, worker.ClaimAnswer{Sent: now, Works: w.works(e)}, now)
	case "reported":
		r := w.reports[0]
		w.reports = w.reports[1:]
		errs := slices.Repeat([]*wire.Error{e.failure("error")}, len(r.Endings))
		return w.core.Reported(r, worker.ReportAnswer{Errs: errs, ClaimErr: e.failure("claim_error"), Works: w.works(e)}, now)
	case "lost":
		return w.core.Lost(w.handler(e.jobs[0]), now)
	case "finished":
		boom := errors.New("boom")
		err := map[string]error{"error": boom, "reject": Reject(boom), "retry": Retry(3 * time.Second)}
		var runs []worker.FinishedRun
		for _, uuid := range e.jobs {
			each := w.handler(uuid)
			w.handlers = slices.DeleteFunc(w.handlers, func(other *worker.Work) bool { return other == each })
			ending := each.Run.(*run).decide(err[e.options["with"]], each.Cause)
			runs = append(runs, worker.FinishedRun{Work: each, Ending: ending})
		}
		return w.core.Finished(runs, now)
	default:
		panic("no such event: " + e.verb)
	}
	return nil
}

func (w *virtualWorker) handler(uuid string) *worker.Work {
	return w.handlers[slices.IndexFunc(w.handlers, func(each *worker.Work) bool { return each.Job.UUID == uuid })]
}

func (w *virtualWorker) works(e transcriptEvent) (works []*worker.Work) {
	for _, uuid := range e.jobs {
		job := &JobInfo{UUID: uuid, Name: cmp.Or(e.options["name"], w.tasks[0])}
		job.Failures, job.MaxFailures = e.number("failures", 0), e.number("max_failures", 0)
		job.MaxRun, job.LostClaims = Milliseconds(1000*e.number("max_run", 0)), e.number("lost_claims", 0)
		job.MaxFailuresIsDefault, job.OvercomeFailures = e.options["overcome"] != "", e.number("overcome", 0)
		if place := e.options["outcome"]; place == "checkpoint" {
			job.Checkpoint = []byte(`{"$steps": {}, "$outcome": {"result": 7}}`)
		} else if place != "" {
			job.Steps = []StepInfo{{Name: "$refused outcome", State: place, Value: []byte(`{"result": 7}`)}}
		}
		r := &run{claim: claim{job: job, held: job.forCore(), loop: &workerLoop{worker: &Worker{}, log: expect.Quiet}}}
		r.handler = &handler{timeLimit: seconds(e.options["timeout"])}
		r.flow.claim = &r.claim
		r.work = worker.Work{Job: &r.held, Run: r, Kept: keptOutcome(job), HasTask: slices.Contains(w.tasks, job.Name)}
		w.origins[&r.work] = e
		works = append(works, &r.work)
	}
	return works
}

func (w *virtualWorker) perform(a worker.Action) {
	switch a.Kind {
	case worker.DoClaim:
		var pause time.Duration
		if a.Claim.Failures > 0 {
			pause = claimPause(a.Claim)
		}
		w.after(pause, func(time.Time) []worker.Action {
			w.claims = append(w.claims, a.Claim)
			w.noteClaim(a.Claim.Count, a.Claim.Names)
			return nil
		})
	case worker.DoReport:
		w.report(a.Report)
	case worker.DoGather:
		w.after(a.Delay, w.core.Gathered)
	case worker.DoStart:
		w.note("start %s", a.Work.Job.UUID)
		w.handlers = append(w.handlers, a.Work)
		if limit := a.Work.Run.(*run).handler.timeLimit; limit > 0 {
			w.after(limit, func(now time.Time) []worker.Action {
				return w.core.TimedOut(a.Work, a.Work.Run.(*run).verdict(ErrTimeLimit), now)
			})
		}
	case worker.DoEnd:
		w.note("interrupt %s", a.Work.Job.UUID)
	case worker.DoStopClaims:
		for range w.claims {
			w.after(0, func(now time.Time) []worker.Action { return w.tell(readEvent("claimed error=interrupted"), now) })
		}
	}
}

func (w *virtualWorker) noteClaim(count int, names []string) {
	if count > 0 && names != nil {
		w.note("claim %d names=%d", count, len(names))
	} else if count > 0 {
		w.note("claim %d", count)
	}
}

// report answers at once if the request only stores outcomes.
func (w *virtualWorker) report(r *worker.ReportRequest) {
	w.noteClaim(r.Count, r.Names)
	var errs []*wire.Error
	for _, e := range r.Endings {
		var sent struct {
			Action, UUID, Failure string
			Unstarted             bool
			Delay                 int `json:"delay_ms"`
		}
		json.Unmarshal(e.Body, &sent)
		line := sent.Action + " " + sent.UUID
		if sent.Failure != "" {
			line = "fail " + sent.UUID
		}
		if sent.Unstarted {
			line += " unstarted"
		}
		if sent.Delay > 0 {
			line += fmt.Sprint(" delay=", float64(sent.Delay)/1000)
		}
		w.note("%s", line)
		if sent.Action == "extend" || sent.Action == "record" {
			errs = append(errs, w.origins[e.Work].failure(sent.Action))
		}
	}
	if len(errs) == 0 {
		w.reports = append(w.reports, r)
	} else {
		w.after(0, func(now time.Time) []worker.Action { return w.core.Reported(r, worker.ReportAnswer{Errs: errs}, now) })
	}
}
