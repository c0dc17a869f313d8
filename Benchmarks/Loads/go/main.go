// The Go load of Benchmarks/clients: load IN_FLIGHT [TEXTS]
//
// It runs a worker until SIGTERM. With TEXTS, a file with a JSON array of strings, it also posts the jobs.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"log"
	"math/rand/v2"
	"os"
	"os/signal"
	"strconv"
	"sync"
	"sync/atomic"
	"syscall"

	"jobboard.example/jobboard.git/Clients/go/jobboard"
)

type numbered struct {
	Number int `json:"number"`
}

type details struct {
	Text string `json:"text"`
}

var (
	nothing = jobboard.NewTask[numbered, any]("nothing")
	bench   = jobboard.NewTask[details, any]("bench")
)

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func arguments() (inFlight int, texts []string) {
	if len(os.Args) < 2 {
		log.Fatal("usage: load IN_FLIGHT [TEXTS]")
	}
	inFlight, err := strconv.Atoi(os.Args[1])
	check(err)
	if len(os.Args) > 2 {
		data, err := os.ReadFile(os.Args[2])
		check(err)
		check(json.Unmarshal(data, &texts))
	}
	return inFlight, texts
}

func main() {
	inFlight, texts := arguments()
	terminated, release := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer release()
	client, err := jobboard.NewClient(jobboard.Config{Board: "default"})
	check(err)
	defer client.Close()

	var posted, handled atomic.Int64
	calls := make(chan struct{}, inFlight)
	worker := jobboard.NewWorker(client, jobboard.WorkerConfig{Concurrency: inFlight})
	nothing.Handle(worker, func(context.Context, *jobboard.Job[numbered]) (any, error) { return nil, nil })
	bench.Handle(worker, func(context.Context, *jobboard.Job[details]) (any, error) {
		handled.Add(1)
		calls <- struct{}{}
		return nil, nil
	})

	var loops sync.WaitGroup
	for i := 0; i < inFlight && len(texts) > 0; i++ {
		loops.Add(1)
		go func() {
			defer loops.Done()
			for terminated.Err() == nil {
				_, err := bench.Post(context.Background(), client, details{texts[rand.IntN(len(texts))]})
				check(err)
				posted.Add(1)
				<-calls
			}
		}()
	}

	working, stopWorker := context.WithCancel(context.Background())
	go func() {
		<-terminated.Done()
		loops.Wait()
		stopWorker()
	}()
	check(worker.Run(working))
	fmt.Printf("posted=%d handled=%d\n", posted.Load(), handled.Load())
}
