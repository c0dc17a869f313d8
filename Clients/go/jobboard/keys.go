package jobboard

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/handling"
	"jobboard.example/jobboard.git/Clients/go/internal/jsontext"
	"jobboard.example/jobboard.git/Clients/go/internal/transport"
)

// A task's constant key is the same for all its jobs. Unless the task or the post says what a conflict means, a job must not be
// merged into one with other details. The cluster doesn't compare those, so the client does.

const keyByDetails = "use KeyFrom for a key that depends on the details, or OnConflict(ConflictSame) to share one job"

func init() { handling.CheckDeferred = func(job any) error { return job.(NewJob).checkDeferred() } }

func (j *NewJob) mayBeMerged() bool {
	return j.hasTaskKey && j.fields.OnConflict == ""
}

func isEmpty(details []byte) bool {
	return jsontext.IsNull(details) || string(details) == "{}" || string(details) == "[]"
}

// checkDeferred takes a job that is posted where the client doesn't see the holder of its key.
func (j NewJob) checkDeferred() error {
	if !j.mayBeMerged() || isEmpty(j.details) {
		return nil
	}
	const text = "the task %q has a constant Key, so this job could be merged into one with other details; " + keyByDetails
	return mistake{invalid(text, j.fields.Name)}
}

// asFollowUp takes the key of the running job. The consume frees that, so the job's successor normally meets no holder.
func (j NewJob) asFollowUp(ownKey string, earlier []NewJob) (NewJob, error) {
	refusal := j.checkDeferred()
	if refusal == nil || *j.fields.Key != ownKey {
		return j, refusal
	}
	first := slices.IndexFunc(earlier, func(each NewJob) bool { return each.fields.Key != nil && *each.fields.Key == ownKey })
	if first < 0 {
		// The job may have freed the key at its claim, or keep it for a time.
		return j.With(OnConflict(ConflictRefuse)), nil
	}
	if earlier[first].Name() == j.Name() && j.checkDetails(earlier[first].details) == nil {
		return j, nil
	}
	return j, refusal
}

// checkDetails takes those of the job that holds this one's key.
func (j NewJob) checkDetails(details []byte) error {
	own, other := jsontext.AppendCanonical(nil, j.details), jsontext.AppendCanonical(nil, details)
	if bytes.Equal(own, other) || (isEmpty(own) && isEmpty(other)) {
		return nil
	}
	const text = "the constant Key %q of the task %q is held by a job with other details; " + keyByDetails
	return newError(ErrDuplicate, text, *j.fields.Key, j.fields.Name)
}

// checkHolder takes a job that may be merged, and the holder of its key.
func (c *Client) checkHolder(ctx context.Context, job NewJob, holder *transport.PostedJob) error {
	refusal := job.checkDetails(holder.Details)
	// An answer lacks the details of a job that is complete, or only in the archive. If they can't be read, they count as empty,
	// as those of most such tasks are.
	isAtHand := State(holder.State) != Complete && !holder.Partial && !holder.Gone
	if jsontext.IsNull(holder.Details) && (refusal != nil || !isAtHand) {
		var stored JobInfo
		path, err := c.WithBoard(cmp.Or(job.board, c.board)).jobPath(holder.UUID)
		if err == nil {
			err = c.cluster.get(ctx, path+"/stored", nil, 0, &stored)
		}
		if err != nil && !errors.Is(err, ErrForbidden) && !errors.Is(err, ErrNotFound) {
			return err
		}
		refusal = job.checkDetails(stored.RawDetails)
	}
	if refusal == nil {
		return nil
	}
	// The holder may have continued with other details. Under its UUID, the cluster accepts only what it was posted with.
	_, _, err := c.send(ctx, "", []NewJob{job.With(UUID(holder.UUID), OnConflict(ConflictRefuse))})
	if errors.Is(err, ErrDuplicate) {
		return refusal
	}
	return err
}

// holderOf returns nil if a job's key is free. Unlike a list, it needs no other role than a post.
func (c *Client) holderOf(ctx context.Context, job NewJob) (*transport.PostedJob, error) {
	// The cluster refuses a key that would be free already, unless another job holds it.
	probe := NewJob{board: job.board, fields: jobFields{Name: job.fields.Name, Key: job.fields.Key}}
	_, answers, err := c.send(ctx, "", []NewJob{probe.With(OnConflict(ConflictSame), KeyUntil(time.Unix(1, 0)))})
	if errors.Is(err, ErrInvalidArgument) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	return &answers[0], nil
}

// checkKeys takes jobs that are posted together. It returns them so that the cluster refuses any key that is no longer free.
func (c *Client) checkKeys(ctx context.Context, jobs []NewJob) ([]NewJob, error) {
	firsts := map[string]NewJob{}
	wary := slices.Clone(jobs)
	for i, job := range jobs {
		if job.fields.Key == nil {
			continue
		}
		first, isRepeated := firsts[*job.fields.Key]
		var holder *transport.PostedJob
		var err error
		switch {
		case !job.mayBeMerged():
		case isRepeated:
			err = job.checkDetails(first.details)
		default:
			if holder, err = c.holderOf(ctx, job); holder != nil {
				err = c.checkHolder(ctx, job, holder)
			} else {
				wary[i].fields.OnConflict = ConflictRefuse
			}
		}
		if err != nil {
			return nil, err
		}
		if !isRepeated {
			firsts[*job.fields.Key] = job
		}
	}
	return wary, nil
}

// postUnmerged is for jobs of which some may be merged. One job that meets a holder has no effect, so it is compared afterwards.
// Several are compared first, since all or none must be posted.
func (c *Client) postUnmerged(ctx context.Context, key string, jobs []NewJob) ([]Posted, error) {
	if len(jobs) > 1 {
		wary, err := c.checkKeys(ctx, jobs)
		// An idempotency key is for one request, which must be the same each time.
		if err == nil && key == "" {
			var posted []Posted
			if posted, _, err = c.send(ctx, key, wary); !errors.Is(err, ErrDuplicate) {
				return posted, err
			}
			// A key may have been taken meanwhile, and with equal details.
			_, err = c.checkKeys(ctx, jobs)
		}
		if err != nil {
			return nil, err
		}
	}
	posted, answers, err := c.send(ctx, key, jobs)
	for i := 0; err == nil && i < len(jobs); i++ {
		if posted[i].Duplicate && jobs[i].mayBeMerged() {
			err = c.checkHolder(ctx, jobs[i], &answers[i])
		}
		if failure := (*Error)(nil); len(jobs) > 1 && errors.As(err, &failure) {
			// The holder has come after the comparison, and the other jobs are posted.
			failure.Outcome = OutcomeUnknown
		}
	}
	if err != nil {
		return nil, err
	}
	return posted, nil
}
