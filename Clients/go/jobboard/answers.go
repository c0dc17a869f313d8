package jobboard

import (
	"bytes"
	"encoding/json"
	"sync"

	"jobboard.example/jobboard.git/Clients/go/internal/jsontext"
	"jobboard.example/jobboard.git/Clients/go/internal/transport"
	"jobboard.example/jobboard.git/Clients/go/internal/wire"
)

// outcome is the answer to an operation, or to a claim that has waited.
type outcome struct {
	transport.Outcome
	Jobs []*claimedJob `json:"jobs"`
}

// untyped returns the outcome as the transport carries it, which doesn't know the type of jobs.
func (o *outcome) untyped() transport.Outcome {
	untyped := o.Outcome
	if o.Jobs != nil {
		untyped.Jobs = make([]any, len(o.Jobs))
	}
	for i, job := range o.Jobs {
		untyped.Jobs[i] = job
	}
	return untyped
}

var exchangeAnswers = sync.Pool{New: func() any { return &exchangeAnswer{} }}

func decodeOutcomes(data []byte) ([]transport.Outcome, error) {
	answer := exchangeAnswers.Get().(*exchangeAnswer)
	err := decodeAnswer(data, answer)
	outcomes := make([]transport.Outcome, len(answer.Outcomes))
	for i := range outcomes {
		outcomes[i] = answer.Outcomes[i].untyped()
	}
	clear(answer.Outcomes)
	answer.Outcomes = answer.Outcomes[:0]
	exchangeAnswers.Put(answer)
	return outcomes, err
}

type exchangeAnswer struct {
	Outcomes []outcome `json:"outcomes"`
}

type readable[T any] interface {
	*T
	read(*jsontext.Reader)
}

// decodeAnswer reads what every job causes by hand, since encoding/json would take a third of a busy client's time.
// That still reads the rare members, and any answer that isn't written as the nodes do.
func decodeAnswer[T any, P readable[T]](data []byte, answer P) error {
	r := jsontext.NewReader(data)
	answer.read(r)
	if r.IsDone() {
		return nil
	}
	*answer = *new(T)
	return json.Unmarshal(data, answer)
}

func (a *exchangeAnswer) read(r *jsontext.Reader) {
	r.Members(func(key []byte) {
		if string(key) != "outcomes" {
			r.Raw()
			return
		}
		r.Items(func() {
			a.Outcomes = append(a.Outcomes, outcome{})
			a.Outcomes[len(a.Outcomes)-1].read(r)
		})
	})
}

func (o *outcome) read(r *jsontext.Reader) {
	r.Members(func(key []byte) {
		switch string(key) {
		case "error", "lost_signals":
			r.Member(key, o)
		case "posted":
			r.Items(func() {
				o.Posted = append(o.Posted, transport.PostedJob{})
				readPosted(r, &o.Posted[len(o.Posted)-1])
			})
		case "jobs":
			o.Jobs = []*claimedJob{}
			last := &noJob
			r.Items(func() {
				last = readJob(r, last)
				o.Jobs = append(o.Jobs, last)
			})
		default:
			r.Raw()
		}
	})
}

func readPosted(r *jsontext.Reader, p *transport.PostedJob) {
	r.Members(func(key []byte) {
		switch string(key) {
		case "uuid":
			p.UUID = r.String()
		case "state":
			p.State = r.String()
		case "details":
			p.Details = bytes.Clone(r.Raw())
		case "duplicate", "parent_group", "after_unknown_group", "partial", "gone":
			r.Member(key, p)
		default:
			r.Raw()
		}
	})
}

var noJob claimedJob

// readJob shares the texts that are the same as in the last job.
func readJob(r *jsontext.Reader, last *claimedJob) *claimedJob {
	job := &claimedJob{}
	r.Members(func(key []byte) {
		if r.TakeNull() {
			return
		}
		switch string(key) {
		case "uuid":
			job.UUID = r.String()
		case "board":
			job.Board = r.StringLike(last.Board)
		case "name":
			job.Name = r.StringLike(last.Name)
		case "state":
			job.State = State(r.StringLike(string(Claimed)))
		case "priority":
			job.Priority = Priority(r.StringLike(string(last.Priority)))
		case "details":
			// A long run must not keep the whole answer in memory.
			job.RawDetails = bytes.Clone(r.Raw())
		case "owner":
			job.Owner = r.StringLike(last.Owner)
		case "key":
			job.Key = r.String()
		case "group":
			job.Group = r.String()
		case "traceparent":
			job.Traceparent = r.String()
		case "created_on":
			job.CreatedOn = r.Time()
		case "last_modified":
			job.LastModified = r.Time()
		case "claimed_on":
			job.ClaimedOn = r.Time()
		case "position":
			job.Position = r.Int()
		case "fence":
			job.Fence = r.Int()
		case "session":
			job.Session = r.Int()
		case "claims":
			job.Claims = int(r.Int())
		case "failures":
			job.Failures = int(r.Int())
		case "max_failures":
			job.MaxFailures = int(r.Int())
		case wire.DefaultLimitKey:
			job.MaxFailuresIsDefault = string(r.Raw()) == "true"
		case "steps_version":
			job.StepsVersion = int(r.Int())
		case "lost_claims":
			job.LostClaims = int(r.Int())
		case "tags":
			r.Items(func() { job.Tags = append(job.Tags, r.String()) })
		case "follow_ups":
			r.Items(func() { job.FollowUps = append(job.FollowUps, r.String()) })
		default:
			r.Member(key, job)
		}
	})
	return job
}
