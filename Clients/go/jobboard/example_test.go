package jobboard_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"time"

	"jobboard.example/jobboard.git/Clients/go/jobboard"
)

// connect finds the cluster by JOBBOARD_URL.
func connect(board string) *jobboard.Client {
	client, err := jobboard.NewClient(jobboard.Config{Board: board, Timeout: time.Minute})
	if err != nil {
		log.Fatal(err)
	}
	return client
}

// work runs the worker in the background. The result stops it, and waits for it.
func work(worker *jobboard.Worker) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error)
	go func() { ended <- worker.Run(ctx) }()
	return func() {
		cancel()
		if err := <-ended; err != nil {
			log.Fatal(err)
		}
	}
}

func Example() {
	type Image struct {
		File  string `json:"file"`
		Width int    `json:"width"`
	}
	resize := jobboard.NewTask[Image, string]("resize", jobboard.MaxFailures(5))

	ctx, client := context.Background(), connect("images")
	defer client.Close()

	worker := jobboard.NewWorker(client, jobboard.WorkerConfig{Concurrency: 4})
	resize.Handle(worker, func(_ context.Context, job *jobboard.Job[Image]) (string, error) {
		return fmt.Sprintf("%d-%s", job.Details.Width, job.Details.File), nil
	})
	defer work(worker)()

	handle, err := resize.Post(ctx, client, Image{"cat.png", 640})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(handle.Result(ctx))
	// Output: 640-cat.png <nil>
}

func ExampleKey() {
	invoice := jobboard.NewTask[int, any]("invoice")
	ctx, client := context.Background(), connect("invoices")
	defer client.Close()

	for range 2 {
		handle, err := invoice.Post(ctx, client, 7, jobboard.Key("order:7"))
		fmt.Println(handle.Duplicate, err)
	}
	_, err := invoice.Post(ctx, client, 7, jobboard.Key("order:7"), jobboard.OnConflict(jobboard.ConflictRefuse))
	fmt.Println(errors.Is(err, jobboard.ErrDuplicate))
	// Output:
	// false <nil>
	// true <nil>
	// true
}

func ExampleClient_Jobs() {
	mail := jobboard.NewTask[string, any]("mail")
	ctx, client := context.Background(), connect("mail")
	defer client.Close()

	if _, err := client.Post(ctx, mail.Job("Ann"), mail.Job("Bob", jobboard.WithPriority(jobboard.High))); err != nil {
		log.Fatal(err)
	}
	for job, err := range client.Jobs(ctx, jobboard.JobQuery{Name: "mail"}) {
		if err != nil {
			log.Fatal(err)
		}
		fmt.Println(job.Priority, string(job.RawDetails))
	}
	// Output:
	// HIGH "Bob"
	// NORMAL "Ann"
}

func ExampleReject() {
	charge := jobboard.NewTask[int, any]("charge")
	ctx, client := context.Background(), connect("charges")
	defer client.Close()

	worker := jobboard.NewWorker(client, jobboard.WorkerConfig{})
	charge.Handle(worker, func(context.Context, *jobboard.Job[int]) (any, error) {
		return nil, jobboard.Reject(errors.New("the card has expired"))
	})
	defer work(worker)()

	handle, err := charge.Post(ctx, client, 7)
	if err != nil {
		log.Fatal(err)
	}
	var failed *jobboard.JobError
	if _, err := handle.Result(ctx); errors.As(err, &failed) {
		fmt.Println(failed.Failure)
	}
	// Output: the card has expired
}

func ExampleWaitFor() {
	expense := jobboard.NewTask[int, string]("expense")
	ctx, client := context.Background(), connect("expenses")
	defer client.Close()

	worker := jobboard.NewWorker(client, jobboard.WorkerConfig{})
	expense.Handle(worker, func(ctx context.Context, job *jobboard.Job[int]) (string, error) {
		manager, err := jobboard.WaitFor[string](ctx, "approval", jobboard.WaitTimeout(72*time.Hour))
		if errors.Is(err, jobboard.ErrWaitTimeout) {
			return "lapsed", nil
		} else if err != nil {
			return "", err // This includes ErrSuspended.
		}
		return jobboard.Step(ctx, "pay", func(context.Context) (string, error) {
			return fmt.Sprintf("paid %d, approved by %s", job.Details, manager), nil
		})
	})
	defer work(worker)()

	handle, err := expense.Post(ctx, client, 120)
	if err == nil {
		err = handle.Signal(ctx, "approval", "Ann")
	}
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(handle.Result(ctx))
	// Output: paid 120, approved by Ann <nil>
}

func ExampleCallAll() {
	square, squares := jobboard.NewTask[int, int]("square"), jobboard.NewTask[[]int, []int]("squares")
	ctx, client := context.Background(), connect("numbers")
	defer client.Close()

	worker := jobboard.NewWorker(client, jobboard.WorkerConfig{})
	square.Handle(worker, func(_ context.Context, job *jobboard.Job[int]) (int, error) { return job.Details * job.Details, nil })
	squares.Handle(worker, func(ctx context.Context, job *jobboard.Job[[]int]) ([]int, error) {
		var children []jobboard.NewJob
		for _, number := range job.Details {
			children = append(children, square.Job(number))
		}
		return jobboard.CallAll[int](ctx, "square", children)
	})
	defer work(worker)()

	handle, err := squares.Post(ctx, client, []int{1, 2, 3})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(handle.Result(ctx))
	// Output: [1 4 9] <nil>
}

func ExampleParseDuration() {
	fmt.Println(jobboard.ParseDuration("1d 12h"))
	// Output: 36h0m0s <nil>
}
