package jobboard

import (
	"cmp"
	"context"
	"iter"
	"slices"
)

const defaultMaxFailures = 20

// Task is a kind of job: a name, the type D of its details and the type R of its result. Both travel as JSON. Programs that post
// and programs that work can share the declaration. For a Python task, D is one object with its arguments.
type Task[D, R any] struct {
	name    string
	options []Option
}

// NewTask declares a task. The options are the defaults for the jobs that it makes, so a job that another program posts doesn't
// get them. It panics if [KeyFrom] is for another type than D.
func NewTask[D, R any](name string, options ...Option) Task[D, R] {
	t := Task[D, R]{name, slices.Clone(options)}
	if _, err := t.keyFunction(NewJob{}.With(options...).keyFrom); err != nil {
		panic(err.Error())
	}
	return t
}

// keyFunction takes what KeyFrom was given, if anything.
func (t Task[D, R]) keyFunction(given any) (func(D) string, error) {
	key, _ := given.(func(D) string)
	if given != nil && key == nil {
		return nil, invalid("KeyFrom of the task %q needs a %T that isn't nil; got a %T", t.name, key, given)
	}
	return key, nil
}

// Name returns the name that the task's jobs have.
func (t Task[D, R]) Name() string { return t.name }

// Job returns a job of the task, for [Client.Post], [FollowUp], [CallAll], [OnTrash] or a schedule.
// Later changes to the details have no effect on it.
func (t Task[D, R]) Job(details D, options ...Option) NewJob {
	var job NewJob
	t.fill(&job, details, options)
	return job
}

func (t Task[D, R]) fill(job *NewJob, details D, options []Option) {
	job.fields.Name, job.fields.MaxFailures, job.hasDefaultLimit = t.name, defaultMaxFailures, true
	job.details, job.err = encodeValue(details, "the details")
	job.apply(t.options)
	job.hasTaskKey = job.fields.Key != nil
	job.apply(options)
	if compute, err := t.keyFunction(job.keyFrom); err != nil {
		job.err = err
	} else if compute != nil {
		job.keyFrom, job.hasComputedKey = nil, true
		if key := compute(details); key != "" {
			job.fields.Key = &key
		}
	}
}

// Post posts a job of the task. Concurrent posts share requests.
func (t Task[D, R]) Post(ctx context.Context, client *Client, details D, options ...Option) (JobHandle[R], error) {
	var jobs [1]NewJob
	t.fill(&jobs[0], details, options)
	posted, err := client.Post(ctx, jobs[:]...)
	if err != nil {
		return JobHandle[R]{}, err
	}
	return JobHandle[R]{posted[0], client}, nil
}

// PostWithSignal sends a signal to the job of the task that holds the key, or to a new one; see [Client.PostWithSignal].
func (t Task[D, R]) PostWithSignal(
	ctx context.Context, client *Client, details D, name string, value any, options ...Option,
) (JobHandle[R], error) {
	posted, err := client.PostWithSignal(ctx, t.Job(details, options...), name, value)
	if err != nil {
		return JobHandle[R]{}, err
	}
	return JobHandle[R]{posted, client}, nil
}

// Lookup returns a handle for a job of the task that was posted earlier. It sends no request.
func (t Task[D, R]) Lookup(client *Client, uuid string) JobHandle[R] {
	return JobHandle[R]{Posted{UUID: uuid, Board: t.board(client)}, client}
}

func (t Task[D, R]) board(client *Client) string {
	return cmp.Or(NewJob{}.With(t.options...).board, client.board)
}

// Call runs a job of the task as a child of the handler's job; see [Call].
func (t Task[D, R]) Call(ctx context.Context, step string, details D, options ...Option) (R, error) {
	return Call[R](ctx, step, t.Job(details, options...))
}

// Job is a claimed job with its decoded details. Each run decodes them again, so make ids and times before the post or in a step,
// not in UnmarshalJSON.
type Job[D any] struct {
	*JobInfo
	Details D // What the job was posted with.
}

// Handle makes the worker run the task's jobs with the handler. It panics if the name already has a handler, or if
// an option contradicts [AtMostOnce].
//
// The handler's context ends when it should stop, and [context.Cause] then says why: [ErrClaimLost], [ErrTimeLimit] or
// [ErrWorkerStopped]. What it returns after that is ignored. Otherwise an error or a panic fails the job, which runs again after
// a backoff; see also [Retry], [RetryAfter] and [Reject], which may be wrapped. A mistake that would only recur, such as a step's
// name that is used twice, trashes the job if the handler returns its error.
func (t Task[D, R]) Handle(worker *Worker, handler func(ctx context.Context, job *Job[D]) (R, error), options ...HandlerOption) {
	worker.register(t.name, t.board(worker.client), options, func(ctx context.Context, run *run) (any, error) {
		details, err := decodeValue[D](run.job.RawDetails, "the details")
		if err != nil {
			return nil, run.misfitDetails(err)
		}
		if run.held.IsAtMostOnce {
			return callOnce(ctx, run, details, handler)
		}
		return handler(ctx, &Job[D]{run.job, details})
	})
}

// JobHandle is a posted job whose result has the type R. A step can return it.
type JobHandle[R any] struct {
	Posted
	client *Client
}

// onBoard lets a handle that was read from JSON, as a step's result is, use the client of the handler's worker.
func (h JobHandle[R]) onBoard(ctx context.Context) (*Client, error) {
	if h.client != nil {
		return h.client.WithBoard(h.Board), nil
	}
	if s := scopeOf(ctx); s != nil {
		return s.run.loop.worker.client.WithBoard(h.Board), nil
	}
	if b := batchOf(ctx); b != nil {
		return b.loop.worker.client.WithBoard(h.Board), nil
	}
	return nil, invalid("a handle that was read from JSON needs the context of a handler; elsewhere, use Task.Lookup")
}

// Result waits until the job has ended or ctx has; see [Client.Result].
func (h JobHandle[R]) Result(ctx context.Context) (result R, err error) {
	client, err := h.onBoard(ctx)
	if err != nil {
		return result, err
	}
	data, err := client.Result(ctx, h.UUID)
	if err != nil {
		return result, err
	}
	return decodeValue[R](data, "the result")
}

// Job reads the job's current state.
func (h JobHandle[R]) Job(ctx context.Context) (*JobInfo, error) {
	client, err := h.onBoard(ctx)
	if err != nil {
		return nil, err
	}
	return client.Job(ctx, h.UUID)
}

// Cancel moves the job to the trash; see [Client.Cancel].
func (h JobHandle[R]) Cancel(ctx context.Context) error {
	client, err := h.onBoard(ctx)
	if err != nil {
		return err
	}
	return client.Cancel(ctx, h.UUID)
}

// Signal sends the job a signal; see [Client.Signal].
func (h JobHandle[R]) Signal(ctx context.Context, name string, value any) error {
	client, err := h.onBoard(ctx)
	if err != nil {
		return err
	}
	return client.Signal(ctx, h.UUID, name, value)
}

// Ask sends the job a request, and waits for its answer; see [Client.Ask].
func (h JobHandle[R]) Ask(ctx context.Context, name string, value, answer any, options ...SendOption) error {
	client, err := h.onBoard(ctx)
	if err != nil {
		return err
	}
	return client.Ask(ctx, h.UUID, name, value, answer, options...)
}

// Follow yields the job's output until the job has ended; see [Client.Follow].
func (h JobHandle[R]) Follow(ctx context.Context, topic string, after int64) iter.Seq2[Entry, error] {
	client, err := h.onBoard(ctx)
	if err != nil {
		return failing[Entry](err)
	}
	return client.Follow(ctx, h.UUID, topic, after)
}

// Logs yields the job's log; see [Client.Logs].
func (h JobHandle[R]) Logs(ctx context.Context, follow bool) iter.Seq2[LogLine, error] {
	client, err := h.onBoard(ctx)
	if err != nil {
		return failing[LogLine](err)
	}
	return client.Logs(ctx, h.UUID, follow)
}

func failing[T any](err error) iter.Seq2[T, error] {
	return func(yield func(T, error) bool) { yield(*new(T), err) }
}
