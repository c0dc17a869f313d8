package jobboard

import (
	"cmp"
	"context"
	"iter"
	"net/http"
	"net/url"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/jsontext"
	"jobboard.example/jobboard.git/Clients/go/internal/transport"
	"jobboard.example/jobboard.git/Clients/go/internal/wire"
)

// Overlap is what a schedule does if its previous job has not ended.
type Overlap string

// The rules for [Schedule.Overlap].
const (
	OverlapAllow    Overlap = "allow"     // Post another.
	OverlapSkip     Overlap = "skip"      // Post none.
	OverlapQueueOne Overlap = "queue_one" // Let one wait for it.
)

// CatchUp is what a schedule does about the times that it has missed while the cluster was down.
type CatchUp string

// The rules for [Schedule.CatchUp].
const (
	CatchUpOnce CatchUp = "once" // Post one job for all of them.
	CatchUpNone CatchUp = "none" // Post none.
	CatchUpAll  CatchUp = "all"  // Post one for each.
)

// Schedule makes the cluster post a job at regular times. Set either Cron or Every; the other zero values are the cluster's
// defaults.
type Schedule struct {
	Job      NewJob        `json:"job"`      // What it posts.
	Cron     string        `json:"cron"`     // Such as "0 2 * * *".
	TimeZone string        `json:"tz"`       // For Cron, such as "Europe/Berlin". Default: UTC.
	Every    time.Duration `json:"-"`        // Runs at each multiple of this interval since 1970.
	Jitter   time.Duration `json:"-"`        // The longest random delay of each job.
	Overlap  Overlap       `json:"overlap"`  // What to do if an earlier job has not ended. Default: [OverlapAllow].
	CatchUp  CatchUp       `json:"catch_up"` // What to do about late runs. Default: [CatchUpOnce].
}

// ScheduleInfo is a schedule with its state.
type ScheduleInfo struct {
	Schedule
	Name        string           `json:"schedule"`     // Unique within its board.
	Paused      bool             `json:"paused"`       // Whether its runs are dropped for now.
	Next        time.Time        `json:"next"`         // When it runs next.
	LastRun     time.Time        `json:"last_run"`     // When it last ran.
	LastSuccess time.Time        `json:"last_success"` // When one of its jobs was last consumed.
	LastOutcome *ScheduleOutcome `json:"last_outcome"` // How an attempt at one of its jobs last ended.
	Runs        int64            `json:"runs"`         // How many jobs it has posted.
	Missed      int64            `json:"missed"`       // How many runs were too late or refused.
	Skipped     int64            `json:"skipped"`      // How many runs were left out because an earlier one had not ended.
	Live        int64            `json:"live"`         // How many of its jobs have not ended.
	Problem     string           `json:"problem"`      // Why it can't post.
	Warning     string           `json:"warning"`      // From [Client.SetSchedule]: Cron may not mean what its author thinks.
}

// ScheduleOutcome is what last happened to a job of a schedule.
type ScheduleOutcome struct {
	Kind string    `json:"kind"` // "complete", "failed" or "trashed".
	UUID string    `json:"job"`  // The job's id.
	Time time.Time `json:"time"` // When it happened.
}

type scheduleAnswer struct {
	ScheduleInfo
	EveryMS  Milliseconds `json:"every_ms"`
	JitterMS Milliseconds `json:"jitter_ms"`
}

func (a *scheduleAnswer) info(err error) (*ScheduleInfo, error) {
	if err != nil {
		return nil, err
	}
	a.Every = a.EveryMS.Duration()
	a.Jitter = a.JitterMS.Duration()
	return &a.ScheduleInfo, nil
}

func (c *Client) schedulePath(name string) (string, error) {
	path, err := c.path()
	return path + "/schedules/" + url.PathEscape(name), cmp.Or(err, checkName(name))
}

// SetSchedule creates or changes a schedule on the client's board. Setting it again unchanged has no effect, so a program
// can do that whenever it starts.
func (c *Client) SetSchedule(ctx context.Context, name string, s Schedule) (*ScheduleInfo, error) {
	if s.Job.board != "" && s.Job.board != c.board {
		return nil, invalid("the job of the schedule %q is for the board %s; use WithBoard", name, s.Job.board)
	}
	path, err := c.schedulePath(name)
	if err != nil {
		return nil, err
	}
	answer := &scheduleAnswer{}
	job, err := s.Job.encode(c.board, "")
	if err != nil {
		return nil, err
	}
	r := &transport.Request{Method: http.MethodPost, Path: path + "/set", Body: s.body(job), Answer: answer}
	r.Key = transport.NewKey()
	return answer.info(c.cluster.Call(ctx, r))
}

func (s Schedule) body(job []byte) []byte {
	body := jsontext.Object{}.Raw("job", job).String("cron", s.Cron).String("tz", s.TimeZone)
	body = body.String("overlap", string(s.Overlap)).String("catch_up", string(s.CatchUp))
	if s.Every != 0 {
		body = body.Int("every_ms", wire.Milliseconds(s.Every))
	}
	if s.Jitter != 0 {
		body = body.Int("jitter_ms", wire.Milliseconds(s.Jitter))
	}
	return body.End()
}

// Schedule reads a schedule, or fails with [ErrNotFound].
func (c *Client) Schedule(ctx context.Context, name string) (*ScheduleInfo, error) {
	path, err := c.schedulePath(name)
	if err != nil {
		return nil, err
	}
	answer := &scheduleAnswer{}
	return answer.info(c.cluster.get(ctx, path, nil, 0, answer))
}

// Schedules lists the board's schedules.
func (c *Client) Schedules(ctx context.Context) iter.Seq2[*ScheduleInfo, error] {
	return func(yield func(*ScheduleInfo, error) bool) {
		path, problem := c.path()
		for answer, err := range pages[*scheduleAnswer](ctx, c.cluster, path+"/schedules", problem, nil) {
			if !yield(answer.info(err)) {
				return
			}
		}
	}
}

// DeleteSchedule deletes a schedule. The jobs that it has posted stay.
func (c *Client) DeleteSchedule(ctx context.Context, name string) error {
	path, err := c.schedulePath(name)
	return c.change(ctx, path+"/delete", err, nil)
}
