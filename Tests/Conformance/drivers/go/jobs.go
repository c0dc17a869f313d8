package main

import (
	"encoding/json"
	"fmt"
	"time"

	"jobboard.example/jobboard.git/Clients/go/jobboard"
)

// jobKeys is a job as HTTP spells it.
type jobKeys map[string]json.RawMessage

var reportTask = jobboard.NewTask[any, any]("report", jobboard.Key("report"))

type mapping func(json.RawMessage) (jobboard.Option, error)

func typed[T any](option func(T) jobboard.Option) mapping {
	return func(data json.RawMessage) (jobboard.Option, error) {
		var value T
		err := decode(data, &value)
		return option(value), err
	}
}

func duration(option func(time.Duration) jobboard.Option) mapping {
	return typed(func(value ms) jobboard.Option { return option(value.Duration()) })
}

func list(option func(...string) jobboard.Option) mapping {
	return typed(func(values []string) jobboard.Option { return option(values...) })
}

func keyUntil(data json.RawMessage) (jobboard.Option, error) {
	switch string(data) {
	case `"claimed"`:
		return jobboard.KeyUntilClaimed(), nil
	case `"ended"`:
		return jobboard.KeyUntilEnded(), nil
	}
	return typed(jobboard.KeyUntil)(data)
}

func onTrash(data json.RawMessage) (jobboard.Option, error) {
	var keys jobKeys
	if err := decode(data, &keys); err != nil {
		return jobboard.Option{}, err
	}
	job, err := keys.newJob()
	return jobboard.OnTrash(job), err
}

var mappings = map[string]mapping{
	"uuid":             typed(jobboard.UUID),
	"priority":         typed(jobboard.WithPriority),
	"book":             typed(jobboard.WithBook),
	"tags":             list(jobboard.Tags),
	"group":            typed(jobboard.Group),
	"traceparent":      typed(jobboard.Traceparent),
	"delay_ms":         duration(jobboard.Delay),
	"not_before":       typed(jobboard.NotBefore),
	"expires_after_ms": duration(jobboard.ExpiresAfter),
	"lease_ms":         duration(jobboard.Lease),
	"max_run_ms":       duration(jobboard.MaxRun),
	"max_failures":     typed(jobboard.MaxFailures),
	"max_lost_claims":  typed(jobboard.MaxLostClaims),
	"key":              typed(jobboard.Key),
	"key_until":        keyUntil,
	"key_for_ms":       duration(jobboard.KeyFor),
	"on_conflict":      typed(jobboard.OnConflict),
	"max_delay_ms":     duration(jobboard.MaxDelay),
	"after":            list(jobboard.After),
	"after_group":      typed(jobboard.AfterGroup),
	"after_failed":     typed(jobboard.AfterFailed),
	"inherit":          typed(jobboard.Inherit),
}

func (keys jobKeys) newJob() (jobboard.NewJob, error) {
	var name string
	var details any
	var options []jobboard.Option
	for key, data := range keys {
		var option jobboard.Option
		var err error
		switch {
		case string(data) == "null":
		case key == "name":
			err = decode(data, &name)
		case key == "details":
			err = decode(data, &details)
		case key == "on_trash":
			option, err = onTrash(data)
		case mappings[key] != nil:
			option, err = mappings[key](data)
		default:
			err = fmt.Errorf("%w: %s", errUnmapped, key)
		}
		if err != nil {
			return jobboard.NewJob{}, err
		}
		options = append(options, option)
	}
	if name == reportTask.Name() {
		return reportTask.Job(details, options...), nil
	}
	// HTTP has no default limit on failures.
	return jobboard.NewTask[any, any](name, jobboard.MaxFailures(0)).Job(details, options...), nil
}

func newJobs(all []jobKeys) ([]jobboard.NewJob, error) {
	jobs := make([]jobboard.NewJob, len(all))
	for i, keys := range all {
		var err error
		if jobs[i], err = keys.newJob(); err != nil {
			return nil, err
		}
	}
	return jobs, nil
}
