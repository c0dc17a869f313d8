package jobboard

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"sync"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/jsontext"
	"jobboard.example/jobboard.git/Clients/go/internal/replay"
	"jobboard.example/jobboard.git/Clients/go/internal/wire"
	"jobboard.example/jobboard.git/Clients/go/internal/worker"
)

// savedCheckpoint is a run's copy of its job's checkpoint.
type savedCheckpoint struct {
	// mu also orders the writes, each of which replaces all of the checkpoint.
	mu     sync.Mutex
	data   json.RawMessage
	misfit misfit
}

// members are those of a JSON object.
type members map[string]json.RawMessage

func membersOf(data []byte) (m members) {
	if json.Unmarshal(data, &m) != nil {
		return nil
	}
	return m
}

// envelope returns nil if the checkpoint is none.
func envelope(checkpoint []byte) members {
	if !bytes.Contains(checkpoint, []byte(wire.StepsKey)) {
		return nil
	}
	if m := membersOf(checkpoint); membersOf(m[wire.StepsKey]) != nil {
		return m
	}
	return nil
}

// envelopeToSave returns any checkpoint as an envelope.
// It leaves out the recorded steps, which the cluster shows in it for workers of 0.3.0.
func envelopeToSave(checkpoint []byte, recorded []StepInfo) members {
	m := envelope(checkpoint)
	if m == nil {
		m = members{wire.StepsKey: []byte("{}")}
		if !jsontext.IsNull(checkpoint) {
			m[wire.ValueKey] = checkpoint
		}
	}
	steps := membersOf(m[wire.StepsKey])
	for _, step := range recorded {
		if step.State == "done" {
			delete(steps, step.Name)
		}
	}
	m[wire.StepsKey] = jsontext.Must(steps)
	return m
}

// checkpoint returns the JSON of an envelope, or the handler's value alone if that is all it has.
func (m members) checkpoint() []byte {
	value, hasValue := m[wire.ValueKey]
	hasOthers := len(m) > 2 || (len(m) == 2 && !hasValue)
	if hasOthers || len(membersOf(m[wire.StepsKey])) > 0 || membersOf(value)[wire.StepsKey] != nil {
		return jsontext.Must(m)
	}
	return value
}

// withValue returns the checkpoint with another value of the handler's.
func withValue(checkpoint, value []byte, recorded []StepInfo) []byte {
	m := envelopeToSave(checkpoint, recorded)
	m[wire.ValueKey] = value
	return m.checkpoint()
}

// keptSteps returns the steps that other libraries have stored in the checkpoint.
func keptSteps(checkpoint []byte) (steps []replay.Step) {
	m := envelope(checkpoint)
	if m == nil {
		return nil
	}
	for _, section := range [...][2]string{{wire.UnstoredKey, "unstored"}, {wire.ErrorsKey, "failed"}, {wire.StepsKey, "done"}} {
		for name, value := range membersOf(m[section[0]]) {
			steps = append(steps, replay.Step{Name: name, Kind: "value", State: section[1], Value: value})
		}
	}
	return steps
}

// keptOutcome returns the ending that an earlier attempt has stored because it was refused for now, or nil.
func keptOutcome(job *JobInfo) *worker.Ending {
	data := envelope(job.Checkpoint)[wire.OutcomeKey]
	isInStep := jsontext.IsNull(data)
	var stepAge time.Duration
	for _, step := range job.Steps {
		if jsontext.IsNull(data) && step.Name == replay.OutcomeStep && step.State == "done" {
			data = step.Value
			// Both times are the cluster's, and the claim was the job's last change.
			stepAge = job.LastModified.Sub(step.StartedOn)
		}
	}
	if jsontext.IsNull(data) {
		return nil
	}
	var kept struct {
		Result json.RawMessage
		Post   []NewJob
	}
	if err := json.Unmarshal(data, &kept); err != nil {
		return worker.Trash(pointer(job.forCore()), "the outcome in the job's checkpoint is invalid: "+err.Error())
	}
	e := worker.Consume(pointer(job.forCore()), kept.Result, followUpsOf(kept.Post))
	e.IsStored = true
	e.IsInStep = isInStep
	e.StepAge = stepAge
	return e
}

// SaveCheckpoint stores up to 64 KiB of JSON with the handler's job until it is complete, for [LoadCheckpoint].
// The value must not be null. What the handler has emitted outside steps becomes final; see [Emit] for jobs with steps.
// After a wait has returned [ErrSuspended], it stores nothing, and returns that too.
func SaveCheckpoint(ctx context.Context, value any) error {
	s, problem := handlerScope(ctx, "SaveCheckpoint")
	data, err := encodeValue(value, "the checkpoint")
	if err = cmp.Or(problem, err); err != nil {
		return err
	}
	if data == nil {
		return invalid("a checkpoint can't be null; to start over, save an empty value")
	}
	r := s.run
	var isSuspending bool
	r.flow.locked(func() { isSuspending = s.isSuspending() })
	if isSuspending {
		return ErrSuspended
	}
	// The next run goes on from here. But if this is inside a step, it repeats the code before that step.
	if s.step == "" {
		if err = s.finalizeOutput(ctx); err != nil {
			return err
		}
	}
	r.checkpoint.mu.Lock()
	defer r.checkpoint.mu.Unlock()
	checkpoint := withValue(r.checkpoint.data, data, r.job.Steps)
	if err = r.perform(ctx, r.about("extend").Raw("checkpoint", checkpoint)); err == nil {
		r.checkpoint.data = checkpoint
	}
	return err
}

// LoadCheckpoint returns what this or an earlier run of the handler's job has saved last, and whether there is any.
func LoadCheckpoint[T any](ctx context.Context) (value T, found bool, err error) {
	s, err := handlerScope(ctx, "LoadCheckpoint")
	if err != nil {
		return value, false, err
	}
	s.run.checkpoint.mu.Lock()
	data := s.run.checkpoint.data
	s.run.checkpoint.mu.Unlock()
	if m := envelope(data); m != nil {
		data = m[wire.ValueKey]
	}
	if jsontext.IsNull(data) {
		return value, false, nil
	}
	value, err = decodeValue[T](data, "the checkpoint")
	return value, err == nil, err
}
