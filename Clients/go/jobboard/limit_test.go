package jobboard_test

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"jobboard.example/jobboard.git/Clients/go/jobboard"
)

// mailStaggered runs a job whose branches each sleep a unit longer than the one before, and then send a mail. The mails
// overlap, so that some branch works until long after the time limit. It reports whether the job has kept that limit.
func mailStaggered(t *testing.T, unit time.Duration) bool {
	ctx, client := setUp(t)
	var mails [45]atomic.Int32
	var branches []func(context.Context) error
	for i := range mails {
		branches = append(branches, func(ctx context.Context) error {
			if err := jobboard.Sleep(ctx, fmt.Sprint("nap ", i), time.Duration(i+1)*unit); err != nil {
				return err
			}
			return do(ctx, fmt.Sprint("mail ", i), func() { mails[i].Add(1); time.Sleep(3 * unit) })
		})
	}
	worker := newWorker(client)
	handler := func(ctx context.Context, _ *job) (any, error) { return nil, jobboard.Parallel(ctx, branches...) }
	echo.Handle(worker, handler)
	defer start(t, worker)()
	_, err := must(echo.Post(ctx, client, nil, jobboard.MaxFailures(1), jobboard.MaxRun(25*unit))).Result(ctx)
	if failure := new(jobboard.JobError); errors.As(err, &failure) {
		contains(t, failure.Failure, "max_run")
		return false
	}
	is(t, err, nil)
	for i := range mails {
		equal(t, mails[i].Load(), int32(1))
	}
	return true
}

func TestBranchesThatWakeOneAfterAnotherStayWithinTheirMaxRun(t *testing.T) {
	if testing.Short() {
		t.Skip("it takes 10 s")
	}
	t.Parallel()
	// A machine that stalls can miss any limit, so it gets longer times. A run that is never suspended misses them all.
	for unit := 200 * time.Millisecond; unit < 4*time.Second; unit *= 2 {
		if mailStaggered(t, unit) {
			return
		}
		t.Log("the job has reached its time limit with a unit of", unit)
	}
	t.Fail()
}
