// Shop charges an order, waits for its approval and packs its items. A declined order is refunded.
// With `jobboard serve` running, it takes one order through all of that:
//
//	go run . tea cups
package main

import (
	"context"
	"fmt"
	"log"
	"log/slog"
	"os"
	"os/signal"
	"syscall"
	"time"

	"jobboard.example/jobboard.git/Clients/go/jobboard"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	parcels, err := run(ctx, jobboard.Config{Board: "shop"}, Order{ID: os.Getpid(), Items: os.Args[1:]})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(parcels)
}

func run(ctx context.Context, config jobboard.Config, order Order) ([]string, error) {
	client, err := jobboard.NewClient(config)
	if err != nil {
		return nil, err
	}
	defer client.Close()

	pay := func(ctx context.Context, order, cents int) error {
		slog.InfoContext(ctx, "paying", "order", order, "cents", cents)
		return nil
	}
	ctx, stop := context.WithCancelCause(ctx)
	worker, stopped := shop{pay, 100 * time.Millisecond}.newWorker(client), make(chan struct{})
	go func() {
		defer close(stopped)
		stop(worker.Run(ctx))
	}()
	defer func() { stop(nil); <-stopped }()

	handle, err := place(ctx, client, order)
	if err != nil {
		return nil, err
	}
	if err := client.SignalKey(ctx, key(order.ID), "approval", true); err != nil {
		return nil, err
	}
	return handle.Result(ctx)
}
