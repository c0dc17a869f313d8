package main

import (
	"bytes"
	"context"
	"encoding/json"
	"os"
	"time"

	"jobboard.example/jobboard.git/Clients/go/jobboard"
)

type ms = jobboard.Milliseconds

type request struct {
	ID                              json.RawMessage
	Op, UUID, Key, Name, From, Text string
	Jobs                            []jobKeys
	Job                             jobKeys
	Value                           any
	Count                           int
	Timeout                         ms `json:"timeout_ms"`

	Cron, TZ string
	Every    ms `json:"every_ms"`
	Jitter   ms `json:"jitter_ms"`
	Overlap  jobboard.Overlap
	CatchUp  jobboard.CatchUp `json:"catch_up"`

	Who         string
	Concurrency int
	TTL         ms  `json:"ttl_ms"`
	Grace       *ms `json:"grace_ms"`
	Quiet       bool
	Aliases     []string
}

func (d *driver) perform(ctx context.Context, r *request) (any, error) {
	client := d.client
	if d.problem != nil {
		return nil, d.problem
	}
	switch r.Op {
	case "post":
		jobs, err := newJobs(r.Jobs)
		if err != nil {
			return nil, err
		}
		posted, err := client.Post(ctx, jobs...)
		answers := []object{}
		for _, each := range posted {
			answers = append(answers, object{"uuid": each.UUID, "duplicate": each.Duplicate})
		}
		return answers, err
	case "get":
		job, err := client.Job(ctx, r.UUID)
		return plain(job), err
	case "result":
		if r.Timeout > 0 {
			var cancel context.CancelFunc
			ctx, cancel = context.WithTimeout(ctx, r.Timeout.Duration())
			defer cancel()
		}
		return jobboard.NewTask[any, any]("").Lookup(client, r.UUID).Result(ctx)
	case "cancel":
		return nil, client.Cancel(ctx, r.UUID)
	case "signal":
		if r.UUID == "" {
			return nil, client.SignalKey(ctx, r.Key, r.Name, r.Value)
		}
		return nil, client.Signal(ctx, r.UUID, r.Name, r.Value)
	case "schedule":
		job, err := r.Job.newJob()
		if err == nil {
			_, err = client.SetSchedule(ctx, r.Name, jobboard.Schedule{
				Job: job, Cron: r.Cron, TimeZone: r.TZ, Every: r.Every.Duration(), Jitter: r.Jitter.Duration(),
				Overlap: r.Overlap, CatchUp: r.CatchUp,
			})
		}
		return nil, err
	case "get_schedule":
		return d.schedule(ctx, r.Name)
	case "unschedule":
		return nil, client.DeleteSchedule(ctx, r.Name)
	case "watch":
		return d.watch(ctx, r)
	case "duration":
		duration, err := jobboard.ParseDuration(r.Text)
		return duration.Milliseconds(), err
	case "calls":
		return knownCalls, nil
	case "open":
		openGate(r.Name, r.Value == true)
		return nil, nil
	case "work":
		d.work(r)
		return nil, nil
	}
	return nil, errUnmapped
}

func (d *driver) schedule(ctx context.Context, name string) (any, error) {
	s, err := d.client.Schedule(ctx, name)
	if err != nil {
		return nil, err
	}
	answer := plain(s).(object)
	for key, duration := range map[string]time.Duration{"every_ms": s.Every, "jitter_ms": s.Jitter} {
		if duration != 0 {
			answer[key] = duration.Milliseconds()
		}
	}
	return answer, nil
}

func (d *driver) watch(ctx context.Context, r *request) (any, error) {
	var events []jobboard.Event
	for event, err := range d.client.Watch(ctx, jobboard.EventQuery{From: r.From}) {
		if err != nil {
			return nil, err
		}
		if events = append(events, event); len(events) >= r.Count {
			break
		}
	}
	return plain(events), nil
}

func (d *driver) work(r *request) {
	config := jobboard.WorkerConfig{Who: r.Who, Concurrency: r.Concurrency, TTL: r.TTL.Duration()}
	if r.Grace != nil {
		config.Grace = max(r.Grace.Duration(), time.Millisecond)
	}
	if !r.Quiet {
		config.Middleware = append(config.Middleware, announce)
	}
	if os.Getenv("DRIVER_TRACING") != "" {
		addTracing(&config)
	}
	worker := jobboard.NewWorker(d.client, config)
	relayTask.Handle(worker, passOn)
	handleTasks(worker)
	handlePrograms(worker, d.client)
	for _, name := range r.Aliases {
		jobboard.NewTask[details, any](name).Handle(worker, echo)
	}
	d.workers.Add(1)
	go func() {
		defer d.workers.Done()
		if err := worker.Run(d.ctx); err != nil {
			emit(object{"event": "worker_failed", "error": describe(err)})
			os.Exit(1)
		}
	}()
}

func announce(ctx context.Context, job *jobboard.JobInfo, next func(context.Context) error) error {
	jobs := jobboard.CurrentBatch(ctx)
	if jobs == nil {
		jobs = append(jobs, job)
	}
	for _, each := range jobs {
		emit(object{"event": "started", "uuid": each.UUID, "fence": each.Fence})
	}
	return next(ctx)
}

// plain returns the JSON of one of the library's values, with null for its zero times.
func plain(value any) (result any) {
	data, err := json.Marshal(value)
	if err == nil {
		err = decode(bytes.ReplaceAll(data, []byte(`"0001-01-01T00:00:00Z"`), []byte("null")), &result)
	}
	if err != nil {
		panic(err)
	}
	return result
}
