package outbox

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"slices"
	"time"

	"jobboard.example/jobboard.git/Clients/go/jobboard"
)

// Flush posts the jobs that are in the outbox, deletes their rows, and returns how many it has deleted. The jobs of a
// transaction are posted in their order.
//
// If it crashes before the delete, or several run at once, no second job is posted within [Outbox.KeyFor]. A duplicate under
// [jobboard.ConflictRefuse] is dropped and logged. Any other row that the cluster refuses stays in the table, and holds up
// only the rows that depend on it; the error then names it.
func (o Outbox) Flush(ctx context.Context, db *sql.DB, client *jobboard.Client) (int, error) {
	if err := o.check(); err != nil {
		return 0, err
	}
	// Time doesn't pass here, so that no row is tried twice.
	r := &relay{table: table{o, db}, client: client}
	now := time.Now()
	for {
		if hasMore, err := r.pass(ctx, now); err != nil || !hasMore {
			return r.deleted, errors.Join(append(r.refusals, err)...)
		}
	}
}

// Relay flushes the outbox until ctx ends, and then returns nil. It outlasts outages of the database and the cluster, tries
// a refused row again every 30 s, and logs both to [jobboard.Client.Logger]. It returns an error if the token is refused, the
// cluster is too old or the client is closed.
func (o Outbox) Relay(ctx context.Context, db *sql.DB, client *jobboard.Client) error {
	if err := o.check(); err != nil {
		return err
	}
	r := &relay{table: table{o, db}, client: client}
	log := client.Logger()
	for {
		r.deleted = 0
		r.refusals = nil
		hasMore, err := r.pass(ctx, time.Now())
		for _, refusal := range r.refusals {
			log.Error("a job stays in the outbox", "error", refusal)
		}
		pause := cmp.Or(o.Interval, 250*time.Millisecond)
		switch {
		case ctx.Err() != nil:
			return nil
		case isAny(err, jobboard.ErrUnauthorized, jobboard.ErrUnsupported, jobboard.ErrClosed):
			return err
		case err != nil:
			log.Warn("can't relay the outbox; retrying", "error", err)
			pause = max(pause, time.Second)
		case hasMore || r.deleted > 0:
			continue
		}
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(pause):
		}
	}
}

func isAny(err error, codes ...jobboard.Code) bool {
	return slices.ContainsFunc(codes, func(code jobboard.Code) bool { return errors.Is(err, code) })
}
