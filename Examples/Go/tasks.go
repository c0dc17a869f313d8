package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"jobboard.example/jobboard.git/Clients/go/jobboard"
)

// Order is what a customer has bought.
type Order struct {
	ID    int      `json:"id"`
	Items []string `json:"items"`
}

var (
	ship   = jobboard.NewTask[Order, []string]("ship", jobboard.MaxFailures(5))
	pack   = jobboard.NewTask[string, string]("pack")
	refund = jobboard.NewTask[int, any]("refund")
)

func key(id int) string { return fmt.Sprint("order:", id) }

func place(ctx context.Context, client *jobboard.Client, order Order) (jobboard.JobHandle[[]string], error) {
	return ship.Post(ctx, client, order, jobboard.Key(key(order.ID)), jobboard.OnTrash(refund.Job(order.ID)))
}

// shop stands for the payment service.
type shop struct {
	pay     func(ctx context.Context, order, cents int) error
	coolOff time.Duration
}

func (s shop) newWorker(client *jobboard.Client) *jobboard.Worker {
	worker := jobboard.NewWorker(client, jobboard.WorkerConfig{Concurrency: 8})
	ship.Handle(worker, s.ship, jobboard.TimeLimit(time.Minute))
	pack.Handle(worker, s.pack)
	refund.Handle(worker, s.refund)
	return worker
}

func (s shop) ship(ctx context.Context, job *jobboard.Job[Order]) ([]string, error) {
	order := job.Details
	if _, err := jobboard.Step(ctx, "charge", func(ctx context.Context) (int, error) {
		cents := 500 * len(order.Items)
		return cents, s.pay(ctx, order.ID, cents)
	}); err != nil {
		return nil, err
	}
	isApproved, err := jobboard.WaitFor[bool](ctx, "approval", jobboard.WaitTimeout(72*time.Hour))
	if err != nil {
		return nil, err
	}
	if !isApproved {
		return nil, jobboard.Reject(errors.New("the order was declined"))
	}
	if err := jobboard.Sleep(ctx, "cool-off", s.coolOff); err != nil {
		return nil, err
	}
	var parcels []jobboard.NewJob
	for _, item := range order.Items {
		parcels = append(parcels, pack.Job(item))
	}
	return jobboard.CallAll[string](ctx, "pack", parcels)
}

func (shop) pack(ctx context.Context, job *jobboard.Job[string]) (string, error) {
	slog.InfoContext(ctx, "packing", "item", job.Details)
	return "a parcel with " + job.Details, nil
}

// refund runs when an order is trashed, and undoes its charge if there was one.
func (s shop) refund(ctx context.Context, job *jobboard.Job[int]) (any, error) {
	for trashed, err := range jobboard.Parents(ctx) {
		if err != nil {
			return nil, err
		}
		for _, step := range trashed.Steps {
			var cents int
			if step.Name == "charge" && json.Unmarshal(step.Value, &cents) == nil {
				return nil, s.pay(ctx, job.Details, -cents)
			}
		}
	}
	return nil, nil
}
