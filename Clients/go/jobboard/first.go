package jobboard

import (
	"cmp"
	"context"
	"fmt"
	"reflect"
	"slices"
	"time"
)

// raceKind is the kind of a wait whose steps race.
const raceKind = "first"

// Wait is something that [First] waits for. [ForSignal], [ForDuration], [ForTime] and [ForChild] make one.
type Wait struct {
	step newStep
	job  NewJob
	into any
	// digest is set for a child.
	digest string
}

// ForSignal waits for a signal. If it wins, its value is stored in what `into` points to, unless that is nil.
func ForSignal(name string, into any) Wait {
	return Wait{step: newStep{kind: "signal", signal: name}, into: into}
}

// ForDuration waits for a duration, from when the race is first recorded.
func ForDuration(d time.Duration) Wait {
	return Wait{step: newStep{kind: "sleep", deadline: deadlineAfter(d)}}
}

// ForTime waits until a time.
func ForTime(t time.Time) Wait { return Wait{step: newStep{kind: "sleep", deadline: deadlineAt(t)}} }

// ForChild posts a child and waits for its end. If it wins, its result is stored in what `into` points to, unless that is nil.
func ForChild(job NewJob, into any) Wait {
	return Wait{step: newStep{kind: "child"}, job: job, into: into, digest: job.digest()}
}

// First returns the index of the wait that ends first, or [ErrSuspended] until one has. All later runs get the same winner.
// Signals that lose stay for later waits. Children that lose are cancelled, unless they have the option [Detach] or another
// job waits for them. The children must be on one board.
//
// If a trashed child wins, the error is a [*JobError]; if a signal of the wrong type does, [ErrSignalType]. Without a
// winner, the index is -1. The steps are "NAME[0]", "NAME[1]" and so on, and a name that is used again gets a number, as with
// [Sleep]. It needs a cluster of format 5, and otherwise fails with [ErrUnsupported].
func First(ctx context.Context, name string, waits ...Wait) (int, error) {
	trace := traceOfChildren(ctx)
	w, err := beginWait(ctx, raceKind, func(w *wait) error { return w.addRace(name, waits, trace) })
	if err != nil {
		return -1, err
	}
	steps, err := w.steps()
	if err != nil {
		return -1, err
	}
	r := w.scope.run
	place := slices.IndexFunc(steps, StepInfo.isSettled)
	winner := steps[place : place+1]
	index, err := r.indexOfWinner(winner[0], place, waits)
	if err == nil && winner[0].State == "failed" {
		err = r.childrenFailed(winner)
	}
	if err != nil || waits[index].into == nil {
		return index, err
	}
	if err := r.resolve(ctx, winner); err != nil {
		return index, err
	}
	return index, readValue(winner[0], waits[index].into)
}

func checkRace(waits []Wait, ownBoard string) error {
	if len(waits) == 0 || len(waits) > maxStepsAtOnce {
		return invalid("First needs 1 to %d waits; got %d", maxStepsAtOnce, len(waits))
	}
	var board string
	for i, each := range waits {
		if each.step.kind == "" {
			return invalid("the wait %d of First is empty; make it with ForSignal, ForDuration, ForTime or ForChild", i)
		}
		if into := reflect.ValueOf(each.into); each.into != nil && (into.Kind() != reflect.Pointer || into.IsNil()) {
			return invalid("the wait %d of First needs a pointer for its value, or nil; got a %T", i, each.into)
		}
		if other := cmp.Or(each.job.board, ownBoard); each.step.kind == "child" {
			board = cmp.Or(board, other)
			if other != board {
				return invalid("the children of First must be on one board, not on %s and %s", board, other)
			}
		}
	}
	return nil
}

func (w *wait) addRace(name string, waits []Wait, trace string) error {
	job := w.scope.run.job
	j := w.scope.run.journal
	if !job.hasFormat5() {
		return needsFormat5("First")
	}
	if err := checkRace(waits, job.Board); err != nil {
		return Reject(err)
	}
	wanted := &waitRequest{name: name, kind: raceKind, fits: func(race StepInfo) bool {
		return slices.EqualFunc(waits, j.members(race.Name), Wait.fits)
	}}
	for _, each := range waits {
		wanted.terms += each.step.signal + each.step.deadline.terms() + each.digest + "\n"
	}
	name, err := w.choose(wanted)
	if err != nil {
		return err
	}
	// A recorded race can't get other members, even if the code has.
	recorded := j.members(name)
	if len(recorded) > 0 && recorded[0].Race == 0 {
		return Reject(invalid("the step %q was recorded as a call, but is now a race; rename it", name))
	}
	if len(recorded) > 0 && recorded[0].State != "reopened" {
		for _, step := range recorded {
			if err := w.add(newStep{name: step.Name, kind: step.Kind}, "", nil, ""); err != nil {
				return err
			}
		}
		return nil
	}
	for i, each := range waits {
		step := each.step
		step.name = memberName(name, i)
		step.race = name
		if step.kind == "child" {
			step.board = cmp.Or(each.job.board, job.Board)
		}
		if err := w.add(step, cmp.Or(each.digest, wanted.digest), &each.job, trace); err != nil {
			return err
		}
	}
	return nil
}

func (w Wait) isKindOf(step StepInfo) bool {
	return w.step.kind == step.Kind && w.step.signal == step.Signal
}

func (w Wait) fits(step StepInfo) bool {
	return w.isKindOf(step) && w.step.deadline.fits(step) && (w.digest == "" || w.digest == step.Digest)
}

// indexOfWinner finds the wait that a step was recorded for, even if the waits have changed places since.
func (r *run) indexOfWinner(winner StepInfo, place int, waits []Wait) (int, error) {
	isInPlace := place < len(waits) && waits[place].isKindOf(winner)
	// A duration may be computed, and so be another's by chance.
	if isInPlace && (winner.Kind != "child" || waits[place].fits(winner)) {
		return place, nil
	}
	if index := slices.IndexFunc(waits, func(w Wait) bool { return w.fits(winner) }); index >= 0 {
		return index, nil
	}
	if isInPlace {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.warnOfOtherChild(winner.Name)
		return place, nil
	}
	return -1, Reject(invalid("the step %q has won its race, but First has no such wait any more; rename the race", winner.Name))
}

func memberName(name string, index int) string { return fmt.Sprintf("%s[%d]", name, index) }

func needsFormat5(function string) error {
	return newError(ErrUnsupported, "%s needs format 5; upgrade all nodes and run 'jobboard upgrade finalize'", function)
}
