package jobboard

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"jobboard.example/jobboard.git/Clients/go/internal/output"
	"jobboard.example/jobboard.git/Clients/go/internal/replay"
	"jobboard.example/jobboard.git/Clients/go/internal/wire"
)

// Emit adds up to 64 KiB of JSON to a topic of the handler's job, for [Client.Follow]. A topic must not begin with "$".
//
// It never waits. Values share requests, and are always sent before the step, suspension or end that follows them. If more than
// 4 MiB are unsent, the oldest are dropped. Values that can't be delivered are no error.
//
// If an attempt of a step or a job fails, followers learn that its values are void. A replay emits nothing again: outside steps,
// it skips as many values as the earlier runs have emitted, for each topic and each index in [Parallel]. So keep the order of
// such branches the same in all runs. A job with steps is held if, outside steps, two goroutines of your own share a topic,
// or it both emits and calls [SaveCheckpoint].
//
// After a wait has returned [ErrSuspended], it emits nothing, and returns that too.
func Emit(ctx context.Context, topic string, value any) error {
	s, problem := handlerScope(ctx, "Emit")
	data, err := encodeWithin(wire.MaxMessageBytes, value, "an emitted value")
	if err = cmp.Or(problem, checkTopic(topic), err); err != nil {
		return err
	}
	if data == nil {
		data = []byte("null")
	}
	emitted := output.Value{Topic: topic, Step: s.step, JSON: data}
	f := &s.run.flow
	f.mu.Lock()
	defer f.mu.Unlock()
	if s.isSuspending() {
		return ErrSuspended
	}
	if s.step == "" {
		if emitted.Series = topic; s.path != "" {
			emitted.Series += "\n" + s.path
		}
		f.makeCore()
		if err = s.requireCountable(topic); err != nil {
			return err
		}
		isNew, hasRoom := f.core.CountOutput(emitted.Series)
		if !hasRoom {
			const text = "can't emit on the topic %q: the job uses too many topics and branches outside steps; emit inside a step"
			return newError(ErrTooLarge, text, topic)
		}
		if !isNew {
			return nil
		}
	}
	s.emit(emitted)
	return nil
}

const withCheckpoint = "both emit and save a checkpoint outside steps; emit in a step"

// requireCountable comes before a value outside steps. Goroutines run in another order each time.
func (s *scope) requireCountable(topic string) error {
	f, id := &s.run.flow, goroutineID()
	if s.emitters == nil {
		s.emitters = map[string]string{}
	}
	if s.emitters[topic] = cmp.Or(s.emitters[topic], id); s.emitters[topic] != id {
		return f.uncountable(fmt.Sprintf("emit to %q from two goroutines outside steps; use Parallel, or a topic each", topic))
	}
	if f.hasSavedCheckpoint {
		return f.uncountable(withCheckpoint)
	}
	return nil
}

// uncountable comes before something that would keep a replay from recognising the output. The caller holds the lock.
func (f *workflow) uncountable(deed string) error {
	reason := "a job with steps can't " + deed
	if f.isWorkflow() {
		return f.hold(reason)
	}
	f.barToSteps = reason
	return nil
}

func checkTopic(topic string) error {
	if err := replay.CheckName(topic); err != nil {
		return invalid("the topic is invalid: %v", err)
	}
	if strings.HasPrefix(topic, "$") {
		return invalid("topics that begin with \"$\" are reserved; got %q", topic)
	}
	return nil
}

// voidInner follows a step that has ended without a record. Inside another, this claim may repeat it. It takes the lock.
func (s *scope) voidInner(name string) {
	if sender := s.run.output.Load(); sender != nil && s.step != "" {
		s.run.flow.locked(func() { sender.add(output.Value{Topic: "$void", Step: name, JSON: []byte("null")}) })
	}
}

// emit is called with the workflow's lock, so that no value of an attempt comes after the attempt's record.
func (s *scope) emit(value output.Value) {
	if sender := s.openOutput(); sender != nil {
		sender.add(value)
	}
}

// openOutput is called with the lock. It returns nil if nothing may be sent.
func (s *scope) openOutput() *sender {
	r := s.run
	f := &r.flow
	if r.loop.isCheck || !f.isRunning || s.running.isOver() {
		return nil
	}
	if r.output.Load() == nil {
		f.makeCore()
		r.output.Store(newSender(&r.claim, f.core.FinalOutput()))
	}
	return r.output.Load()
}

// finalizeOutput precedes a checkpoint outside steps. A later run may or may not pass the code before that, so a job with steps
// couldn't tell which values are new.
func (s *scope) finalizeOutput(ctx context.Context) (err error) {
	var sender *sender
	f := &s.run.flow
	f.locked(func() {
		if f.hasSavedCheckpoint = true; f.core == nil || !f.core.HasCountedOutput() {
			return
		}
		if err = f.uncountable(withCheckpoint); err == nil {
			sender = s.openOutput()
			f.core.RestartOutputCounts()
		}
	})
	if err == nil && !sender.finalize(ctx) {
		return wire.Interruption(ctx).Public()
	}
	return err
}
