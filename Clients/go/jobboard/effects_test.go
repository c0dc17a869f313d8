package jobboard_test

import (
	"context"
	"database/sql"
	"errors"
	"testing"
	"time"

	"jobboard.example/jobboard.git/Clients/go/jobboard"
	"jobboard.example/jobboard.git/Clients/go/outbox"
)

// mailing runs a job whose handler can post and signal. It returns that job once it has ended or is held, and counts its posts.
func mailing(t *testing.T, handler func(ctx context.Context, mail branch) error) (*jobboard.JobInfo, int) {
	t.Parallel()
	ctx, client := setUp(t)
	start(t, workerWith(client, func(ctx context.Context, _ *job) (any, error) {
		return nil, handler(ctx, func(ctx context.Context) error {
			posted, err := undo.Post(ctx, client, nil, jobboard.Delay(time.Hour))
			if err != nil {
				return errors.Join(err, client.Signal(ctx, jobboard.CurrentJob(ctx).UUID, "refused too", nil))
			}
			return posted.Signal(ctx, "hello", nil)
		})
	}))
	job := when(ctx, t, must(echo.Post(ctx, client, nil)), isHeldOrOver)
	return job, len(collect(client.Jobs(ctx, jobboard.JobQuery{Name: undo.Name()})))
}

func isHeldOrOver(job *jobboard.JobInfo) bool {
	return isHeldOrFailed(job) || job.State == jobboard.Complete
}

func TestAPlainTaskPostsAndSignals(t *testing.T) {
	job, posts := mailing(t, func(ctx context.Context, mail branch) error {
		_, err := jobboard.HasVersion(ctx, "internal")
		return errors.Join(err, mail(ctx), mail(ctx))
	})
	equal(t, []any{job.State, posts}, []any{jobboard.Complete, 2})
}

func TestAFirstStepOrWaitAfterAPostTrashesTheJobEvenIfItsErrorIsIgnored(t *testing.T) {
	for name, first := range map[string]branch{
		"step": func(ctx context.Context) error { return do(ctx, "charge", func() { t.Error("the step has run") }) },
		"wait": func(ctx context.Context) error { return awaitAny(ctx, "approval") },
	} {
		t.Run(name, func(t *testing.T) {
			job, posts := mailing(t, func(ctx context.Context, mail branch) error {
				err := mail(ctx)
				_ = first(ctx)
				return err
			})
			equal(t, []any{job.State, len(job.Steps), posts}, []any{jobboard.Trashed, 0, 1})
			contains(t, job.LastFailure, "before its first step or wait", "inside Step")
		})
	}
}

func TestAWorkflowPostsAndSignalsOnlyInsideSteps(t *testing.T) {
	job, posts := mailing(t, func(ctx context.Context, mail branch) error {
		must(jobboard.Step(ctx, "mail", func(ctx context.Context) (any, error) { return nil, mail(ctx) }))
		return mail(ctx)
	})
	equal(t, []any{isHeld(job), len(job.Signals), posts}, []any{true, 0, 1})
	contains(t, job.Held.Reason, "inside Step", "FollowUp")
}

func TestAnInvalidNameHoldsAJobThatHasSteps(t *testing.T) {
	job, _ := mailing(t, func(ctx context.Context, _ branch) error {
		return errors.Join(do(ctx, "charge", nothing), do(ctx, "a\n", nothing))
	})
	contains(t, job.Held.Reason, "control characters")
}

type notingTransaction struct{ *effects }

func (n notingTransaction) ExecContext(context.Context, string, ...any) (sql.Result, error) {
	n.add("insert")
	return nil, nil
}

func TestAWorkflowPostsToAnOutboxOnlyInsideSteps(t *testing.T) {
	var e effects
	post := func(ctx context.Context) (any, error) {
		return nil, outbox.Outbox{Dialect: outbox.SQLite}.Post(ctx, notingTransaction{&e}, undo.Job(nil))
	}
	ctx, handle := runOne(t, func(ctx context.Context, _ *job) (any, error) {
		must(jobboard.Step(ctx, "mail", post))
		return post(ctx)
	})
	contains(t, when(ctx, t, handle, isHeldOrOver).Held.Reason, "inside Step")
	equal(t, e.String(), "insert")
}
