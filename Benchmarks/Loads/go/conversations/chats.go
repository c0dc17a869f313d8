package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"math/rand/v2"
	"time"

	"jobboard.example/jobboard.git/Clients/go/jobboard"
)

const meanBurst = 4

// The details are the idle time, and the result is the messages that the job has received. Kills must not trash it.
var chat = jobboard.NewTask[time.Duration, []int]("chat", jobboard.MaxLostClaims(0))

func collect(ctx context.Context, job *jobboard.Job[time.Duration]) ([]int, error) {
	messages := []int{}
	for {
		message, err := jobboard.WaitFor[int](ctx, "say", jobboard.WaitTimeout(job.Details))
		if errors.Is(err, jobboard.ErrWaitTimeout) {
			return messages, nil
		} else if err != nil {
			return nil, err
		}
		messages = append(messages, message)
	}
}

// send numbers the messages from 0, chat by chat, and returns for each the job that the cluster has named in its answer.
func send(ctx context.Context, client *jobboard.Client, chats, count int, idle time.Duration) []string {
	recipients := make([]string, chats*count)
	inParallel(chats, func(number int) {
		job := chat.Job(idle, jobboard.Key(fmt.Sprint("chat:", number)))
		for message := number * count; message < (number+1)*count; message++ {
			recipients[message] = sendUntilAcknowledged(ctx, client, job, message)
			if rand.N(meanBurst) == 0 {
				awaitEnding(ctx, client, recipients[message], idle)
			}
		}
	})
	return recipients
}

// awaitEnding returns at about the time when a chat ends. With fixed pauses, a busy cluster's chats would never be idle.
func awaitEnding(ctx context.Context, client *jobboard.Client, uuid string, idle time.Duration) {
	for {
		start := time.Now()
		// An error only spoils the aim.
		if job, err := client.Job(ctx, uuid); err != nil || job.State != jobboard.Claimed && len(job.Signals) == 0 {
			// Ending takes a few requests, each at least as slow as this one.
			time.Sleep(idle + rand.N(idle/2+8*time.Since(start)))
			return
		}
		time.Sleep(idle / 2)
	}
}

func sendUntilAcknowledged(ctx context.Context, client *jobboard.Client, job jobboard.NewJob, message int) string {
	key := jobboard.IdempotencyKey(fmt.Sprint("message-", message))
	for {
		posted, err := client.PostWithSignal(ctx, job, "say", message, key)
		if err == nil {
			return posted.UUID
		}
		var problem *jobboard.Error
		isInDoubt := errors.As(err, &problem) && problem.Outcome != jobboard.NotApplied
		if !isInDoubt && !errors.Is(err, jobboard.ErrUnavailable) && !errors.Is(err, jobboard.ErrOverloaded) {
			log.Fatalf("message %d: %v", message, err)
		}
		time.Sleep(50 * time.Millisecond)
	}
}
