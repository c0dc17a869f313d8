package main

import (
	"context"
	"slices"
	"testing"
	"time"

	"jobboard.example/jobboard.git/Clients/go/jobboardtest"
)

func TestAYearWithADeclinedCardAReminderAndACancel(t *testing.T) {
	ctx := context.Background()
	clock, client := jobboardtest.NewClock(t)
	began := clock.Now()
	var paid, declined, reminded []int
	hasNewCard := false
	worker := billing{
		charge: func(_ context.Context, s Subscription) error {
			if s.Month == 4 && !hasNewCard {
				declined = append(declined, int(clock.Now().Sub(began)/day))
				return errDeclined
			}
			paid = append(paid, s.Month)
			return nil
		},
		remind: func(_ context.Context, s Subscription) error { reminded = append(reminded, s.Month); return nil },
	}.newWorker(client)
	handle, err := subscribe.Post(ctx, client, Subscription{"ann", 1})
	if err != nil {
		t.Fatal(err)
	}

	clock.Advance(worker, 95*day)
	if !slices.Equal(declined, []int{90, 91, 92}) || !slices.Equal(reminded, []int{4}) {
		t.Fatalf("declined on the days %v, and reminded in the months %v", declined, reminded)
	}
	hasNewCard = true
	if err := handle.Signal(ctx, "new card", nil); err != nil {
		t.Fatal(err)
	}
	clock.Advance(worker, 265*day)
	if err := handle.Signal(ctx, "cancel", nil); err != nil {
		t.Fatal(err)
	}
	clock.Advance(worker, time.Hour)

	job, err := handle.Job(ctx)
	if err != nil || string(job.Result) != `"cancelled"` || !slices.Equal(paid, []int{1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12}) {
		t.Fatalf("got %+v, %v, and payments for the months %v", job, err, paid)
	}
}
