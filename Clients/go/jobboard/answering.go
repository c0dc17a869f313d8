package jobboard

import (
	"cmp"
	"context"

	"jobboard.example/jobboard.git/Clients/go/internal/replay"
	"jobboard.example/jobboard.git/Clients/go/internal/wire"
)

// Request is a signal that a handler can answer.
type Request[T any] struct {
	Value T // What its sender has given.
	// Number counts the requests with this name from 1, since the job's start or last [ContinueWith]. Use it to name steps.
	Number int

	// id is empty for a plain signal.
	id, wait string
	// answeredIn is set once it is answered. The workflow's lock guards it.
	answeredIn *scope
}

// NextRequest is [WaitFor] for a signal whose sender may wait for an answer; see [Client.Ask]. It takes plain signals too, whose
// answers go nowhere. With [ErrSignalType], it still returns the request, so that the handler can refuse it.
func NextRequest[T any](ctx context.Context, name string, options ...WaitOption) (*Request[T], error) {
	step, err := awaitSignal(ctx, name, options)
	if err != nil {
		return nil, err
	}
	request := &Request[T]{id: step.Request, wait: step.Name}
	f := &scopeOf(ctx).run.flow
	f.locked(func() {
		if f.requests == nil {
			f.requests = map[string]int{}
		}
		f.requests[name]++
		request.Number = f.requests[name]
	})
	return request, f.readValue(step, &request.Value)
}

// Answer sends the asker up to 64 KiB of JSON, after the output so far. The answer is a step, so a replay sends nothing, and
// the first answer stays. Answering or refusing twice in one run is an error, but a value that can't be sent doesn't count.
func (r *Request[T]) Answer(ctx context.Context, value any) error { return r.reply(ctx, value, false) }

// Refuse is Answer for a request that the handler won't fulfil. The asker gets a [*RefusedError] with the reason.
func (r *Request[T]) Refuse(ctx context.Context, reason string) error {
	return r.reply(ctx, reason, true)
}

func (r *Request[T]) reply(ctx context.Context, value any, refuses bool) error {
	s, problem := handlerScope(ctx, "an answer")
	data, err := encodeWithin(wire.MaxMessageBytes, value, "the answer")
	if err = cmp.Or(problem, final(err)); err != nil {
		return err
	}
	f := &s.run.flow
	var earlier *scope
	f.locked(func() { earlier, r.answeredIn = r.answeredIn, s })
	// The next attempt of a step comes to its answer again.
	if earlier != nil && (earlier.step != s.step || earlier.running == s.running) {
		return final(invalid("the request of the wait %q is answered twice; answer or refuse it once", r.wait))
	}
	if earlier != nil || r.id == "" {
		return nil
	}
	answer := stepOutcome{kind: "value", value: data, answers: r.id, refuses: refuses}
	name := replay.AnswerName(r.wait)
	_, err = s.runStep(ctx, name, func(context.Context) (stepOutcome, error) { return answer, f.beforeAttempt(ctx, name) })
	if err != nil {
		f.locked(func() { r.answeredIn = nil })
	}
	return err
}
