package jobboard

import (
	"cmp"
	"context"
	"net/http"
	"strings"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/jsontext"
	"jobboard.example/jobboard.git/Clients/go/internal/transport"
	"jobboard.example/jobboard.git/Clients/go/internal/wire"
)

// change makes a write that its key keeps from having a second effect. If the path is invalid, it returns problem.
func (c *Client) change(ctx context.Context, path string, problem error, body []byte) error {
	return c.changeInto(ctx, path, problem, body, nil)
}

func (c *Client) changeInto(ctx context.Context, path string, problem error, body []byte, answer any) error {
	if problem != nil {
		return problem
	}
	r := &transport.Request{Method: http.MethodPost, Path: path, Body: body, Key: transport.NewKey(), Answer: answer}
	r.MayLackRoute = strings.HasSuffix(path, "/restore-steps")
	r.NeedsFormat7 = strings.HasSuffix(path, "/groups/pause") || strings.HasSuffix(path, "/groups/resume")
	return c.cluster.Call(ctx, r)
}

// changeAndWarn logs what the cluster says that a restore or purge means for the job's workflow.
func (c *Client) changeAndWarn(ctx context.Context, path string, problem error, body []byte) error {
	var job struct {
		UUID     string
		Warnings []string
	}
	err := c.changeInto(ctx, path, problem, body, &job)
	for _, warning := range job.Warnings {
		c.Logger().Warn(warning, "job", job.UUID)
	}
	return err
}

// CountQuery selects the jobs to count. Its zero value selects those that are unclaimed or claimed.
type CountQuery struct {
	State  State  // Only jobs in this state.
	Filter string // Conditions that must all hold, such as "name^=re failures>=3".
}

// Count returns the number of the board's jobs. Without a filter it is exact and takes constant time, and [Complete] counts
// every job that was ever consumed. With a filter, it counts what [Client.Jobs] would list, without downloading details.
func (c *Client) Count(ctx context.Context, q CountQuery) (int, error) {
	path, err := c.path()
	if err != nil {
		return 0, err
	}
	parameters := query{"state": string(q.State), "filter": q.Filter}
	if q.Filter == "" {
		var answer struct{ Count int }
		err := c.cluster.get(ctx, path+"/count", parameters, 0, &answer)
		return answer.Count, err
	}
	count := 0
	for _, err := range pages[struct{}](ctx, c.cluster, path+"/jobs", nil, parameters) {
		if err != nil {
			return 0, err
		}
		count++
	}
	return count, nil
}

// Cancel moves a waiting or running job to the trash. It fails with [ErrUnclaimable] if the job is complete.
func (c *Client) Cancel(ctx context.Context, uuid string) error {
	path, err := c.jobPath(uuid)
	return c.change(ctx, path+"/cancel", err, nil)
}

// RestoreOptions says what returns with a job. By default it keeps its steps. Set at most one of FromStep, Afresh and
// KeepSteps; a job whose [OnTrash] job was posted needs one, since that may have undone its steps.
type RestoreOptions struct {
	WithDependants bool   // Also restores the jobs that were trashed because of it.
	FromStep       string // Drops this step and all later ones.
	Afresh         bool   // Drops all steps, the checkpoint and the last progress.
	KeepSteps      bool   // Keeps all steps, although the OnTrash job may have undone them.
}

// Restore returns a job from the trash to the board, and resets its count of failures. It fails with [ErrNotTrashed] if the
// job is not there, and with [ErrDuplicate] if another job has its key by now or has superseded it. Like [Client.Purge], it
// logs the cluster's warnings about the job's workflow.
func (c *Client) Restore(ctx context.Context, uuid string, o RestoreOptions) error {
	path, err := c.jobPath(uuid)
	switch {
	case (o.Afresh && o.KeepSteps) || (o.FromStep != "" && (o.Afresh || o.KeepSteps)):
		return invalid("set only one of FromStep, Afresh and KeepSteps")
	case o.FromStep != "" || o.Afresh || o.KeepSteps:
		body := jsontext.Object{}.String("from_step", o.FromStep).Flag("afresh", o.Afresh).Flag("keep_steps", o.KeepSteps)
		body = body.Flag("with_dependants", o.WithDependants)
		return c.changeAndWarn(ctx, path+"/restore-steps", cmp.Or(err, checkText("a step's name", o.FromStep)), body.End())
	case o.WithDependants:
		return c.changeAndWarn(ctx, path+"/restore-with-dependants", err, nil)
	}
	return c.changeAndWarn(ctx, path+"/restore", err, nil)
}

// Purge permanently deletes a trashed or complete job. It fails with [ErrNotTrashed] if the job has not ended.
func (c *Client) Purge(ctx context.Context, uuid string) error {
	path, err := c.jobPath(uuid)
	return c.changeAndWarn(ctx, path+"/purge", err, nil)
}

// PauseOptions says what to pause. Its zero value pauses all claims until [Client.Resume].
type PauseOptions struct {
	Name          string        // Only jobs with this name.
	Posts, Claims bool          // If neither is set, claims are paused.
	Reason        string        // For the people who find the pause.
	Until         time.Time     // When the pause ends. Default: at [Client.Resume].
	For           time.Duration // How long the pause lasts, instead of Until.
}

// Pause stops claims or posts on the board, or those of one job name. Running jobs go on.
func (c *Client) Pause(ctx context.Context, o PauseOptions) error {
	body := withPauseTerms(pauseBody(o.Name, o.Posts, o.Claims || !o.Posts), o.Reason, o.Until, o.For)
	path, err := c.path()
	return c.change(ctx, path+"/pause", cmp.Or(err, checkText("a job's name", o.Name), checkUnit("For", o.For)), body.End())
}

func withPauseTerms(body jsontext.Object, reason string, until time.Time, length time.Duration) jsontext.Object {
	body = body.String("reason", reason)
	if !until.IsZero() {
		body = body.String("until", wire.Timestamp(until))
	}
	if length != 0 {
		body = body.Int("for_ms", wire.Milliseconds(length))
	}
	return body
}

// ResumeOptions says which pause to end. Its zero value ends the board's pause, but not the pauses of single names.
type ResumeOptions struct {
	Name          string // Ends the pause of this job name, instead of the board's.
	Posts, Claims bool   // If neither is set, both are resumed.
}

// Resume ends a pause.
func (c *Client) Resume(ctx context.Context, o ResumeOptions) error {
	body := pauseBody(o.Name, o.Posts || !o.Claims, o.Claims || !o.Posts)
	path, err := c.path()
	return c.change(ctx, path+"/resume", cmp.Or(err, checkText("a job's name", o.Name)), body.End())
}

func pauseBody(name string, posts, claims bool) jsontext.Object {
	return jsontext.Object{}.String("name", name).Raw("in", jsontext.Must(posts)).Raw("out", jsontext.Must(claims))
}
