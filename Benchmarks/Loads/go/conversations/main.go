// The Go load of Benchmarks/conversations: load COMMAND [FLAGS]
//
//	work     runs a worker for chats and streams
//	chat     posts messages with a signal, and prints as JSON which job each went to
//	follow   posts streams, checks their output, and prints as JSON how long it took
package main

import (
	"context"
	"encoding/json"
	"flag"
	"log"
	"os"
	"sync"
	"time"

	"jobboard.example/jobboard.git/Clients/go/jobboard"
)

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

// inParallel calls a function with each number from 0, and waits for all calls.
func inParallel(count int, function func(int)) {
	var calls sync.WaitGroup
	for number := range count {
		calls.Add(1)
		go func() {
			defer calls.Done()
			function(number)
		}()
	}
	calls.Wait()
}

func main() {
	if len(os.Args) < 2 {
		log.Fatal("usage: load work|chat|follow [FLAGS]")
	}
	jobs := flag.Int("jobs", 1, "the number of chats or streams")
	count := flag.Int("count", 1, "the messages or values of each")
	pause := flag.Duration("pause", 0, "the time between values")
	idle := flag.Duration("idle", time.Second, "a chat ends after this long without a message")
	ttl := flag.Duration("ttl", 0, "how long the worker's claims outlast it")
	check(flag.CommandLine.Parse(os.Args[2:]))
	// A stall should show in the figures, and not end the run.
	client, err := jobboard.NewClient(jobboard.Config{Board: "default", Timeout: time.Minute})
	check(err)
	defer client.Close()

	ctx, output := context.Background(), json.NewEncoder(os.Stdout)
	switch os.Args[1] {
	case "work":
		worker := jobboard.NewWorker(client, jobboard.WorkerConfig{Concurrency: 128, TTL: *ttl})
		chat.Handle(worker, collect)
		stream.Handle(worker, emit)
		check(worker.Run(ctx))
	case "chat":
		check(output.Encode(send(ctx, client, *jobs, *count, *idle)))
	case "follow":
		check(output.Encode(follow(ctx, client, *jobs, plan{Count: *count, Pause: pause.Seconds()})))
	default:
		log.Fatalf("unknown command %q", os.Args[1])
	}
}
