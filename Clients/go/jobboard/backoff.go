package jobboard

import (
	"math/rand/v2"
	"slices"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/wire"
	"jobboard.example/jobboard.git/Clients/go/internal/worker"
)

// Backoff sets the delay after a failure. It doubles from first up to longest, and is shortened by up to 25 % at random.
// If first is at least as long, the delay is exactly first. Default: the board's backoff.
func Backoff(first, longest time.Duration) HandlerOption {
	first = max(first, 0)
	return BackoffFunc(func(failure int, _ error) time.Duration {
		if first >= longest {
			return first
		}
		doubled := min(float64(first)*float64(int64(1)<<min(max(failure-1, 0), 62)), float64(longest))
		return time.Duration(doubled * (0.75 + rand.Float64()/4))
	})
}

// BackoffList sets the exact delays after the first failure, the second and so on. The last repeats, so the list doesn't
// limit the attempts. It panics if the list is empty or a delay is negative or above 100 years.
func BackoffList(delays ...time.Duration) HandlerOption {
	if len(delays) == 0 || slices.Min(delays) < 0 || slices.Max(delays) > wire.LongestDuration {
		panic("jobboard: BackoffList needs at least one delay, and none may be negative or above 100 years")
	}
	delays = slices.Clone(delays)
	return BackoffFunc(func(failure int, _ error) time.Duration { return delays[min(failure, len(delays))-1] })
}

// BackoffFunc computes the delay from the number of the failure, which starts at 1, and its error. The function must be
// quick, and may be called twice for a failure. If it panics, or its delay is negative or above the cluster's limit, that is
// logged and the board's backoff applies.
func BackoffFunc(delay func(failure int, err error) time.Duration) HandlerOption {
	return HandlerOption{func(h *handler) { h.backoff = delay }}
}

// delay is for a failure that had this many before it.
func (r *run) delay(rules *handler, failures int, failure error) time.Duration {
	delay := worker.BoardsDelay
	if rules.backoff == nil {
		return delay
	}
	protect(func() error { delay = rules.backoff(failures+1, failure); return nil }, func(err error) {
		if err == nil && (delay < 0 || delay > wire.LongestDuration) {
			err = invalid("a job can't be delayed by %v", delay)
		}
		if err != nil {
			r.logger().Error("a backoff has failed, so the board's applies", "error", err)
			delay = worker.BoardsDelay
		}
	})
	return delay
}
