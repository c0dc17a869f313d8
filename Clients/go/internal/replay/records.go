package replay

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/jsontext"
	"jobboard.example/jobboard.git/Clients/go/internal/wire"
)

// MaxStepsAtOnce limits the steps of one request, and the names that a job can wait for.
const MaxStepsAtOnce = 1000

// NewStep is a step that a handler asks for, or one on its way to the cluster.
type NewStep struct {
	Name, Kind, Signal string
	Deadline           Deadline
	// These are set for a child. AddJob adds the child's job to the step's body.
	Board, Digest, Task string
	Details             []byte
	AddJob              func(jsontext.Object) (jsontext.Object, error)
	// Race names the race that the step is in, and Body is the step's JSON. The core sets both.
	Race string
	Body []byte
	// Handled has the errors that the handler had got when it asked for the step.
	Handled []string
	// value is set for a mark.
	value []byte
}

func stepBody(name, kind string) jsontext.Object {
	return jsontext.Object(nil).String("name", name).String("kind", kind)
}

// Result is the record of a function's end. Its kind is "value", "error", or "unstored".
func Result(name, kind string, value []byte) NewStep {
	return NewStep{Name: name, Kind: kind, Body: stepBody(name, kind).Raw("value", value).End()}
}

// reopenBody returns a copy of the body that takes further members.
func (s NewStep) reopenBody() jsontext.Object { return slices.Clip(s.Body[:len(s.Body)-1]) }

// Answering makes a [Result] the answer to a request, or its refusal.
func (s NewStep) Answering(request string, refuses bool) NewStep {
	s.Body = s.reopenBody().String("answers", request).Flag("refuses", refuses).End()
	return s
}

// recorded returns a wait's step as the cluster has just recorded it.
func (s NewStep) recorded(state string, value json.RawMessage, now time.Time) Step {
	return Step{Name: s.Name, Kind: s.Kind, State: state, Value: value, Signal: s.Signal, Until: s.Deadline.from(now)}
}

// Batches splits steps into requests, of which there is at least one. Each race has its own. Of the other steps, the
// children come first, board by board. Fingerprints share the first request with children that may have them.
func Batches(marks, steps []NewStep) [][]NewStep {
	steps = slices.Clone(steps)
	slices.SortStableFunc(steps, func(a, b NewStep) int {
		if cmp.Or(a.Race, b.Race) != "" {
			return strings.Compare(b.Race, a.Race)
		}
		return strings.Compare(b.Board, a.Board)
	})
	fingerprints, marks := split(marks, NewStep.hasFingerprints)
	races, others := split(steps, func(step NewStep) bool { return step.Race != "" })
	batches := [][]NewStep{nil}
	size := 0
	for _, step := range slices.Concat(marks, races, fingerprints, others) {
		if last := batches[len(batches)-1]; len(last) > 0 {
			board := last[len(last)-1].Board
			isOtherBoard := step.Board != "" && board != "" && step.Board != board
			isFull := len(last) == MaxStepsAtOnce || size+len(step.Body) > wire.MaxValueBytes
			if step.Race != last[0].Race || (step.Race == "" && (isOtherBoard || isFull)) {
				batches = append(batches, nil)
				size = 0
			}
		}
		batches[len(batches)-1] = append(batches[len(batches)-1], step)
		size += len(step.Body)
	}
	for i, batch := range batches {
		// Fingerprints follow their children, so that a restore from one of those drops them too.
		fingerprints, others := split(batch, NewStep.hasFingerprints)
		batches[i] = append(others, fingerprints...)
	}
	return batches
}

func split(steps []NewStep, is func(NewStep) bool) (chosen, others []NewStep) {
	for _, step := range steps {
		if is(step) {
			chosen = append(chosen, step)
		} else {
			others = append(others, step)
		}
	}
	return chosen, others
}

// Deadline is when a sleep or a wait ends: after a delay, at a time, or never.
type Deadline struct {
	delay int64 // In milliseconds.
	at    time.Time
	isSet bool
}

// After counts from when the step is recorded.
func After(d time.Duration) Deadline {
	return Deadline{delay: wire.Milliseconds(max(d, 0)), isSet: true}
}

// At is a fixed time.
func At(t time.Time) Deadline {
	// The cluster takes no time before 1970.
	return Deadline{at: time.UnixMilli(max(t.UnixMilli(), 0)), isSet: true}
}

func (d Deadline) addTo(body jsontext.Object, delayKey string) jsontext.Object {
	switch {
	case !d.isSet:
		return body
	case d.at.IsZero():
		return body.Int(delayKey, d.delay)
	}
	return body.String("until", wire.Timestamp(d.at))
}

// from returns the zero time if there is no deadline.
func (d Deadline) from(start time.Time) time.Time {
	if d.isSet && d.at.IsZero() {
		return start.Add(time.Duration(d.delay) * time.Millisecond)
	}
	return d.at
}

func (d Deadline) fits(step Step) bool { return d.from(step.StartedOn).Equal(step.Until) }

func (d Deadline) terms() string { return string(d.addTo(nil, "delay_ms")) }
