package main

import (
	"context"
	"slices"
	"testing"
	"time"

	"jobboard.example/jobboard.git/Clients/go/jobboard"
	"jobboard.example/jobboard.git/Clients/go/jobboardtest"
)

func TestMain(m *testing.M) { jobboardtest.Main(m) }

func TestTheProgramShipsAnOrder(t *testing.T) {
	parcels, err := run(context.Background(), jobboardtest.Config(t), Order{7, []string{"tea", "cups"}})
	if err != nil || !slices.Equal(parcels, []string{"a parcel with tea", "a parcel with cups"}) {
		t.Fatal(parcels, err)
	}
}

func TestAnOrderIsChargedOnceAndRefundedIfItIsDeclined(t *testing.T) {
	for isApproved, want := range map[bool]struct {
		state    jobboard.State
		payments []int
	}{true: {jobboard.Complete, []int{500}}, false: {jobboard.Trashed, []int{500, -500}}} {
		ctx, client := context.Background(), jobboardtest.NewClient(t)
		var payments []int
		pay := func(_ context.Context, _, cents int) error { payments = append(payments, cents); return nil }
		worker := shop{pay, 24 * time.Hour}.newWorker(client)

		handle, err := place(ctx, client, Order{7, []string{"tea"}})
		if err != nil {
			t.Fatal(err)
		}
		jobboardtest.RunUntilIdle(t, worker)
		if err := handle.Signal(ctx, "approval", isApproved); err != nil {
			t.Fatal(err)
		}
		jobboardtest.RunUntilIdle(t, worker)

		if job, err := handle.Job(ctx); err != nil || job.State != want.state || !slices.Equal(payments, want.payments) {
			t.Errorf("approved: %v; got %+v, %v, %v", isApproved, job, err, payments)
		}
	}
}
