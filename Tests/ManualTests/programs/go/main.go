// Tabs runs the manual's Go tabs. test_tabs.py explains the markers.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"time"

	"jobboard.example/jobboard.git/Clients/go/jobboard"
)

type (
	Order struct{ ID int }
	Album struct{ Files []string }
)

var (
	order  = jobboard.NewTask[Order, string]("order")
	album  = jobboard.NewTask[Album, []string]("album")
	upload = jobboard.NewTask[Image, any]("upload")
	index  = jobboard.NewTask[string, int]("index")
)

// tab worker

type Image struct {
	File string `json:"file"`
}

var resize = jobboard.NewTask[Image, string]("resize")

// end

func charge(id int) (string, error) { return fmt.Sprint("receipt-", id), nil }

func insertAll(jobs []*jobboard.BatchJob[string, int]) error {
	for row, job := range jobs {
		job.SetResult(row)
	}
	return nil
}

// tab worker
func work(ctx context.Context, client *jobboard.Client) error {
	worker := jobboard.NewWorker(client, jobboard.WorkerConfig{})
	resize.Handle(worker, func(ctx context.Context, job *jobboard.Job[Image]) (string, error) {
		return "small-" + job.Details.File, nil
	})
	// tab batch
	index.HandleBatch(worker, 500, func(ctx context.Context, jobs []*jobboard.BatchJob[string, int]) error {
		return insertAll(jobs) // calls SetResult or SetError on each
	})
	// tab steps
	order.Handle(worker, func(ctx context.Context, job *jobboard.Job[Order]) (string, error) {
		pay := func(context.Context) (string, error) { return charge(job.Details.ID) }
		if _, err := jobboard.Step(ctx, "charge", pay); err != nil {
			return "", err
		}
		approver, err := jobboard.WaitFor[string](ctx, "approval", jobboard.WaitTimeout(72*time.Hour))
		if err != nil {
			return "", err
		}
		return approver, jobboard.Sleep(ctx, "cool-off", time.Second)
	})
	// tab children
	album.Handle(worker, func(ctx context.Context, job *jobboard.Job[Album]) ([]string, error) {
		var jobs []jobboard.NewJob
		for _, file := range job.Details.Files {
			jobs = append(jobs, resize.Job(Image{file}))
		}
		return jobboard.CallAll[string](ctx, "resize", jobs)
	})
	// tab follow-up
	upload.Handle(worker, func(ctx context.Context, job *jobboard.Job[Image]) (any, error) {
		return nil, jobboard.FollowUp(ctx, resize.Job(job.Details))
	})
	// tab worker
	return worker.Run(ctx)
}

// end

func postWithOptions(ctx context.Context, client *jobboard.Client, image Image) {
	// tab delay
	job, err := resize.Post(ctx, client, image, jobboard.Delay(time.Hour), jobboard.WithPriority(jobboard.High))
	check(err)
	// tab cancel
	err = job.Cancel(ctx)
	check(err)
	// tab retries
	_, err = resize.Post(ctx, client, image, jobboard.MaxFailures(5), jobboard.MaxRun(10*time.Minute))
	check(err)
	// end
	for range 2 {
		// tab key
		_, err = resize.Post(ctx, client, image, jobboard.Key("cat"))
		check(err)
		// end
	}
	// tab group
	_, err = resize.Post(ctx, client, image, jobboard.Group("customer:7"))
	check(err)
	// tab policy
	rates := []jobboard.Rate{{Count: 30, Per: time.Minute}}
	err = client.SetGroup(ctx, jobboard.GroupPolicy{Pattern: "customer:*", Running: 2, Rates: rates})
	check(err)
	// tab schedule
	nightly := jobboard.Schedule{Cron: "0 2 * * *", TimeZone: "Europe/Berlin", Job: resize.Job(image)}
	_, err = client.SetSchedule(ctx, "nightly", nightly)
	check(err)
	// tab signal
	err = client.SignalKey(ctx, "order:7", "approval", "ann")
	check(err)
	// end
}

func main() {
	ctx := context.Background()
	client, err := jobboard.NewClient(jobboard.Config{})
	check(err)
	defer client.Close()
	if os.Args[1] == "work" {
		check(work(ctx, client))
		return
	}
	postWithOptions(ctx, client, Image{File: "cat.png"})
	// tab post
	image := Image{File: "cat.png"}
	job, err := resize.Post(ctx, client, image)
	check(err)
	file, err := job.Result(ctx)
	check(err)
	fmt.Println(file)
	// tab after
	_, err = resize.Post(ctx, client, image, jobboard.After(job.UUID))
	check(err)
	// end
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
