package replay_test

import (
	"encoding/json"
	"regexp"
	"strings"

	"jobboard.example/jobboard.git/Clients/go/internal/replay"
)

// These write the answers of a transcript.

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
		if replay.IsMark(step.Name) {
			r.core.Marked(each)
			r.noteMark(step)
		} else {
			r.note("record", step.Name, step.Kind, valuesOf(step))
		}
	}
}

var fingerprint = regexp.MustCompile(`:"(\w*)"`)

func (r *virtualRun) noteMark(step replay.Step) {
	var fingerprints []string
	for _, match := range fingerprint.FindAllSubmatch(step.Value, -1) {
		fingerprints = append(fingerprints, string(match[1]))
	}
	if r.showsMarks && fingerprints != nil {
		r.note("mark $retry#parts:#calls value=" + strings.Join(fingerprints, ","))
	} else if r.showsMarks {
		r.note("mark", step.Name)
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
