package jobboard_test

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/guess"
	"jobboard.example/jobboard.git/Clients/go/jobboard"
)

// guessCounter counts the guesses that can change what a run does.
type guessCounter struct {
	guess.Guesser
	count atomic.Int32
}

func (g *guessCounter) UserGoroutine() string {
	id := g.Guesser.UserGoroutine()
	if id != "" {
		g.count.Add(1)
	}
	return id
}

func (g *guessCounter) LockedGoroutines(since time.Time, maxPause time.Duration) map[string]bool {
	g.count.Add(1)
	return g.Guesser.LockedGoroutines(since, maxPause)
}

func (g *guessCounter) IsPlainPost(uuid string) bool {
	g.count.Add(1)
	return g.Guesser.IsPlainPost(uuid)
}

// guessesOf runs a job to its end. It waits beside a step and races, in branches that `fork` makes.
func guessesOf(t *testing.T, fork func(context.Context, ...func(context.Context) error) error) int32 {
	ctx, client := setUp(t)
	worker := newWorker(client)
	guesses := &guessCounter{Guesser: guess.New()}
	worker.SetGuesses(guesses)
	echo.Handle(worker, func(ctx context.Context, _ *job) (any, error) {
		return nil, fork(ctx, func(ctx context.Context) error {
			if _, err := jobboard.Step(ctx, "charge", func(context.Context) (int, error) { return 1, nil }); err != nil {
				return err
			}
			return jobboard.Sleep(ctx, "nap", time.Millisecond)
		}, func(ctx context.Context) error {
			_, err := jobboard.First(ctx, "reply", jobboard.ForSignal("yes", nil), jobboard.ForDuration(time.Millisecond))
			return err
		})
	})
	start(t, worker)
	must(must(echo.Post(ctx, client, nil)).Result(ctx))
	return guesses.count.Load()
}

func TestNoGuessDecidesForAProgramThatUsesParallelAndFirst(t *testing.T) {
	t.Parallel()
	equal(t, guessesOf(t, jobboard.Parallel), int32(0))
}

func TestAProgramsOwnGoroutinesAreGuessed(t *testing.T) {
	t.Parallel()
	count := guessesOf(t, func(ctx context.Context, branches ...func(context.Context) error) error {
		errs := make(chan error)
		for _, branch := range branches {
			go func() { errs <- branch(ctx) }()
		}
		return errors.Join(<-errs, <-errs)
	})
	equal(t, count > 0, true)
}
