package main

import (
	"context"
	"log"
	"slices"
	"strings"
	"time"

	"jobboard.example/jobboard.git/Clients/go/jobboard"
)

const topic = "tokens"

type plan struct {
	Count int     `json:"count"`
	Pause float64 `json:"pause"` // In seconds.
	Bytes int     `json:"bytes"` // Of each token's text.
}

type token struct {
	Number int    `json:"n"`
	Time   int64  `json:"t"` // In microseconds since 1970, since Go's monotonic clock differs between processes.
	Text   string `json:"text,omitempty"`
}

var stream = jobboard.NewTask[plan, any]("stream", jobboard.MaxFailures(1))

func emit(ctx context.Context, job *jobboard.Job[plan]) (any, error) {
	return jobboard.Step(ctx, "think", func(ctx context.Context) (any, error) {
		start, text := time.Now(), strings.Repeat("x", job.Details.Bytes)
		for number := range job.Details.Count {
			if job.Details.Pause > 0 {
				time.Sleep(time.Duration(float64(number)*job.Details.Pause*float64(time.Second)) - time.Since(start))
			}
			if err := jobboard.Emit(ctx, topic, token{number, time.Now().UnixMicro(), text}); err != nil {
				return nil, err
			}
		}
		return nil, nil
	})
}

type timing struct {
	Seconds   float64 `json:"seconds"`   // From the first post to the end of the last follower.
	Latencies []int64 `json:"latencies"` // Of each value, in microseconds.
}

func follow(ctx context.Context, client *jobboard.Client, jobs int, details plan) timing {
	start, latencies := time.Now(), make([][]int64, jobs)
	inParallel(jobs, func(number int) {
		job, err := stream.Post(ctx, client, details)
		check(err)
		latencies[number] = read(ctx, job, details.Count)
	})
	return timing{time.Since(start).Seconds(), slices.Concat(latencies...)}
}

// read ends the program unless the output is exactly the values in order, and then the end of a complete job.
func read(ctx context.Context, job jobboard.JobHandle[any], count int) []int64 {
	latencies := make([]int64, 0, count)
	for entry, err := range job.Follow(ctx, topic, 0) {
		check(err)
		if entry.State == jobboard.Complete && len(latencies) == count {
			return latencies
		}
		var value token
		if entry.Decode(&value) != nil || value.Number != len(latencies) {
			const text = "after %d of %d values, %s has the entry %s %s%s"
			log.Fatalf(text, len(latencies), count, job.UUID, entry.Kind, entry.Value, entry.State)
		}
		latencies = append(latencies, time.Now().UnixMicro()-value.Time)
	}
	log.Fatalf("the output of %s has no end", job.UUID)
	return nil
}
