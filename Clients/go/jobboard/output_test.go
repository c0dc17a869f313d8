package jobboard_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"path"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"jobboard.example/jobboard.git/Clients/go/jobboard"
	"jobboard.example/jobboard.git/Clients/go/jobboardtest"
)

// followed spells a topic's entries until the job's end.
func followed(ctx context.Context, handle jobboard.JobHandle[any], topic string) string {
	var words []string
	for _, entry := range collect(handle.Follow(ctx, topic, 0)) {
		if entry.Kind == jobboard.EntryValue {
			words = append(words, strings.Trim(string(entry.Value), `"`))
		} else {
			words = append(words, "("+string(entry.Kind)+")")
		}
	}
	return strings.Join(words, " ")
}

func say(ctx context.Context, value any) { must(0, jobboard.Emit(ctx, "words", value)) }

func nap(ctx context.Context, name string) error { return jobboard.Sleep(ctx, name, time.Millisecond) }

// aroundEmits is a proxy that gets the requests with output.
func aroundEmits(t *testing.T, serve func(http.ResponseWriter, *http.Request, http.Handler)) func(*jobboard.Config) {
	return throughLater(t, func(w http.ResponseWriter, r *http.Request, node http.Handler) {
		if strings.HasSuffix(r.URL.Path, "/emit") {
			serve(w, r, node)
		} else {
			node.ServeHTTP(w, r)
		}
	})
}

func TestAFollowerGetsValuesWhileTheJobRunsAndCanResume(t *testing.T) {
	seen := make(chan struct{})
	ctx, handle := runOne(t, func(ctx context.Context, _ *job) (any, error) {
		return nil, errors.Join(jobboard.Emit(ctx, "other", 1), func() error {
			_, err := jobboard.Step(ctx, "think", func(ctx context.Context) (any, error) {
				say(ctx, "<é>")
				<-seen
				for i := range 2500 {
					say(ctx, i)
				}
				say(ctx, nil)
				return nil, nil
			})
			return err
		}())
	})
	var first jobboard.Entry
	for entry, err := range handle.Follow(ctx, "words", 0) {
		first = must(entry, err)
		break
	}
	close(seen)
	var text string
	is(t, first.Decode(&text), nil)
	equal(t, []any{text, first.Topic, first.Step, first.Attempt, first.Time.IsZero()}, []any{"<é>", "words", "think", 1, false})
	rest := collect(handle.Follow(ctx, "words", first.Position))
	equal(t, len(rest), 2502)
	for i, entry := range rest[:2500] {
		equal(t, string(entry.Value), fmt.Sprint(i))
	}
	equal(t, string(rest[2500].Value), "null")
	equal(t, []any{rest[2501].Kind, rest[2501].State}, []any{jobboard.EntryEnd, jobboard.Complete})
	equal(t, len(collect(handle.Follow(ctx, "", 0))), 2504)
}

func TestAReplayEmitsNothingAgain(t *testing.T) {
	it := newTrial(t, func(ctx context.Context, job *job) (any, error) {
		for round := range 3 {
			say(ctx, fmt.Sprint("before", round))
			_, err := jobboard.Step(ctx, fmt.Sprint("step", round), func(ctx context.Context) (any, error) {
				return nil, jobboard.Emit(ctx, "words", fmt.Sprint("in", round))
			})
			if err = errors.Join(err, nap(ctx, "nap")); err != nil {
				is(t, jobboard.Emit(ctx, "words", "suspended"), jobboard.ErrSuspended)
				return nil, err
			}
		}
		if job.Details == nil {
			return nil, jobboard.ContinueWith(ctx, "again")
		}
		return nil, nil
	})
	equal(t, followed(it.ctx, it.run(t, nil), "words"), strings.Repeat("before0 in0 before1 in1 before2 in2 ", 2)+"(end)")
}

func TestAReplayEmitsNothingAgainInParallelBranches(t *testing.T) {
	it := newTrial(t, func(ctx context.Context, _ *job) (any, error) {
		talk := func(name string) branch {
			return func(ctx context.Context) error {
				say(ctx, name+"1")
				err := awaitAny(ctx, name)
				if err == nil {
					say(ctx, name+"2")
				}
				return err
			}
		}
		// The new values of a come before the old one of b, so a count for the whole topic would skip the wrong one.
		done := make(chan struct{})
		return nil, jobboard.Parallel(ctx,
			func(ctx context.Context) error { defer close(done); return talk("a")(ctx) },
			func(ctx context.Context) error {
				select {
				case <-done:
				case <-time.After(200 * time.Millisecond):
				}
				return talk("b")(ctx)
			})
	})
	handle := it.run(t, nil)
	for _, name := range []string{"a", "b"} {
		when(it.ctx, t, handle, isSuspended)
		is(t, handle.Signal(it.ctx, name, nil), nil)
	}
	words := strings.Fields(followed(it.ctx, handle, "words"))
	slices.Sort(words)
	equal(t, words, []string{"(end)", "a1", "a2", "b1", "b2"})
}

func TestTheValuesOfAFailedAttemptAreVoid(t *testing.T) {
	var e effects
	var leftover context.Context
	it := newTrial(t, func(ctx context.Context, _ *job) (any, error) {
		say(ctx, "start")
		_, err := jobboard.Step(ctx, "think", func(ctx context.Context) (any, error) {
			attempt := e.add("think")
			if say(ctx, attempt); attempt == 1 {
				return nil, errBoom
			}
			leftover = ctx
			return nil, nil
		})
		if err != nil {
			return nil, err
		}
		run := e.add("rest")
		if say(ctx, fmt.Sprint("rest", run)); run == 1 {
			say(leftover, "late")
			return nil, errBoom
		}
		return nil, nil
	})
	handle := it.run(t, nil)
	equal(t, followed(it.ctx, handle, "words"), "start 1 (void) 2 rest1 (void) rest2 (end)")
	equal(t, fmt.Sprint(jobboardtest.Emitted[any](t, handle, "words")), "[start 2 rest2]")
}

func TestAWorkerThatHasLostItsClaimEmitsNothing(t *testing.T) {
	var runs atomic.Int32
	it := newTrial(t, func(ctx context.Context, _ *job) (any, error) {
		if runs.Add(1) > 1 {
			return nil, jobboard.Emit(ctx, "words", "second")
		}
		for ; ctx.Err() == nil; time.Sleep(time.Millisecond) {
			say(ctx, "first")
		}
		say(ctx, "lost")
		return nil, nil
	})
	handle := it.run(t, nil)
	for range handle.Follow(it.ctx, "words", 0) {
		break
	}
	administer(t, it.client, "/jobs/"+handle.UUID+"/force-release", `{"reason": "stuck"}`)
	equal(t, slices.Compact(strings.Fields(followed(it.ctx, handle, "words"))), []string{"first", "(void)", "second", "(end)"})
}

func TestValuesBeforeACheckpointOrAStoredOutcomeStay(t *testing.T) {
	it := newTrial(t, func(ctx context.Context, _ *job) (any, error) {
		if _, isResumed, _ := jobboard.LoadCheckpoint[int](ctx); isResumed {
			say(ctx, "last")
			return nil, jobboard.FollowUp(ctx, echo.Job(nil, jobboard.Group("full"), jobboard.Delay(time.Hour)))
		}
		say(ctx, "saved")
		must(0, jobboard.SaveCheckpoint(ctx, 1))
		say(ctx, "unsaved")
		return nil, errBoom
	})
	is(t, it.client.SetGroup(it.ctx, jobboard.GroupPolicy{Pattern: "full", MaxJobs: jobboard.NoJobs}), nil)
	handle := it.run(t, nil)
	when(it.ctx, t, handle, func(job *jobboard.JobInfo) bool { return job.Failures >= 2 })
	is(t, it.client.DeleteGroup(it.ctx, "full"), nil)
	administer(t, it.client, "/jobs/"+handle.UUID+"/set", `{"not_before": "2000-01-01T00:00:00Z"}`)
	equal(t, followed(it.ctx, handle, "words"), "saved unsaved (void) last (end)")
}

func TestAJobWithStepsRefusesOutputThatNoReplayCouldRecognise(t *testing.T) {
	const checkpoint, shared = "can't both emit and save a checkpoint", "from two goroutines"
	// A step, an emit, a checkpoint, and an emit in another goroutine. Their errors are dropped.
	for order, rule := range map[string]string{
		"sec": checkpoint, "sce": checkpoint, "ecs": checkpoint, "ces": checkpoint, "seg": shared, "egs": shared, "egc": "",
	} {
		t.Run(order, func(t *testing.T) {
			ctx, handle := runOne(t, func(ctx context.Context, _ *job) (any, error) {
				for _, deed := range order {
					switch deed {
					case 's':
						_, _ = jobboard.Step(ctx, "first", func(context.Context) (int, error) { return 0, nil })
					case 'e':
						_ = jobboard.Emit(ctx, "words", 1)
					case 'c':
						_ = jobboard.SaveCheckpoint(ctx, 1)
					default:
						ended := make(chan error)
						go func() { ended <- jobboard.Emit(ctx, "words", 2) }()
						<-ended
					}
				}
				return nil, nil
			})
			if rule == "" {
				equal(t, followed(ctx, handle, "words"), "1 2 (end)")
				return
			}
			found := when(ctx, t, handle, isHeldOrOver)
			equal(t, isHeld(found), order[0] == 's')
			reason := found.LastFailure
			if isHeld(found) {
				reason = found.Held.Reason
			}
			equal(t, strings.Contains(reason, rule), true)
		})
	}
}

func TestABadValueOrTopicLosesNothingElse(t *testing.T) {
	nested := func(depth int) json.RawMessage {
		return []byte(strings.Repeat("[", depth) + strings.Repeat("]", depth))
	}
	largest := strings.Repeat("x", 64<<10-2)
	ctx, handle := runOne(t, func(ctx context.Context, _ *job) (any, error) {
		say(ctx, largest)
		say(ctx, nested(128))
		var problems []string
		note := func(topic string, value any) {
			problems = append(problems, fmt.Sprint(jobboard.Emit(ctx, topic, value)))
		}
		note("words", largest+"x")
		note("words", nested(129))
		note("words", func() {})
		note("$log", 1)
		note("", 1)
		for i := 0; jobboard.Emit(ctx, fmt.Sprint(i, largest[:200]), i) == nil; i++ {
		}
		note(largest[:255], 1)
		say(ctx, "after")
		return strings.Join(problems, "\n"), do(ctx, "mark", nothing)
	})
	contains(t, must(handle.Result(ctx)).(string),
		"limit of 64 KiB", "deeper than 128", "can't be written as JSON", "are reserved", "1 to 255 bytes", "too many topics")
	equal(t, followed(ctx, handle, "words") == largest+" "+string(nested(128))+" after (end)", true)
	is(t, jobboard.Emit(ctx, "words", 1), jobboard.ErrInvalidArgument)
}

func TestEmittingNeverWaitsAndReadersLearnOfWhatWasDropped(t *testing.T) {
	emitted := make(chan struct{})
	padding := strings.Repeat("x", 60<<10)
	it := newTrial(t, func(ctx context.Context, _ *job) (any, error) {
		for i := range 90 {
			say(ctx, []any{i, padding})
		}
		close(emitted)
		return nil, nil
	}, aroundEmits(t, func(w http.ResponseWriter, r *http.Request, node http.Handler) {
		<-emitted
		node.ServeHTTP(w, r)
	}))
	handle := it.run(t, nil)
	must(handle.Result(it.ctx))
	words := strings.ReplaceAll(followed(it.ctx, handle, "words"), `,"`+padding+`"`, "")
	contains(t, words, "(dropped) ", " [30] ", " [88] [89] (end)")
	equal(t, strings.Contains(words, "[10]"), false)
}

func TestAStepWaitsForItsOutputThroughLostAnswersAndARateLimit(t *testing.T) {
	var requests atomic.Int32
	it := newTrial(t, func(ctx context.Context, _ *job) (any, error) {
		return jobboard.Step(ctx, "think", func(ctx context.Context) (any, error) { return nil, jobboard.Emit(ctx, "words", 1) })
	}, aroundEmits(t, func(w http.ResponseWriter, r *http.Request, node http.Handler) {
		switch requests.Add(1) {
		case 1:
			http.Error(w, `{"error": {"code": "overloaded", "outcome": "not_applied"}}`, http.StatusTooManyRequests)
		case 2:
			node.ServeHTTP(httptest.NewRecorder(), r)
			panic(http.ErrAbortHandler)
		default:
			node.ServeHTTP(w, r)
		}
	}))
	handle := it.run(t, nil)
	must(handle.Result(it.ctx))
	equal(t, []any{followed(it.ctx, handle, "words"), requests.Load() >= 3}, []any{"1 (end)", true})
}

func TestAnOlderClusterDropsOutputWithOneWarningAndRefusesTheRest(t *testing.T) {
	it := newTrial(t, func(ctx context.Context, _ *job) (any, error) {
		return "done", errors.Join(jobboard.Emit(ctx, "words", 1), nap(ctx, "nap"), jobboard.Emit(ctx, "words", 2))
	}, throughLater(t, func(w http.ResponseWriter, r *http.Request, node http.Handler) {
		if slices.Contains([]string{"emit", "output", "post-with-signal"}, path.Base(r.URL.Path)) {
			r.URL.Path += "-of-a-later-version"
		}
		if body := must(io.ReadAll(r.Body)); bytes.Contains(body, []byte(`"request"`)) {
			const refusal = `{"code": "invalid_argument", "outcome": "not_applied", "key": "request", "message": "unknown key"}`
			http.Error(w, `{"error": `+refusal+`}`, http.StatusBadRequest)
		} else {
			r.Body = io.NopCloser(bytes.NewReader(body))
			node.ServeHTTP(w, r)
		}
	}))
	handle := it.run(t, nil)
	equal(t, []any{must(handle.Result(it.ctx)), it.log.count("older than format 7")}, []any{"done", 1})
	_, err := echo.PostWithSignal(it.ctx, it.client, nil, "say", nil)
	is(t, err, jobboard.ErrUnsupported)
	is(t, handle.Ask(it.ctx, "say", nil, nil), jobboard.ErrUnsupported)
	for _, err = range handle.Follow(it.ctx, "words", 0) {
	}
	is(t, err, jobboard.ErrUnsupported)
}
