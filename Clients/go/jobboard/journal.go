package jobboard

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"jobboard.example/jobboard.git/Clients/go/internal/jsontext"
)

const (
	// A job's room for steps and signals, and what each takes besides its names and value.
	maxSteps     = 10_000
	maxStepBytes = 3 << 20
	stepOverhead = 96
	// maxStepsAtOnce limits the steps of one request, and the names that a job can wait for.
	maxStepsAtOnce = 1000
)

var kindNames = map[string]string{"value": "a result", "sleep": "a sleep", "signal": "a wait for a signal", "child": "a call"}

func checkName(name string) error {
	if name == "" || len(name) > 255 || !utf8.ValidString(name) || strings.ContainsFunc(name, unicode.IsControl) {
		return invalid("a name must have 1 to 255 bytes of UTF-8 without control characters; got %.80q", name)
	}
	return nil
}

// newStep is a step on its way to the cluster.
type newStep struct {
	name string
	body []byte
	// board is set for a child.
	board string
}

func stepBody(name, kind string) jsontext.Object {
	return jsontext.Object(nil).String("name", name).String("kind", kind)
}

// stepBatches splits steps into requests, of which there is at least one. The children come first, board by board.
func stepBatches(steps []newStep) [][]newStep {
	steps = slices.Clone(steps)
	slices.SortStableFunc(steps, func(a, b newStep) int { return strings.Compare(b.board, a.board) })
	batches := [][]newStep{nil}
	size := 0
	for _, step := range steps {
		if last := batches[len(batches)-1]; len(last) > 0 {
			isOtherBoard := step.board != "" && step.board != last[0].board
			if isOtherBoard || len(last) == maxStepsAtOnce || size+len(step.body) > maxValueBytes {
				batches = append(batches, nil)
				size = 0
			}
		}
		batches[len(batches)-1] = append(batches[len(batches)-1], step)
		size += len(step.body)
	}
	return batches
}

// withSteps adds a batch to a record.
func withSteps(body jsontext.Object, job *JobInfo, steps []newStep) jsontext.Object {
	items := make([][]byte, len(steps))
	for i, step := range steps {
		items[i] = step.body
	}
	if len(steps) > 0 && steps[0].board != job.Board {
		body = body.String("child_board", steps[0].board)
	}
	return body.Array("steps", items)
}

// journal is a run's view of its job's steps. It does no I/O, and the run's lock guards it.
type journal struct {
	// steps has those that a run must not repeat.
	steps map[string]StepInfo
	inbox []SignalInfo
	// used has the names that this run has taken, and repeats counts the sleeps and waits of each name.
	used    map[string]bool
	repeats map[string]int
	// What the steps and signals take, with those that have only begun.
	count, bytes int
}

func newJournal(job *JobInfo) *journal {
	j := &journal{steps: map[string]StepInfo{}, used: map[string]bool{}, repeats: map[string]int{}}
	j.inbox = slices.Clone(job.Signals)
	for _, signal := range job.Signals {
		j.count++
		j.bytes += stepOverhead + len(signal.Name) + len(signal.Value)
	}
	for _, step := range job.Steps {
		// A reopened one must be recorded again.
		if step.State == "reopened" {
			continue
		}
		j.steps[step.Name] = step
		j.count++
		j.bytes += stepOverhead + len(step.Name) + len(step.Signal) + len(step.Value)
		if step.Child != nil {
			j.bytes += len(step.Child.Board)
		}
	}
	// Other libraries keep steps in the checkpoint before format 4, and when a kept error has used the name.
	kept := envelope(job.Checkpoint)
	for _, section := range [...][2]string{{unstoredKey, "unstored"}, {errorsKey, "failed"}, {stepsKey, "done"}} {
		for name, value := range membersOf(kept[section[0]]) {
			if step, ok := j.steps[name]; !ok || (step.Kind == "value" && step.State != "done") {
				j.steps[name] = StepInfo{Name: name, Kind: "value", State: section[1], Value: value}
			}
		}
	}
	return j
}

// take uses up a name, and reports whether its step is recorded. If not, it keeps room for the step without its value,
// so that it can at least be marked as unstored. subject is the signal or board that it names.
func (j *journal) take(name, kind, subject string) (isRecorded bool, err error) {
	if err := checkName(name); err != nil {
		return false, err
	}
	if j.used[name] {
		return false, invalid("the step %q is used twice in one run; give each its own name", name)
	}
	step, isRecorded := j.steps[name]
	if isRecorded && step.Kind != kind {
		recorded := cmp.Or(kindNames[step.Kind], step.Kind)
		return false, invalid("the step %q was recorded as %s, but is now %s; rename it", name, recorded, kindNames[kind])
	}
	if size := stepOverhead + len(name) + len(subject); !isRecorded {
		if j.count >= maxSteps || j.bytes+size > maxStepBytes {
			const text = "the step %q was not started: a job has room for %d steps and signals, and 3 MiB; go on in a child"
			return false, newError(ErrTooLarge, text, name, maxSteps)
		}
		j.count++
		j.bytes += size
	}
	j.used[name] = true
	return isRecorded, nil
}

// release lets a step that has failed be tried again.
func (j *journal) release(name string) {
	if _, isRecorded := j.steps[name]; !isRecorded {
		delete(j.used, name)
		j.count--
		j.bytes -= stepOverhead + len(name)
	}
}

// numbered returns the step's name for the next sleep or wait with this name.
func (j *journal) numbered(name string) string {
	j.repeats[name]++
	if j.repeats[name] > 1 {
		return fmt.Sprintf("%s#%d", name, j.repeats[name])
	}
	return name
}

// note takes a step that the cluster has recorded.
func (j *journal) note(name, kind, state string, value json.RawMessage) StepInfo {
	j.steps[name] = StepInfo{Name: name, Kind: kind, State: state, Value: value}
	j.bytes += len(value)
	return j.steps[name]
}

func (j *journal) pending(names []string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool {
		step, ok := j.steps[name]
		return ok && step.State != "pending"
	})
}

func (j *journal) missing(waits []*wait) (steps []newStep) {
	for _, w := range waits {
		for _, step := range w.unrecorded {
			if _, ok := j.steps[step.name]; !ok {
				steps = append(steps, step)
			}
		}
	}
	return steps
}

// suspension returns the ending of a job that has these waits.
func (j *journal) suspension(job *JobInfo, waits []*wait) *ending {
	if len(waits) == 1 {
		names := j.pending(waits[0].names)
		return suspend(job, j.missing(waits), names[max(len(names)-maxStepsAtOnce, 0):], true)
	}
	// Each can go on alone, but not before its last step is settled. If they are too many, some children are left out.
	var names, children []string
	for _, w := range waits {
		if pending := j.pending(w.names); w.kind == "child" {
			children = append(children, pending[len(pending)-1])
		} else {
			names = append(names, pending[0])
		}
	}
	names = append(names, children...)
	return suspend(job, j.missing(waits), names[:min(len(names), maxStepsAtOnce)], false)
}
