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

// Flush posts the jobs that are in the outbox, deletes their rows, and returns how many it has deleted. The jobs of a transaction
// are posted in their order. Those of different processes are ordered by their clocks, so write a job with [jobboard.AfterGroup]
// in the same transaction as its parts.
//
// If it crashes before the delete, or several run at once, no second job is posted within [Outbox.KeyFor]. For that, each job
// gets the key "outbox:ID". One with its own key or id is posted alone with an idempotency key instead, which is slower.
//
// A duplicate under [jobboard.ConflictRefuse] is dropped and logged. Any other row that the cluster refuses stays in the table,
// and the error names it. Later rows overtake it, even in a fifo group, unless they depend on it.
//
// A row with [jobboard.After] stays if it names a job that has not been posted, even a dropped one. A row with
// [jobboard.AfterGroup] stays as long as a row of that group does. Rows with the same key and [jobboard.ConflictReplace] or
// [jobboard.ConflictSupersede] keep their order while the first is only refused for now or waits for a row, so that old details
// never overwrite new ones.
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

// Relay flushes the outbox until ctx ends, and then returns nil. It outlasts outages of the database and the cluster, tries a
// refused row again every 30 s, and logs both to [jobboard.Client.Logger]. It returns an error if the token is refused, the
// cluster is too old or the client is closed.
//
// Except in SQLite, it locks only rows that it has posted, so it and your transactions never wait for each other. On MariaDB and
// MySQL that takes two statements for each row, so run it near the database. With binlog_format=STATEMENT, it also commits each
// row alone, and an insert may wait for that.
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
