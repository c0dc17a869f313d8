package main

import (
	"context"
	"errors"
	"time"

	"jobboard.example/jobboard.git/Clients/go/jobboard"
)

const day = 24 * time.Hour

// Subscription is a customer's next month.
type Subscription struct {
	Customer string `json:"customer"`
	Month    int    `json:"month"`
}

var (
	subscribe   = jobboard.NewTask[Subscription, string]("subscribe")
	errDeclined = errors.New("the card was declined")
)

// billing stands for the services that charge a card and send a mail.
type billing struct {
	charge, remind func(ctx context.Context, s Subscription) error
}

func (b billing) newWorker(client *jobboard.Client) *jobboard.Worker {
	worker := jobboard.NewWorker(client, jobboard.WorkerConfig{})
	subscribe.Handle(worker, b.month, jobboard.TimeLimit(time.Minute))
	return worker
}

// month bills once, and starts the job again 30 days later.
func (b billing) month(ctx context.Context, job *jobboard.Job[Subscription]) (string, error) {
	s := job.Details
	charge := func(ctx context.Context) (any, error) { return nil, b.charge(ctx, s) }
	_, err := jobboard.StepWith(ctx, "charge", charge, jobboard.Attempts(3), jobboard.Backoff(day, day))
	if errors.As(err, new(*jobboard.StepError)) {
		remind := func(ctx context.Context) (any, error) { return nil, b.remind(ctx, s) }
		if _, err = jobboard.Step(ctx, "remind", remind); err != nil {
			return "", err
		}
		_, err = jobboard.WaitFor[any](ctx, "new card", jobboard.WaitTimeout(7*day))
		if errors.Is(err, jobboard.ErrWaitTimeout) {
			return "lapsed", nil
		} else if err == nil {
			_, err = jobboard.Step(ctx, "charge the new card", charge)
		}
	}
	if err != nil {
		return "", err
	}
	winner, err := jobboard.First(ctx, "month", jobboard.ForSignal("cancel", nil), jobboard.ForDuration(30*day))
	if err != nil {
		return "", err
	}
	if winner == 0 {
		return "cancelled", nil
	}
	return "", subscribe.ContinueWith(ctx, Subscription{s.Customer, s.Month + 1})
}
