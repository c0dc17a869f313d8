package outbox

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"jobboard.example/jobboard.git/Clients/go/jobboard"
)

const (
	// A pass has room for passSize new rows. It reads, posts and deletes pageSize of them at a time.
	passSize = 1000
	pageSize = 100
	// A post of several rows has at most this many bytes of them. The cluster refuses one of over 4 MiB.
	maxBatchBytes = 1 << 20
	// maxRefusals limits the rows that an error of Flush names, and that Relay logs in a pass.
	maxRefusals = 10
)

// relay moves rows to the cluster.
type relay struct {
	table  table
	client *jobboard.Client
	holds  holds
	// done has the rows of this page that can be deleted.
	done     []string
	deleted  int
	refusals []error
}

// pass goes through the oldest rows, in the order of their ids.
func (r *relay) pass(ctx context.Context, now time.Time) (hasMore bool, err error) {
	// Every pass lists the resting rows again. With the factor, that takes few passes even if there are very many.
	limit := 2*len(r.holds.resting) + passSize
	ids, err := r.table.firstIDs(ctx, limit)
	if err != nil {
		return false, err
	}
	r.holds = r.holds.next(r.client.Board(), ids, now)
	hasMore = len(ids) == limit
	for len(ids) > 0 {
		if r.holds.isResting(ids[0]) {
			r.holds.skip(ids[0])
			ids = ids[1:]
			continue
		}
		page := ids[:min(len(ids), pageSize)]
		if end := slices.IndexFunc(page, r.holds.isResting); end >= 0 {
			page = page[:end]
		}
		if err := r.move(ctx, page); err != nil {
			return false, err
		}
		ids = ids[len(page):]
	}
	return hasMore, nil
}

func (r *relay) move(ctx context.Context, ids []string) error {
	rows, err := r.table.read(ctx, ids)
	if err != nil {
		return err
	}
	r.done = nil
	err = r.postRows(ctx, rows)
	if len(r.done) == 0 {
		return err
	}
	if failure := r.table.remove(ctx, r.done); failure != nil {
		return errors.Join(err, failure)
	}
	r.deleted += len(r.done)
	return err
}

// postRows posts neighbours together where it can.
func (r *relay) postRows(ctx context.Context, rows []row) error {
	var batch []entry
	size := 0
	for _, each := range rows {
		e, problem := each.entry(cmp.Or(r.table.KeyFor, 24*time.Hour))
		if problem == nil {
			problem = r.holds.pauseOf(e)
		}
		if len(batch) > 0 && (problem != nil || !batch[0].mayShareWith(e) || size+e.size() > maxBatchBytes) {
			if err := r.post(ctx, batch); err != nil {
				return err
			}
			batch = nil
			size = 0
		}
		if problem != nil {
			r.refuse(e, problem)
		} else {
			batch = append(batch, e)
			size += e.size()
		}
	}
	return r.post(ctx, batch)
}

// post returns only an error that every row would get.
func (r *relay) post(ctx context.Context, batch []entry) error {
	for i, e := range batch {
		if _, isHeld := r.holds.blocker(e); isHeld {
			return r.postAround(ctx, batch, i)
		}
	}
	if len(batch) == 0 {
		return nil
	}
	switch err := r.send(ctx, batch); {
	case err == nil:
		for _, e := range batch {
			r.done = append(r.done, e.id)
		}
	case isAny(err, jobboard.ErrUnavailable, jobboard.ErrOverloaded, jobboard.ErrReadOnly, jobboard.ErrBadAnswer,
		jobboard.ErrMoved, jobboard.ErrInternal, jobboard.ErrUnauthorized, jobboard.ErrUnsupported, jobboard.ErrInterrupted,
		jobboard.ErrClosed):
		return err
	case len(batch) == 1:
		r.refuse(batch[0], err)
	default:
		// A post is atomic, so one bad row has kept out the others.
		if err := r.post(ctx, batch[:len(batch)/2]); err != nil {
			return err
		}
		return r.post(ctx, batch[len(batch)/2:])
	}
	return nil
}

// postAround posts a batch without the row at this index, which depends on one that stays.
func (r *relay) postAround(ctx context.Context, batch []entry, index int) error {
	if err := r.post(ctx, batch[:index]); err != nil {
		return err
	}
	r.report(batch[index], fmt.Errorf("it depends on the row %q", r.holds.hold(batch[index])))
	return r.post(ctx, batch[index+1:])
}

func (r *relay) send(ctx context.Context, batch []entry) error {
	if batch[0].hasIdentity {
		return r.sendAlone(ctx, batch[0])
	}
	jobs := make([]jobboard.NewJob, len(batch))
	for i, e := range batch {
		jobs[i] = e.job
	}
	_, err := r.client.Post(ctx, jobs...)
	return err
}

func (r *relay) sendAlone(ctx context.Context, e entry) error {
	_, err := r.client.PostOnce(ctx, e.name(), e.job)
	if !e.hasRule(jobboard.ConflictRefuse) || !isAny(err, jobboard.ErrDuplicate, jobboard.ErrIdempotencyKeyReused) {
		return err
	}
	// The cluster forgets a refusal, so a relay that finds the row when the key is free again would post it after all.
	// It remembers the answer to ConflictSame, and that takes up the idempotency key.
	posted, err := r.client.PostOnce(ctx, e.name(), e.job.With(jobboard.OnConflict(jobboard.ConflictSame)))
	if errors.Is(err, jobboard.ErrDuplicate) || err == nil && posted[0].Duplicate {
		r.client.Logger().Warn("dropped a duplicate from the outbox", "row", e.id, "name", e.task, "key", *e.form.Key)
		return nil
	}
	return err
}

func (r *relay) refuse(e entry, err error) {
	r.holds.refuse(e, err)
	r.report(e, err)
}

func (r *relay) report(e entry, err error) {
	if len(r.refusals) < maxRefusals {
		r.refusals = append(r.refusals, fmt.Errorf("outbox: can't post the row %q: %w", e.id, err))
	}
}
