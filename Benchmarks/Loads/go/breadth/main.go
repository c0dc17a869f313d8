// The Go load of Benchmarks/breadth. Benchmarks/Python/breadth/load_python.py describes the requests and tasks.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"iter"
	"log"
	"os"
	"time"

	"jobboard.example/jobboard.git/Clients/go/jobboard"
)

type object = map[string]any

type jobKeys struct {
	Name, Key, Group string
	Details          json.RawMessage
	AfterGroup       string        `json:"after_group"`
	Delay            time.Duration `json:"delay_ms"`
	MaxFailures      int           `json:"max_failures"`
}

type request struct {
	Op, UUID, Name, Filter, From string
	Jobs                         []jobKeys
	Job                          jobKeys
	Value                        any
	Count                        int
	Every                        time.Duration `json:"every_ms"`
}

func (k jobKeys) newJob() jobboard.NewJob {
	var options []jobboard.Option
	add := func(isSet bool, option jobboard.Option) {
		if isSet {
			options = append(options, option)
		}
	}
	add(k.Key != "", jobboard.Key(k.Key))
	add(k.Group != "", jobboard.Group(k.Group))
	add(k.AfterGroup != "", jobboard.AfterGroup(k.AfterGroup))
	add(k.Delay != 0, jobboard.Delay(k.Delay*time.Millisecond))
	add(k.MaxFailures != 0, jobboard.MaxFailures(k.MaxFailures))
	return jobboard.NewTask[json.RawMessage, any](k.Name).Job(k.Details, options...)
}

// collect stops after count items, unless that is 0.
func collect[T any](items iter.Seq2[T, error], count int, pick func(T) any) (any, error) {
	found := []any{}
	for item, err := range items {
		if err != nil {
			return nil, err
		}
		if found = append(found, pick(item)); len(found) == count {
			break
		}
	}
	return found, nil
}

func (r request) perform(ctx context.Context, client *jobboard.Client) (answer any, err error) {
	switch r.Op {
	case "work":
		worker := jobboard.NewWorker(client, jobboard.WorkerConfig{Concurrency: 16})
		handleTasks(worker)
		go func() { log.Fatal(worker.Run(ctx)) }()
		return nil, nil
	case "post":
		var jobs []jobboard.NewJob
		for _, keys := range r.Jobs {
			jobs = append(jobs, keys.newJob())
		}
		posted, err := client.Post(ctx, jobs...)
		var uuids []object
		for _, job := range posted {
			uuids = append(uuids, object{"uuid": job.UUID})
		}
		return uuids, err
	case "result":
		return client.Result(ctx, r.UUID)
	case "signal":
		return nil, client.Signal(ctx, r.UUID, r.Name, r.Value)
	case "ask":
		err = client.Ask(ctx, r.UUID, r.Name, r.Value, &answer)
		return answer, err
	case "schedule":
		_, err = client.SetSchedule(ctx, r.Name, jobboard.Schedule{Job: r.Job.newJob(), Every: r.Every * time.Millisecond})
		return nil, err
	case "list":
		return collect(client.Jobs(ctx, jobboard.JobQuery{Filter: r.Filter}), 0, func(j *jobboard.JobInfo) any { return j.UUID })
	case "watch":
		events := client.Watch(ctx, jobboard.EventQuery{From: r.From})
		return collect(events, r.Count, func(e jobboard.Event) any { return object{"uuid": e.UUID} })
	case "follow":
		return collect(client.Follow(ctx, r.UUID, "values", 0), 0, func(e jobboard.Entry) any { return e.Value })
	}
	return nil, fmt.Errorf("unknown operation %q", r.Op)
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func main() {
	client, err := jobboard.NewClient(jobboard.Config{Board: os.Getenv("JOBBOARD_BOARD")})
	check(err)
	for requests, answers := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout); requests.More(); {
		var r request
		check(requests.Decode(&r))
		answer, err := r.perform(context.Background(), client)
		check(err)
		check(answers.Encode(object{"ok": answer}))
	}
}
