package jobboard

import (
	"cmp"
	"context"
	"reflect"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/replay"
)

// Wait is something that [First] waits for. [ForSignal], [ForDuration], [ForTime] and [ForChild] make one.
type Wait struct {
	step replay.NewStep
	job  NewJob
	into any
}

// ForSignal waits for a signal. If it wins, its value is stored in what `into` points to, unless that is nil.
func ForSignal(name string, into any) Wait {
	return Wait{step: replay.NewStep{Kind: "signal", Signal: name}, into: into}
}

// ForDuration waits for a duration, from when the race is first recorded.
func ForDuration(d time.Duration) Wait {
	return Wait{step: replay.NewStep{Kind: "sleep", Deadline: replay.After(d)}}
}

// ForTime waits until a time.
func ForTime(t time.Time) Wait {
	return Wait{step: replay.NewStep{Kind: "sleep", Deadline: replay.At(t)}}
}

// ForChild posts a child and waits for its end. If it wins, its result is stored in what `into` points to, unless that is nil.
func ForChild(job NewJob, into any) Wait {
	return Wait{step: replay.NewStep{Kind: "child"}, job: job, into: into}
}

// First returns the index of the wait that ends first, or [ErrSuspended] until one has. All later runs get the same winner.
// Signals that lose stay for later waits. Children that lose are cancelled, unless they have the option [Detach] or another
// job waits for them. The children must be on one board.
//
// If a trashed child wins, the error is a [*JobError]; if a signal of the wrong type does, [ErrSignalType]. Without a
// winner, the index is -1. The steps are "NAME[0]", "NAME[1]" and so on, and a name that is used again gets a number, as with
// [Sleep].
func First(ctx context.Context, name string, waits ...Wait) (int, error) {
	trace := traceOfChildren(ctx)
	reply, err := await(ctx, replay.RaceKind, func(s *scope, core *replay.Core, b *replay.Branch) (*replay.Wait, error) {
		members := make([]replay.NewStep, len(waits))
		for i, each := range waits {
			if members[i] = each.step; each.step.Kind == "child" {
				members[i] = childStep(&waits[i].job, s.run.job, trace)
			}
		}
		if err := checkRace(waits, s.run.job.Board); err != nil {
			return nil, final(err)
		}
		return s.beginWait(ctx, core.AskRace(b, name, members))
	})
	if err != nil {
		return -1, err
	}
	f := &scopeOf(ctx).run.flow
	into := waits[reply.Index].into
	switch {
	case reply.Cause.Failure() == replay.ChildFailed:
		return reply.Index, f.errors.ofChildren(reply)
	case into == nil:
		return reply.Index, nil
	}
	if err := f.resolve(ctx, reply.Steps); err != nil {
		return reply.Index, err
	}
	return reply.Index, f.readValue(reply.Steps[0], into)
}

func isPointerOrNil(into any) bool {
	value := reflect.ValueOf(into)
	return into == nil || (value.Kind() == reflect.Pointer && !value.IsNil())
}

func checkRace(waits []Wait, ownBoard string) error {
	if len(waits) == 0 || len(waits) > replay.MaxStepsAtOnce {
		return invalid("First needs 1 to %d waits; got %d", replay.MaxStepsAtOnce, len(waits))
	}
	var board string
	for i, each := range waits {
		if each.step.Kind == "" {
			return invalid("the wait %d of First is empty; make it with ForSignal, ForDuration, ForTime or ForChild", i)
		}
		if !isPointerOrNil(each.into) {
			return invalid("the wait %d of First needs a pointer for its value, or nil; got a %T", i, each.into)
		}
		if other := cmp.Or(each.job.board, ownBoard); each.step.Kind == "child" {
			board = cmp.Or(board, other)
			if other != board {
				return invalid("the children of First must be on one board, not on %s and %s", board, other)
			}
		}
	}
	return nil
}
