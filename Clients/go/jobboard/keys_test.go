package jobboard_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"jobboard.example/jobboard.git/Clients/go/jobboard"
	"jobboard.example/jobboard.git/Clients/go/jobboardtest"
)

var export = jobboard.NewTask[int, int]("export", jobboard.Key("export"), jobboard.KeyFor(time.Hour))

func TestAConstantKeyRefusesOtherDetails(t *testing.T) {
	t.Parallel()
	ctx, client := setUp(t)
	refused := func(jobs ...jobboard.NewJob) {
		t.Helper()
		_, err := client.Post(ctx, jobs...)
		is(t, err, jobboard.ErrDuplicate)
		contains(t, err.Error(), "KeyFrom", "ConflictSame")
		_, err = client.PostOnce(ctx, fmt.Sprint("once", boards.Add(1)), jobs...)
		is(t, err, jobboard.ErrDuplicate)
		equal(t, must(client.Count(ctx, jobboard.CountQuery{Filter: "name=echo"})), 0)
	}
	refused(echo.Job(nil), export.Job(7), export.Job(8))
	first := must(client.Post(ctx, export.Job(7), export.Job(7)))[0]
	worker := newWorker(client)
	export.Handle(worker, func(ctx context.Context, job *jobboard.Job[int]) (int, error) {
		if job.Details == 7 {
			return 0, export.ContinueWith(ctx, 9)
		}
		return 0, nil
	})
	// The holder is waiting at first, and then it is complete, after a round with other details.
	for range 2 {
		refused(export.Job(8))
		refused(echo.Job(nil), export.Job(8))
		for _, job := range []jobboard.NewJob{
			export.Job(7), export.Job(8, jobboard.OnConflict(jobboard.ConflictSame)), export.Job(8, jobboard.Key("export")),
		} {
			equal(t, must(client.Post(ctx, job))[0].UUID, first.UUID)
			equal(t, must(client.Post(ctx, job, job))[1].UUID, first.UUID)
		}
		jobboardtest.RunUntilIdle(t, worker)
	}
}

func TestAConstantKeysHolderIsComparedAfterItHasLeftMemory(t *testing.T) {
	t.Parallel()
	ctx, client := setUp(t)
	first := must(export.Post(ctx, client, 7))
	administer(t, client, "/set", `{"keep_complete": 1}`)
	worker := workerWith(client, func(context.Context, *job) (any, error) { return nil, nil })
	export.Handle(worker, func(context.Context, *jobboard.Job[int]) (int, error) { return 0, nil })
	for range 2 {
		jobboardtest.RunUntilIdle(t, worker)
		must(echo.Post(ctx, client, nil))
	}
	for _, others := range [][]jobboard.NewJob{nil, {echo.Job(nil)}} {
		_, err := client.Post(ctx, append(others, export.Job(8))...)
		is(t, err, jobboard.ErrDuplicate)
		equal(t, must(client.Post(ctx, append(others, export.Job(7))...))[len(others)].UUID, first.UUID)
	}
}

func TestEmptyDetailsAreComparedTooAndEqualEachOther(t *testing.T) {
	t.Parallel()
	ctx, client := setUp(t)
	worker := newWorker(client)
	keyed := func(name string) jobboard.Task[any, any] {
		task := jobboard.NewTask[any, any](name, jobboard.Key(name), jobboard.KeyFor(time.Hour))
		task.Handle(worker, func(context.Context, *job) (any, error) { return nil, nil })
		return task
	}
	report, tidy := keyed("report"), keyed("tidy")
	holder := must(client.Post(ctx, report.Job(7), tidy.Job(nil)))[1].UUID
	// The holders are waiting at first, and then complete.
	for range 2 {
		for _, empty := range []any{nil, struct{}{}, []int{}} {
			for _, others := range [][]jobboard.NewJob{nil, {tidy.Job(struct{}{})}} {
				_, err := client.Post(ctx, append(others, report.Job(empty))...)
				is(t, err, jobboard.ErrDuplicate)
				equal(t, must(client.Post(ctx, append(others, tidy.Job(empty, jobboard.MaxFailures(3)))...))[0].UUID, holder)
			}
		}
		jobboardtest.RunUntilIdle(t, worker)
	}
}

func TestAJobWithAConstantKeyIsNoChildOrFollowUp(t *testing.T) {
	for title, use := range map[string]branch{
		"child": calling(export.Job(7)), "racer": racing(export.Job(7)),
		"follow-up": func(ctx context.Context) error { return jobboard.FollowUp(ctx, export.Job(7)) },
	} {
		t.Run(title, func(t *testing.T) {
			ctx, handle := runOne(t, func(ctx context.Context, _ *job) (any, error) { return nil, use(ctx) })
			contains(t, trashed(ctx, t, handle).LastFailure, "constant Key", "KeyFrom")
		})
	}
}

func TestAJobsOwnConstantKeyPassesToItsFollowUp(t *testing.T) {
	for title, each := range map[string]struct {
		steps     []int
		keyFor    []jobboard.Option
		runs      string
		lastState jobboard.State
	}{
		"one":           {[]int{1}, nil, "0 1 2", jobboard.Complete},
		"two equal":     {[]int{1, 1}, nil, "0 1 2", jobboard.Complete},
		"two different": {[]int{1, 2}, nil, "0", jobboard.Trashed},
		"a kept key":    {[]int{1}, []jobboard.Option{jobboard.KeyFor(time.Hour)}, "0", jobboard.Trashed},
	} {
		t.Run(title, func(t *testing.T) {
			t.Parallel()
			ctx, client := setUp(t)
			var e effects
			poll := jobboard.NewTask[int, any]("poll", jobboard.Key("poll"), jobboard.MaxFailures(1))
			worker := newWorker(client)
			poll.Handle(worker, func(ctx context.Context, job *jobboard.Job[int]) (_ any, err error) {
				e.add(fmt.Sprint(job.Details))
				for i := 0; i < len(each.steps) && job.Details < 2 && err == nil; i++ {
					err = jobboard.FollowUp(ctx, poll.Job(job.Details+each.steps[i]))
				}
				return nil, err
			})
			first := must(poll.Post(ctx, client, 0, each.keyFor...))
			jobboardtest.RunUntilIdle(t, worker)
			equal(t, []any{e.String(), must(first.Job(ctx)).State}, []any{each.runs, each.lastState})
		})
	}
}

func TestARecordedChildWithAConstantKeyIsReplayedAndAnotherHoldsTheJob(t *testing.T) {
	t.Parallel()
	ctx, client := setUp(t)
	var e effects
	deploy := func(options ...jobboard.Option) {
		worker := workerWith(client, func(ctx context.Context, _ *job) (any, error) {
			if err := calling(export.Job(7, options...))(ctx); err != nil {
				return nil, err
			}
			if err := awaitAny(ctx, "go"); err != nil {
				return nil, err
			}
			e.add("replayed")
			return jobboard.Call[int](ctx, "new", export.Job(8, options...))
		})
		export.Handle(worker, func(context.Context, *jobboard.Job[int]) (int, error) { return 0, nil })
		jobboardtest.RunUntilIdle(t, worker)
	}
	handle := must(echo.Post(ctx, client, nil))
	deploy(jobboard.OnConflict(jobboard.ConflictSame))
	equal(t, handle.Signal(ctx, "go", nil), nil)
	deploy()
	contains(t, e.String(), "replayed")
	contains(t, when(ctx, t, handle, isHeldOrOver).Held.Reason, "constant Key")
}

func TestAChildWithAConstantKeyHoldsAJobWithUnrecordedErrorsEvenIfItsErrorIsIgnored(t *testing.T) {
	contains(t, store(t, invoice).held(func(ctx context.Context) error {
		err := invoice(ctx)
		_ = calling(export.Job(7))(ctx)
		return err
	}), "constant Key")
}

func TestAValueThatJSONWouldEmptyIsRefused(t *testing.T) {
	t.Parallel()
	ctx, client := setUp(t)
	type hidden struct{ id int }
	type mixed struct {
		hidden
		Shown struct{}
	}
	for _, details := range []any{hidden{7}, map[string]any{"error": errBoom}, []*hidden{{7}}} {
		_, err := echo.Post(ctx, client, details)
		is(t, err, jobboard.ErrInvalidArgument)
		contains(t, err.Error(), "no exported field")
	}
	for _, details := range []any{struct{}{}, hidden{}, mixed{hidden: hidden{7}}, []any{time.Now(), map[string]int{}}} {
		must(echo.Post(ctx, client, details))
	}
}

func TestAJobErrorGivesTheLineWithTheErrorAsText(t *testing.T) {
	for failure, want := range map[string]string{
		"TypeError: no id\n    at ship (ship.ts:1:1)":                            "TypeError: no id",
		"Traceback (most recent call last):\n  File\nKeyError: 'id'\n  a note\n": "KeyError: 'id'",
		"Tracebacks are off\nsee the log":                                        "Tracebacks are off",
		"\x1b[2Jgone":                                                            `\x1b[2Jgone`,
	} {
		equal(t, (&jobboard.JobError{UUID: "1", Failure: failure}).Error(), "jobboard: the job 1 is in the trash: "+want)
	}
}

func TestTheEndOfALongTracebackIsToldFromAnExcerptThatHasItsFirstLine(t *testing.T) {
	stack := strings.Repeat("  File \"a.py\", line 1, in print\n", 99) + "KeyError: 7\n"
	for _, each := range [][3]string{
		{"", stack, "KeyError: 7"},
		{"Jam: in tray 2\n", stack, "Jam: in tray 2"},
		{"Error\n", strings.Repeat("\n    at print (a.js:1)", 99), "Error"},
		{"no paper\n", strings.Repeat("\nno ink", 999), "no paper"},
	} {
		failure := each[0] + each[1][len(each[0])+len(each[1])-1024:]
		equal(t, (&jobboard.JobError{UUID: "1", Failure: failure}).Error(), "jobboard: the job 1 is in the trash: "+each[2])
	}
}
