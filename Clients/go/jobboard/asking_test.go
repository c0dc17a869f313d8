package jobboard_test

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"jobboard.example/jobboard.git/Clients/go/jobboard"
	"jobboard.example/jobboard.git/Clients/go/jobboardtest"
)

var chatKey = jobboard.Key("chat")

// chat answers with a request's number and text, unless that tells it otherwise.
func chat(ctx context.Context, _ *job) (any, error) {
	for {
		request, err := jobboard.NextRequest[string](ctx, "say")
		if errors.Is(err, jobboard.ErrSignalType) {
			err = request.Refuse(ctx, "that is no text")
		} else if err == nil && request.Value == "end" {
			return nil, nil
		} else if err == nil && request.Value == "fail" {
			return nil, jobboard.Reject(errBoom)
		} else if err == nil && request.Value != "ignore" {
			say(ctx, request.Value)
			err = request.Answer(ctx, fmt.Sprint(request.Number, " ", request.Value))
		}
		if err != nil {
			return nil, err
		}
		if request.Value == "continue" {
			return nil, jobboard.ContinueWith(ctx, nil)
		}
	}
}

func unanswered(t *testing.T, err error) jobboard.UnansweredError {
	t.Helper()
	var problem *jobboard.UnansweredError
	if !errors.As(err, &problem) {
		t.Fatalf("got the error %v, want an UnansweredError", err)
	}
	return *problem
}

func TestRequestsAreAnsweredOrRefusedAlsoAcrossAContinue(t *testing.T) {
	it := newTrial(t, chat)
	handle := it.run(t, []string{"say"}, chatKey)
	var answers [4]string
	is(t, handle.Ask(it.ctx, "say", "hello", &answers[0]), nil)
	is(t, it.client.AskKey(it.ctx, "chat", "say", "continue", &answers[1]), nil)
	is(t, it.client.PostAndAsk(it.ctx, echo.Job(nil, chatKey), "say", "again", &answers[2]), nil)
	var refusal *jobboard.RefusedError
	equal(t, errors.As(handle.Ask(it.ctx, "say", 7, &answers[3]), &refusal), true)
	equal(t, *refusal, jobboard.RefusedError{UUID: handle.UUID, Reason: "that is no text"})
	equal(t, answers, [4]string{"2 hello", "3 continue", "1 again"})
	is(t, handle.Ask(it.ctx, "say", "hello", answers), jobboard.ErrInvalidArgument)
	equal(t, unanswered(t, handle.Ask(it.ctx, "say", "end", nil)), jobboard.UnansweredError{UUID: handle.UUID})
	equal(t, followed(it.ctx, handle, "words"), "say0 hello continue again (end)")
	equal(t, unanswered(t, it.client.PostAndAsk(it.ctx, echo.Job(nil, chatKey), "say", "fail", nil)).Trashed, true)
}

func TestAnAskerResumesItsWaitWithTheSameKey(t *testing.T) {
	it := newTrial(t, chat, func(config *jobboard.Config) {
		config.Traceparent = func(context.Context) string { return "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01" }
	})
	handle := must(echo.Post(it.ctx, it.client, nil, chatKey))
	var answer string
	ask := func(ctx context.Context, options ...jobboard.SendOption) error {
		return it.client.PostAndAsk(ctx, echo.Job(nil, chatKey), "say", "hello", &answer, options...)
	}
	impatient, cancel := context.WithCancel(it.ctx)
	interrupted := make(chan error)
	go func() { interrupted <- ask(impatient) }()
	when(it.ctx, t, handle, func(job *jobboard.JobInfo) bool { return len(job.Signals) > 0 })
	cancel()
	err := <-interrupted
	is(t, err, context.Canceled)
	key := jobboard.IdempotencyKey(regexp.MustCompile(`IdempotencyKey\("(.+)"\) resumes`).FindStringSubmatch(err.Error())[1])
	start(t, it.worker)
	is(t, ask(it.ctx, key), nil)
	is(t, handle.Signal(it.ctx, "say", "end"), nil)
	equal(t, []string{answer, followed(it.ctx, handle, "words")}, []string{"1 hello", "hello (end)"})
	answer = ""
	is(t, ask(it.ctx, key), nil)
	equal(t, []any{answer, must(it.client.Count(it.ctx, jobboard.CountQuery{}))}, []any{"1 hello", 0})
}

func TestTheFirstAnswerThatCanBeSentCounts(t *testing.T) {
	name := strings.Repeat("é", 127)
	var e effects
	it := newTrial(t, func(ctx context.Context, _ *job) (any, error) {
		request, err := jobboard.NextRequest[any](ctx, name)
		if err != nil {
			return nil, err
		}
		tooLarge := request.Answer(ctx, strings.Repeat("x", 64<<10))
		must(0, request.Answer(ctx, e.add("run")))
		return fmt.Sprint(tooLarge, request.Refuse(ctx, "no")), nap(ctx, "nap")
	})
	handle := it.run(t, nil)
	var answer int
	is(t, handle.Ask(it.ctx, name, nil, &answer), nil)
	contains(t, must(handle.Result(it.ctx)).(string), "limit of 64 KiB", "answered twice")
	equal(t, []any{answer, e.String()}, []any{1, "run run"})
}

func TestAStepThatHasAnsweredCanBeTriedAgainInTheSameRun(t *testing.T) {
	var e effects
	it := newTrial(t, func(ctx context.Context, _ *job) (any, error) {
		request, err := jobboard.NextRequest[any](ctx, "say")
		if err != nil {
			return nil, err
		}
		done := make(chan struct{})
		return nil, jobboard.Parallel(ctx, func(ctx context.Context) error {
			return do(ctx, "busy", func() { <-done })
		}, func(ctx context.Context) error {
			defer close(done)
			_, err := jobboard.Step(ctx, "reply", func(ctx context.Context) (any, error) {
				attempt := e.add("reply")
				if err := request.Answer(ctx, attempt); err != nil || attempt > 1 {
					return nil, err
				}
				return nil, errBoom
			})
			return err
		})
	})
	handle := it.run(t, nil)
	var answer int
	is(t, handle.Ask(it.ctx, "say", nil, &answer), nil)
	must(handle.Result(it.ctx))
	equal(t, []any{answer, e.String()}, []any{1, "reply reply"})
}

func TestASuccessorGetsTheSignalsThatAJobHasNotRead(t *testing.T) {
	ending, release := make(chan struct{}), make(chan struct{})
	var e effects
	it := newTrial(t, func(ctx context.Context, job *job) (any, error) {
		request, err := jobboard.NextRequest[string](ctx, "say")
		if err != nil {
			return nil, err
		}
		if e.add(request.Value); request.Value != "a" {
			return nil, request.Answer(ctx, job.UUID)
		}
		// This wait takes b, but the handler never gets that.
		waiting, cancel := context.WithCancel(ctx)
		return nil, do(ctx, "work", func() {
			go awaitAny(waiting, "next", jobboard.SignalName("say"))
			<-ending
			cancel()
			ending <- struct{}{}
			<-release
		})
	})
	first := must(echo.PostWithSignal(it.ctx, it.client, nil, "say", "a", chatKey))
	start(t, it.worker)
	it.awaitStep(t, first, "next", "pending")
	ending <- struct{}{}
	<-ending
	once := jobboard.IdempotencyKey(it.client.Board())
	postB := func() jobboard.Posted {
		return must(it.client.PostWithSignal(it.ctx, echo.Job(nil, chatKey), "say", "b", once))
	}
	equal(t, first.Duplicate, false)
	equal(t, postB(), jobboard.Posted{UUID: first.UUID, Board: first.Board, Duplicate: true})
	var last string
	asked := make(chan error)
	go func() { asked <- it.client.PostAndAsk(it.ctx, echo.Job(nil, chatKey), "say", "c", &last) }()
	when(it.ctx, t, first, func(job *jobboard.JobInfo) bool { return len(job.Signals) == 1 })
	close(release)
	is(t, <-asked, nil)
	second := echo.Lookup(it.client, collect(first.Follow(it.ctx, "", 0))[0].Successor)
	equal(t, collect(second.Follow(it.ctx, "", 0))[0].Successor, last)
	must(it.client.Result(it.ctx, last))
	equal(t, []any{postB().UUID, e.String(), it.log.count("not received")}, []any{first.UUID, "a b c", 0})
	equal(t, must(it.client.Count(it.ctx, jobboard.CountQuery{})), 0)
}

func TestAPostWithASignalRefusesWhatCouldGoAstray(t *testing.T) {
	t.Parallel()
	ctx, client := setUp(t)
	for _, job := range []jobboard.NewJob{
		jobboard.NewTask[int, any]("constant", chatKey).Job(1),
		echo.Job(nil, chatKey, jobboard.KeyFor(time.Hour)),
		echo.Job(nil, chatKey, jobboard.UUID("0b9c1b5e-6c1e-4b7a-9d7e-3f1f0c2a4d55")),
	} {
		_, err := client.PostWithSignal(ctx, job, "say", nil)
		is(t, err, jobboard.ErrInvalidArgument)
	}
	equal(t, must(client.Count(ctx, jobboard.CountQuery{})), 0)
}

func TestATestAsksWithoutARunningWorkerAndACheckAnswersNothing(t *testing.T) {
	it := newTrial(t, chat)
	handle := must(echo.Post(it.ctx, it.client, nil))
	working := jobboardtest.Working(t, it.worker)
	var answer string
	is(t, handle.Ask(working, "say", "hello", &answer), nil)
	is(t, handle.Ask(working, "say", "ignore", nil), jobboard.ErrInterrupted)
	asked := make(chan error)
	go func() { asked <- handle.Ask(it.ctx, "say", "more", nil) }()
	it.awaitStep(t, handle, "say#3", "done")
	steps := len(must(handle.Job(it.ctx)).Steps)
	equal(t, len(must(it.worker.Check(it.ctx))), 0)
	equal(t, len(must(handle.Job(it.ctx)).Steps), steps)
	equal(t, []any{answer, jobboardtest.Emitted[string](t, handle, "words")}, []any{"1 hello", []string{"hello"}})
	equal(t, followed(working, handle, "words"), "hello more")
	is(t, <-asked, nil)
}
