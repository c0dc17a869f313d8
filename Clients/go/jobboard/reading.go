package jobboard

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/transport"
	"jobboard.example/jobboard.git/Clients/go/internal/wire"
)

// query has a URL's parameters. Empty ones are left out.
type query map[string]string

func (c *cluster) get(ctx context.Context, path string, parameters query, wait time.Duration, answer any) error {
	values := url.Values{}
	for name, value := range parameters {
		if value != "" {
			values.Set(name, value)
		}
	}
	r := &transport.Request{Method: http.MethodGet, Path: path, Wait: wait, Answer: answer}
	r.MayLackRoute = strings.HasSuffix(path, "/steps")
	r.NeedsFormat7 = strings.HasSuffix(path, "/output") || strings.HasSuffix(path, "/answer")
	// Items without fields are only counted.
	_, r.IsBrief = answer.(*page[struct{}])
	if len(values) > 0 {
		r.Path += "?" + values.Encode()
	}
	if wait == 0 {
		return c.Call(ctx, r)
	}
	return c.Send(ctx, r).Public()
}

// page has items under one of its keys.
type page[T any] struct {
	Jobs, Steps, Schedules, Events []T
	Cursor                         string
	LostRanges                     []LostRange `json:"lost_ranges"`
	Scanned, Unreadable            int
}

func (p *page[T]) items() []T { return slices.Concat(p.Jobs, p.Steps, p.Schedules, p.Events) }

// pages yields the items of a list, or the problem if there is one. It ends after an error.
func pages[T any](ctx context.Context, c *cluster, path string, problem error, filters query) iter.Seq2[T, error] {
	return observedPages[T](ctx, c, path, problem, filters, JobQuery{})
}

// observedPages also calls the query's functions. Without them, it logs what a page has skipped.
func observedPages[T any](
	ctx context.Context, c *cluster, path string, problem error, filters query, q JobQuery,
) iter.Seq2[T, error] {
	if q.OnLost == nil {
		q.OnLost = func(lost []LostRange) {
			c.Log.Warn("some finished jobs are lost, and can't be searched", "positions", lost)
		}
	}
	return func(yield func(T, error) bool) {
		parameters := query{"limit": "1000"}
		err := problem
		maps.Copy(parameters, filters)
		for err == nil {
			var found page[T]
			if err = c.get(ctx, path, parameters, 0, &found); err != nil {
				break
			}
			if len(found.LostRanges) > 0 {
				q.OnLost(found.LostRanges)
			}
			if q.OnScan != nil && found.Scanned > 0 {
				q.OnScan(found.Scanned, found.Unreadable)
			} else if found.Unreadable > 0 {
				c.Log.Warn("the details of some jobs can't be read, so a search has skipped them", "count", found.Unreadable)
			}
			for _, item := range found.items() {
				if !yield(item, nil) {
					return
				}
			}
			parameters["cursor"] = found.Cursor
			if found.Cursor == "" {
				return
			}
		}
		yield(*new(T), err)
	}
}

func joined[T ~string](items []T) string {
	texts := make([]string, len(items))
	for i, item := range items {
		texts[i] = string(item)
	}
	return strings.Join(texts, ",")
}

// Job reads a job. It fails with [ErrNotFound] if the job never existed or is no longer kept.
func (c *Client) Job(ctx context.Context, uuid string) (*JobInfo, error) { return c.job(ctx, uuid, 0) }

func (c *Client) job(ctx context.Context, uuid string, wait time.Duration) (*JobInfo, error) {
	path, err := c.jobPath(uuid)
	if err != nil {
		return nil, err
	}
	job := &JobInfo{}
	if err := c.cluster.get(ctx, path, nil, wait, job); err != nil {
		return nil, err
	}
	return job, nil
}

// Result waits until a job has ended or ctx has, and returns the JSON of the job's result.
// If the job is trashed, the error is a [*JobError].
func (c *Client) Result(ctx context.Context, uuid string) (json.RawMessage, error) {
	var job *JobInfo
	if _, err := c.jobPath(uuid); err != nil {
		return nil, err
	}
	err := c.awaitJob(ctx, strings.ToLower(uuid), func(latest *JobInfo) bool {
		job = latest
		return job.State == Complete || job.State == Trashed
	})
	var problem *Error
	switch {
	case errors.As(err, &problem) && problem.Code == ErrInterrupted && job != nil:
		problem.Message += fmt.Sprintf("; the job %s %s", uuid, job.status())
		return nil, problem
	case err != nil:
		return nil, err
	case job.State == Trashed:
		return nil, &JobError{UUID: job.UUID, Failure: job.LastFailure}
	case job.MayBeOutdated:
		c.Logger().Warn("a result may be outdated, since a later part of the archive is lost", "job", job.UUID)
	}
	return job.Result, nil
}

// status says why a job has not ended.
func (j *JobInfo) status() string {
	switch {
	case j.State == Claimed:
		return "is still running at " + j.Owner
	case j.Suspended != nil:
		return fmt.Sprintf("is still waiting for its step %q", j.Suspended.Step.Name)
	case len(j.After) > 0 || j.AfterGroup != "":
		return "is still waiting for other jobs"
	case j.NotBefore.After(time.Now()):
		return "is delayed until " + wire.Timestamp(j.NotBefore)
	}
	return fmt.Sprintf("is still unclaimed; is a worker running on the board %s?", j.Board)
}

// JobQuery selects jobs. Its zero value selects those that are unclaimed or claimed.
type JobQuery struct {
	Filter string  // Conditions that must all hold, such as "name^=re details.order=4711".
	States []State // Only jobs in these states.
	Name   string  // Only jobs with this name.
	Tag    string  // Only jobs with this tag.
	Key    string  // Only jobs with this key.
	Newest bool    // The most recently posted job comes first, not the one with the highest priority.
	Stored bool    // Lists the complete jobs in the archive, the most recently consumed first.
	// OnLost gets the lost parts of the archive that a Stored list skips. If it is nil, they are logged as a warning.
	OnLost func([]LostRange)
	// OnScan is called for each page of a search in details, even one without a match. It gets how many jobs the page has
	// examined, and how many of those had details that couldn't be read. If it is nil, the latter are logged as a warning.
	OnScan func(scanned, unreadable int)
}

// Jobs lists the board's jobs, a page at a time. Like all of this package's iterators, it ends after an error.
func (c *Client) Jobs(ctx context.Context, q JobQuery) iter.Seq2[*JobInfo, error] {
	path, err := c.path()
	filters := query{"filter": q.Filter, "state": joined(q.States), "name": q.Name, "tag": q.Tag, "key": q.Key}
	if q.Newest {
		filters["order"] = "newest"
	}
	if q.Stored {
		filters["stored"] = "true"
	}
	return observedPages[*JobInfo](ctx, c.cluster, path+"/jobs", err, filters, q)
}

// Parents lists the jobs that a job was posted after, or else the one whose follow-up or [OnTrash] job it is.
func (c *Client) Parents(ctx context.Context, uuid string) iter.Seq2[*JobInfo, error] {
	path, err := c.jobPath(uuid)
	return pages[*JobInfo](ctx, c.cluster, path+"/parents", err, nil)
}

// Steps lists a job's steps, also if it is complete.
func (c *Client) Steps(ctx context.Context, uuid string) iter.Seq2[StepInfo, error] {
	path, err := c.jobPath(uuid)
	return pages[StepInfo](ctx, c.cluster, path+"/steps", err, nil)
}

// EventQuery selects events. Its zero value selects all that happen once the loop has begun.
type EventQuery struct {
	From   string   // The cursor of the last event seen, or "0" for the oldest event that is kept.
	Kinds  []string // Such as "FAILED".
	Filter string   // Such as "name^=re failure~timeout" or "group=tenant:7 tag=eu".
	UUID   string   // Only this job's events.
}

// Watch yields the board's events in order, each once, also across the loss of a node. It goes on until ctx ends or no node
// answers within the client's timeout, and then yields that error.
func (c *Client) Watch(ctx context.Context, q EventQuery) iter.Seq2[Event, error] {
	return func(yield func(Event, error) bool) {
		path, err := c.path()
		parameters := query{"from": q.From, "kinds": joined(q.Kinds), "filter": q.Filter, "job": q.UUID, "limit": "1000"}
		// The first answer comes at once, so that a retry has a cursor and misses nothing.
		for wait := time.Duration(0); err == nil; wait = transport.WaitWithin(ctx) {
			var found page[Event]
			if err = c.cluster.get(ctx, path+"/events", parameters, wait, &found); err != nil {
				break
			}
			for _, event := range found.Events {
				if !yield(event, nil) {
					return
				}
			}
			parameters["from"] = found.Cursor
		}
		yield(Event{}, err)
	}
}
