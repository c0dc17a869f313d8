package jobboard_test

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"jobboard.example/jobboard.git/Clients/go/jobboard"
)

func TestASharedLimitIsSetAndDeletedBesideThePolicyOfItsPattern(t *testing.T) {
	t.Parallel()
	ctx, client := setUp(t)
	own := jobboard.GroupPolicy{Pattern: "c:*", Running: 2}
	shared := jobboard.GroupPolicy{Pattern: "c:*", Running: 5, Together: true}
	is(t, client.SetGroup(ctx, own), nil)
	is(t, client.SetGroup(ctx, shared), nil)
	found := must(client.GroupPolicies(ctx))
	slices.SortFunc(found, func(a, b jobboard.GroupPolicy) int { return a.Running - b.Running })
	equal(t, found, []jobboard.GroupPolicy{own, shared})
	is(t, client.DeleteSharedLimit(ctx, "c:*"), nil)
	equal(t, must(client.GroupPolicies(ctx)), []jobboard.GroupPolicy{own})
}

func TestAllOfManyPoliciesAreListed(t *testing.T) {
	t.Parallel()
	ctx, client := setUp(t)
	for i := range 65 {
		is(t, client.SetGroup(ctx, jobboard.GroupPolicy{Pattern: fmt.Sprint("c:", i), Running: 1}), nil)
	}
	equal(t, len(must(client.GroupPolicies(ctx))), 65)
}

func TestAPausedGroupIsNotClaimedUntilItIsResumed(t *testing.T) {
	t.Parallel()
	ctx, client := setUp(t)
	is(t, client.PauseGroup(ctx, "c:1", jobboard.GroupPauseOptions{Reason: "unpaid", For: time.Hour}), nil)
	handle := must(echo.Post(ctx, client, nil, jobboard.Group("c:1")))
	worker := workerWith(client, func(context.Context, *job) (any, error) { return nil, nil })
	runUntilIdle(ctx, t, worker)
	equal(t, must(handle.Job(ctx)).State, jobboard.Unclaimed)
	is(t, client.ResumeGroup(ctx, "c:1"), nil)
	runUntilIdle(ctx, t, worker)
	equal(t, must(handle.Job(ctx)).State, jobboard.Complete)
}

func TestAChildInheritsUnlessItIsToldOtherwise(t *testing.T) {
	t.Parallel()
	ctx, client := setUp(t)
	child := jobboard.NewTask[int, string]("child")
	worker := workerWith(client, func(ctx context.Context, _ *job) (any, error) {
		normal := jobboard.WithPriority(jobboard.Normal)
		jobs := []jobboard.NewJob{child.Job(0), child.Job(1, normal), child.Job(2, jobboard.Inherit(false))}
		return jobboard.CallAll[string](ctx, "children", jobs)
	})
	child.Handle(worker, func(_ context.Context, job *jobboard.Job[int]) (string, error) {
		return fmt.Sprintf("%s %v %q %v", job.Priority, job.Tags, job.Group, job.GroupInherited), nil
	})
	start(t, worker)
	handle := must(echo.Post(ctx, client, nil, jobboard.WithPriority(jobboard.High), jobboard.Tags("eu"), jobboard.Group("c:1")))
	equal(t, must(handle.Result(ctx)), []any{`HIGH [eu] "c:1" true`, `NORMAL [eu] "c:1" true`, `NORMAL [] "" false`})
}

func TestASupersededJobLooksCancelled(t *testing.T) {
	t.Parallel()
	ctx, client := setUp(t)
	task := jobboard.NewTask[int, any]("version", jobboard.Key("k"), jobboard.OnConflict(jobboard.ConflictSupersede))
	old := must(task.Post(ctx, client, 1))
	must(task.Post(ctx, client, 2))
	_, err := old.Result(ctx)
	is(t, err, jobboard.ErrJobCancelled)
	equal(t, must(old.Job(ctx)).Superseded, true)
}

func TestAWatchSelectsAndShowsGroupsAndTags(t *testing.T) {
	t.Parallel()
	ctx, client := setUp(t)
	for _, group := range []string{"c:1", "c:2"} {
		must(echo.Post(ctx, client, nil, jobboard.Group(group), jobboard.Tags("eu")))
	}
	for event, err := range client.Watch(ctx, jobboard.EventQuery{From: "0", Filter: "group=c:2 tag=eu"}) {
		is(t, err, nil)
		equal(t, []any{event.Group, event.Tags}, []any{"c:2", []string{"eu"}})
		break
	}
}
