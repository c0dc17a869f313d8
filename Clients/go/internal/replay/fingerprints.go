package replay

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"jobboard.example/jobboard.git/Clients/go/internal/jsontext"
)

// A digest shows only that two children differ. A fingerprint shows where: it has the hash of the task's name, and those of
// each argument's name and value. It is "" if the details are no object.

const (
	hashSize = 8
	// maxArguments of one call are fingerprinted, so that its mark stays small.
	maxArguments = 16_000
)

func hash(data []byte) string { return Digest(data)[:hashSize] }

// Fingerprint takes a child's task and details.
func Fingerprint(task string, details []byte) string {
	var arguments map[string]json.RawMessage
	if jsontext.Decode(details, &arguments) != nil {
		return ""
	}
	hashes := []string{hash([]byte(task))}
	for _, name := range slices.Sorted(maps.Keys(arguments)) {
		hashes = append(hashes, hash([]byte(name)), hash(jsontext.AppendCanonical(nil, arguments[name])))
	}
	return strings.Join(hashes, "")
}

// call is a fingerprint that has been read. The zero value fits nothing.
type call struct {
	task   string
	values map[string]string
	// names has the keys of values, in their order.
	names []string
}

func readCall(fingerprint string) call {
	if len(fingerprint)%(2*hashSize) != hashSize {
		return call{}
	}
	c := call{task: fingerprint[:hashSize], values: map[string]string{}}
	for rest := fingerprint[hashSize:]; rest != ""; rest = rest[2*hashSize:] {
		c.names = append(c.names, rest[:hashSize])
		c.values[rest[:hashSize]] = rest[hashSize : 2*hashSize]
	}
	return c
}

// beside returns the task, and the values of the arguments that the other has too. Two calls fit if that is the same for both.
func (c call) beside(other call) string {
	parts := []string{c.task}
	for _, name := range c.names {
		if _, isShared := other.values[name]; isShared {
			parts = append(parts, c.values[name])
		}
	}
	return strings.Join(parts, "")
}

func (c call) fits(other call) bool { return c.task != "" && c.beside(other) == other.beside(c) }

// fingerprintOf reports whether the job has one for a digest. The first call reads the marks.
func (j *journal) fingerprintOf(digest string) (fingerprint string, isChecked bool) {
	if j.fingerprints == nil {
		j.fingerprints = map[string]string{}
		for step := range j.steps {
			j.noteFingerprints(step)
		}
	}
	fingerprint, isChecked = j.fingerprints[digest]
	return fingerprint, isChecked
}

func (j *journal) noteFingerprints(step *Step) {
	if j.fingerprints == nil || !strings.HasPrefix(step.Name, callsMark) {
		return
	}
	if found, err := jsontext.View[map[string]string](step.Decoded, step.Value); err == nil {
		maps.Copy(j.fingerprints, found)
	}
}

// fingerprintMarks returns a mark for each wait that has new children without a fingerprint.
func (j *journal) fingerprintMarks(waits []*Wait) (marks []NewStep) {
	isListed := map[string]bool{}
	for _, w := range waits {
		var first string
		var value jsontext.Object
		for _, child := range j.missing([]*Wait{w}) {
			if child.Kind != "child" || isListed[child.Digest] {
				continue
			}
			if _, isChecked := j.fingerprintOf(child.Digest); isChecked {
				continue
			}
			isListed[child.Digest] = true
			if first == "" {
				first = child.Digest
			}
			fingerprint := Fingerprint(child.Task, child.Details)
			if w.children*(len(fingerprint)/(2*hashSize)) > maxArguments {
				fingerprint = ""
			}
			value = value.AnyString(child.Digest, fingerprint)
		}
		if first != "" {
			marks = append(marks, mark(callsMark+first, value.End()))
		}
	}
	return marks
}
