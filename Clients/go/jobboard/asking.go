package jobboard

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/jsontext"
	"jobboard.example/jobboard.git/Clients/go/internal/testmode"
	"jobboard.example/jobboard.git/Clients/go/internal/transport"
	"jobboard.example/jobboard.git/Clients/go/internal/wire"
)

// RefusedError says that a handler has refused a request.
type RefusedError struct {
	UUID   string // The job's id.
	Reason string // What the handler has given to [Request.Refuse].
}

// Error names the job, and gives the reason.
func (e *RefusedError) Error() string {
	return "jobboard: the job " + e.UUID + " has refused the request: " + printable(e.Reason)
}

// UnansweredError says that a job has ended, continued or dropped the wait's step without answering a request.
type UnansweredError struct {
	UUID    string // The job's id.
	Trashed bool   // The job is in the trash.
}

// Error names the job.
func (e *UnansweredError) Error() string {
	if e.Trashed {
		return "jobboard: the job " + e.UUID + " is in the trash, and has not answered the request"
	}
	return "jobboard: the job " + e.UUID + " has gone on or ended without answering the request"
}

// SendOption changes how a request or a post with a signal is sent.
type SendOption struct{ apply func(*sending) }

// IdempotencyKey names the call with 1 to 128 visible ASCII characters, as in [Client.PostOnce]. Another call with the same key
// and arguments sends nothing new, so it resumes the wait for an answer, also in another process.
func IdempotencyKey(key string) SendOption {
	return SendOption{func(s *sending) { s.key, s.err = key, checkIdempotencyKey(key) }}
}

// sending is a signal that travels alone, and not in an exchange.
type sending struct {
	name  string
	value any
	// key is the caller's idempotency key, and request the id of a request. Either may be empty.
	key, request string
	err          error
}

func newSending(name string, value any, options []SendOption) *sending {
	s := &sending{name: name, value: value}
	for _, option := range options {
		if option.apply != nil {
			option.apply(s)
		}
	}
	return s
}

// sendSignal takes the members that say where the signal goes.
func (c *Client) sendSignal(ctx context.Context, s *sending, path string, body jsontext.Object, answer any) error {
	if s.err != nil {
		return s.err
	}
	body, err := c.withSignal(ctx, body, s.name, s.value)
	if err != nil {
		return err
	}
	return c.cluster.Call(ctx, &transport.Request{
		Method: http.MethodPost, Path: path, Body: body.String("request", s.request).End(),
		Key: cmp.Or(s.key, transport.NewKey()), Answer: answer, IsBrief: answer == nil, NeedsFormat7: true,
	})
}

// PostWithSignal sends a signal to the job that holds the [Key] of this one, or else posts this one with the signal, atomically.
//
// Such a signal is never lost. If the job completes without taking it, its post starts a successor, which takes over the key and
// the unread signals. A trashed job keeps them. The job can't have a [UUID], wait for other jobs, set when its key is freed or
// another [OnConflict] than [ConflictSame], and its details are limited to 256 KiB.
func (c *Client) PostWithSignal(ctx context.Context, job NewJob, name string, value any, options ...SendOption) (Posted, error) {
	return c.WithBoard(cmp.Or(job.board, c.board)).postWithSignal(ctx, job, newSending(name, value, options))
}

func (c *Client) postWithSignal(ctx context.Context, job NewJob, s *sending) (Posted, error) {
	trace := ""
	if s.key == "" {
		trace = c.cluster.trace(ctx)
	}
	path, problem := c.path()
	data, err := job.encode(c.board, trace)
	// The signal would be delivered before the holder's details could be compared.
	if err = cmp.Or(problem, err, job.checkDeferred()); err != nil {
		return Posted{}, err
	}
	var answer transport.PostedJob
	if err := c.sendSignal(ctx, s, path+"/post-with-signal", jsontext.Object{}.Raw("job", data), &answer); err != nil {
		return Posted{}, err
	}
	return Posted{answer.UUID, c.board, answer.Duplicate}, nil
}

// Ask sends a job a request, which is a signal that its handler takes with [NextRequest]. It waits until the handler has answered
// or ctx has ended, and stores the answer in what `answer` points to, unless that is nil.
//
// The error is a [*RefusedError] if the handler refuses, and an [*UnansweredError] as soon as there will be no answer.
// As for a signal, it is [ErrUnclaimable] if the job has ended already.
// The end of ctx doesn't withdraw the request; the error says how to resume the wait. To resume after a crash, give it an
// [IdempotencyKey].
func (c *Client) Ask(ctx context.Context, uuid, name string, value, answer any, options ...SendOption) error {
	path, err := c.jobPath(uuid)
	if err != nil {
		return err
	}
	s := newSending(name, value, options)
	return c.ask(ctx, s, answer, func() error { return c.sendSignal(ctx, s, path+"/signal", nil, nil) })
}

// AskKey is Ask for the job that holds a [Key].
func (c *Client) AskKey(ctx context.Context, key, name string, value, answer any, options ...SendOption) error {
	path, err := c.path()
	if err = cmp.Or(err, checkText("a key", key)); err != nil {
		return err
	}
	s := newSending(name, value, options)
	body := jsontext.Object{}.AnyString("key", key)
	return c.ask(ctx, s, answer, func() error { return c.sendSignal(ctx, s, path+"/signal", body, nil) })
}

// PostAndAsk is Ask for the job that [Client.PostWithSignal] would signal. It follows the request to a successor.
func (c *Client) PostAndAsk(ctx context.Context, job NewJob, name string, value, answer any, options ...SendOption) error {
	c = c.WithBoard(cmp.Or(job.board, c.board))
	s := newSending(name, value, options)
	return c.ask(ctx, s, answer, func() error {
		_, err := c.postWithSignal(ctx, job, s)
		return err
	})
}

func (c *Client) ask(ctx context.Context, s *sending, into any, send func() error) error {
	if !isPointerOrNil(into) {
		return invalid("a request needs a pointer for its answer, or nil; got a %T", into)
	}
	s.request = cmp.Or(s.key, wire.NewUUID())
	err := send()
	isSent := err == nil
	if isSent {
		err = c.awaitAnswer(ctx, s.request, into)
	}
	if problem := (*Error)(nil); errors.As(err, &problem) {
		if isSent {
			problem.Outcome = Applied
		}
		if problem.Outcome != NotApplied && (problem.Code == ErrInterrupted || problem.Code == ErrUnavailable) {
			problem.Message += fmt.Sprintf("; asking again with IdempotencyKey(%q) resumes the wait", s.request)
		}
	}
	return err
}

func (c *Client) awaitAnswer(ctx context.Context, request string, into any) error {
	waits := !testmode.ReplaceWait(ctx)
	for {
		var wait time.Duration
		if waits {
			wait = transport.WaitWithin(ctx)
		}
		var found struct {
			State, Job string
			Value      json.RawMessage
		}
		if err := c.cluster.get(ctx, "/v1/boards/"+c.board+"/answer", query{"request": request}, wait, &found); err != nil {
			return err
		}
		switch found.State {
		case "pending":
			if !waits {
				return newError(ErrInterrupted, "the worker is idle, and the job %s has not answered", found.Job)
			}
		case "answered":
			if into == nil {
				return nil
			} else if err := jsontext.Decode(found.Value, into); err != nil {
				return invalid("can't read the answer: %w", err)
			}
			return nil
		case "refused":
			refusal := &RefusedError{found.Job, string(found.Value)}
			// A reason that is no string stays JSON.
			_ = json.Unmarshal(found.Value, &refusal.Reason)
			return refusal
		default:
			return &UnansweredError{found.Job, found.State == "trashed"}
		}
	}
}
