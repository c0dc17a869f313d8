package replay_test

import (
	"cmp"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/jsontext"
	"jobboard.example/jobboard.git/Clients/go/internal/replay"
)

// The README in this folder describes the transcripts.
const transcripts = "../../../../Tests/Conformance/transcripts/replay"

// event is a line of a transcript, with the answers below it in sorted order.
type event struct {
	text, verb string
	words      []string
	options    map[string]string
	want       []string
}

func readEvent(line string) event {
	words := strings.Fields(line)
	e := event{text: line, verb: words[0], options: map[string]string{}}
	for _, word := range words[1:] {
		if key, value, isOption := strings.Cut(word, "="); isOption {
			e.options[key] = value
		} else {
			e.words = append(e.words, word)
		}
	}
	return e
}

func (e event) value() []byte {
	if e.options["value"] == "" {
		return nil
	}
	return []byte(e.options["value"])
}

// readCases returns the events of each case in a folder, by its title.
func readCases(t *testing.T, folder string) map[string][]event {
	files, _ := filepath.Glob(filepath.Join(folder, "*.txt"))
	if len(files) == 0 {
		t.Fatal("there are no transcripts in ", folder)
	}
	cases := map[string][]event{}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		var title string
		for _, line := range strings.Split(string(text), "\n") {
			switch word, rest, _ := strings.Cut(line, " "); {
			case line == "" || word == "#":
			case word == "case":
				title = rest
				if cases[title] != nil {
					t.Fatalf("two cases have the title %q", title)
				}
			case word == "":
				last := &cases[title][len(cases[title])-1]
				last.want = append(last.want, strings.TrimSpace(line))
				slices.Sort(last.want)
			default:
				cases[title] = append(cases[title], readEvent(line))
			}
		}
	}
	return cases
}

func casesForGo(t *testing.T) map[string][]event {
	cases := readCases(t, transcripts)
	for title, own := range readCases(t, transcripts+"/go") {
		if reflect.DeepEqual(own, cases[title]) {
			t.Errorf("Go's case %q is the same as the shared one; delete it", title)
		}
		cases[title] = own
	}
	return cases
}

func duration(number, unit string) time.Duration {
	d, _ := time.ParseDuration(number + unit)
	return d
}

// childOf reads a job: a word, or a task and an object.
func childOf(job string) replay.NewStep {
	child := replay.NewStep{Kind: "child", Board: "board", Task: "child", Details: []byte(strconv.Quote(job))}
	if i := strings.IndexByte(job, '{'); i >= 0 {
		child.Task = job[:i]
		child.Details = []byte(job[i:])
	}
	child.Digest = replay.Digest(jsontext.AppendCanonical([]byte(child.Task+"\n"), child.Details))
	child.AddJob = func(body jsontext.Object) (jsontext.Object, error) { return body, nil }
	return child
}

// fingerprintOf returns the mark for a job.
func fingerprintOf(job string) replay.Step {
	child := childOf(job)
	value := jsontext.Must(map[string]string{child.Digest: replay.Fingerprint(child.Task, child.Details)})
	return replay.Step{Name: "$retry#parts:#calls:" + child.Digest, Kind: "value", State: "done", Value: value}
}

// stepOf reads the line "has" of the job's nth step.
func stepOf(e event, n int) replay.Step {
	step := replay.Step{Name: e.words[0], Kind: e.words[1], State: e.words[2], Value: e.value()}
	base, _, _ := strings.Cut(step.Name, "#")
	step.StartedOn = time.Unix(0, 0).Add(duration(cmp.Or(e.options["began"], strconv.Itoa(n)), "s"))
	step.AttemptOf, step.IsHandled = e.options["of"], e.options["handled"] != ""
	step.IsTimed = strings.HasPrefix(step.Name, replay.VersionPrefix) && e.options["old"] == ""
	step.Race, _ = strconv.Atoi(e.options["race"])
	if e.options["ended"] != "" {
		step.EndedOn = time.Unix(0, 0).Add(duration(e.options["ended"], "s"))
	} else if step.State != "pending" && step.State != "reopened" {
		step.EndedOn = step.StartedOn.Add(time.Second / 2)
	}
	if step.Kind == "signal" {
		step.Signal = cmp.Or(e.options["signal"], base)
	}
	if e.options["ms"] != "" {
		step.Until = step.StartedOn.Add(duration(e.options["ms"], "ms"))
	}
	switch {
	case e.options["job"] != "":
		step.Digest = childOf(e.options["job"]).Digest
	case e.options["after"] != "":
		step.Digest = replay.Digest([]byte(e.options["after"]))
	case e.options["anchor"] != "":
		step.Digest = replay.Digest([]byte(e.options["anchor"] + "\n" + base + "\n1"))
	}
	return step
}

// claimOf reads the first lines of a case, and returns the others.
func claimOf(events []event) (claim replay.Claim, rest []event) {
	var marks []replay.Step
	for _, e := range events {
		switch e.verb {
		case "unrecorded":
			claim.HasUnrecordedErrors = true
		case "has":
			claim.Steps = append(claim.Steps, stepOf(e, len(claim.Steps)+1))
			claim.HasUnrecordedErrors = claim.HasUnrecordedErrors || e.words[0] == replay.UnrecordedStep
			if e.options["checked"] != "" {
				marks = append(marks, fingerprintOf(e.options["job"]))
			}
		case "inbox":
			claim.Signals = append(claim.Signals, replay.Signal{Name: e.words[0], Value: e.value()})
		default:
			rest = append(rest, e)
		}
	}
	claim.Steps = append(marks, claim.Steps...)
	var settled []*replay.Step
	for i, step := range claim.Steps {
		if !step.EndedOn.IsZero() && step.State != "withdrawn" {
			settled = append(settled, &claim.Steps[i])
		}
	}
	slices.SortStableFunc(settled, func(a, b *replay.Step) int { return a.EndedOn.Compare(b.EndedOn) })
	for i, step := range settled {
		step.Order = i + 1
	}
	return claim, rest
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
			step = childOf(argument)
		}
		members = append(members, step)
	}
	return members
}
