package outbox

import (
	"cmp"
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/jsontext"
	"jobboard.example/jobboard.git/Clients/go/jobboard"
)

const (
	pageSize = 100
	// A refused row rests for this long before Relay tries it again.
	rest = 30 * time.Second
	// mostRefusals limits the refused rows that a relay remembers, and mostErrors those that a pass reports.
	mostRefusals, mostErrors = 100_000, 10
)

// Flush posts the jobs that are in the outbox, deletes their rows, and returns how many there were.
//
// If it crashes before the delete, or several run at once, no second job is posted within [Outbox.KeyFor]. A row that the
// cluster refuses stays in the table and holds up no other; the error then names it.
func (o Outbox) Flush(ctx context.Context, db *sql.DB, client *jobboard.Client) (int, error) {
	if err := o.check(); err != nil {
		return 0, err
	}
	p := &pass{outbox: o, db: db, client: client}
	err := p.run(ctx)
	return p.count, errors.Join(append(p.refusals, err)...)
}

// Relay flushes the outbox until ctx ends, and then returns nil. It outlasts outages of the database and the cluster, tries
// a refused row again every 30 s, and logs both to [jobboard.Client.Logger]. It returns an error if the token is refused, the
// cluster is too old or the client is closed.
func (o Outbox) Relay(ctx context.Context, db *sql.DB, client *jobboard.Client) error {
	if err := o.check(); err != nil {
		return err
	}
	log, resting := client.Logger(), map[string]time.Time{}
	for {
		maps.DeleteFunc(resting, func(_ string, until time.Time) bool { return time.Now().After(until) })
		p := &pass{outbox: o, db: db, client: client, resting: resting}
		err := p.run(ctx)
		for _, refusal := range p.refusals {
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
		case p.count > 0:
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

// pass goes through the table once, in the order of the ids.
type pass struct {
	outbox Outbox
	db     *sql.DB
	client *jobboard.Client
	// resting says until when each refused row is skipped. It is nil if no further pass follows.
	resting  map[string]time.Time
	count    int
	refusals []error
}

// entry is a row that is ready to be posted.
type entry struct {
	id, board string
	job       jobboard.NewJob
	// hasIdentity is set if the job has its own key or UUID.
	hasIdentity bool
}

func (e entry) mayShareWith(other entry) bool {
	return !e.hasIdentity && !other.hasIdentity && e.board == other.board
}

func (p *pass) run(ctx context.Context) error {
	for after := ""; ; {
		rows, err := p.read(ctx, after)
		if err != nil {
			return fmt.Errorf("outbox: can't read the table: %w", err)
		}
		var entries []entry
		for _, r := range rows {
			if _, isResting := p.resting[r.id]; isResting {
				continue
			}
			if e, err := r.entry(cmp.Or(p.outbox.KeyFor, 24*time.Hour)); err != nil {
				p.refuse(r.id, err)
			} else {
				entries = append(entries, e)
			}
		}
		var posted []any
		for len(entries) > 0 && err == nil {
			count := 1
			for count < len(entries) && entries[0].mayShareWith(entries[count]) {
				count++
			}
			posted, err = p.post(ctx, entries[:count], posted)
			entries = entries[count:]
		}
		if err := errors.Join(err, p.remove(ctx, posted)); err != nil || len(rows) < pageSize {
			return err
		}
		after = rows[len(rows)-1].id
	}
}

func (p *pass) read(ctx context.Context, after string) (all []row, err error) {
	const query = "SELECT j.id, j.task, j.arguments, o.options FROM @ j LEFT JOIN @_options o ON o.id = j.id " +
		"WHERE j.id > ? ORDER BY j.id LIMIT %d"
	rows, err := p.db.QueryContext(ctx, p.outbox.sql(fmt.Sprintf(query, pageSize)), after)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	for rows.Next() {
		var id, task, arguments, options sql.NullString
		if err := rows.Scan(&id, &task, &arguments, &options); err != nil {
			return nil, err
		}
		all = append(all, row{id.String, task.String, arguments.String, cmp.Or(options.String, defaultOptions)})
	}
	return all, rows.Err()
}

func (r row) entry(keyFor time.Duration) (entry, error) {
	e, all := entry{id: r.id}, members{}
	if err := json.Unmarshal([]byte(r.options), &all); err != nil || all == nil {
		return e, errors.New("its options are not a JSON object")
	}
	if !json.Valid([]byte(r.arguments)) {
		return e, errors.New("its arguments are not JSON")
	}
	all["name"], all["details"] = jsontext.Must(r.task), json.RawMessage(r.arguments)
	if err := e.job.UnmarshalJSON(jsontext.Must(all)); err != nil {
		return e, err
	}
	if all["traceparent"] == nil {
		// The relay's own trace has nothing to do with the job.
		e.job = e.job.With(jobboard.Traceparent(""))
	}
	if e.board, e.hasIdentity = string(all["board"]), all["key"] != nil || all["uuid"] != nil; !e.hasIdentity {
		// Python's relay uses the same key, so a row is posted once even if both find it.
		e.job = e.job.With(jobboard.Key("outbox:"+r.id), jobboard.KeyFor(keyFor), jobboard.OnConflict(jobboard.ConflictSame))
	}
	return e, nil
}

// post adds the ids of the rows that it has posted. Its error is one that every row would get.
func (p *pass) post(ctx context.Context, entries []entry, posted []any) ([]any, error) {
	jobs := make([]jobboard.NewJob, len(entries))
	for i, e := range entries {
		jobs[i] = e.job
	}
	var err error
	if entries[0].hasIdentity {
		_, err = p.client.PostOnce(ctx, "outbox:"+entries[0].id, jobs...)
	} else {
		_, err = p.client.Post(ctx, jobs...)
	}
	switch {
	case err == nil:
		for _, e := range entries {
			posted = append(posted, e.id)
		}
	case isAny(err, jobboard.ErrUnavailable, jobboard.ErrOverloaded, jobboard.ErrReadOnly, jobboard.ErrBadAnswer,
		jobboard.ErrUnauthorized, jobboard.ErrUnsupported, jobboard.ErrInterrupted, jobboard.ErrClosed):
		return posted, err
	case len(entries) == 1:
		p.refuse(entries[0].id, err)
	default:
		// A post is atomic, so one bad row has kept out the others.
		if posted, err = p.post(ctx, entries[:len(entries)/2], posted); err != nil {
			return posted, err
		}
		return p.post(ctx, entries[len(entries)/2:], posted)
	}
	return posted, nil
}

func (p *pass) refuse(id string, err error) {
	if p.resting != nil && len(p.resting) < mostRefusals {
		p.resting[id] = time.Now().Add(rest)
	}
	if len(p.refusals) < mostErrors {
		p.refusals = append(p.refusals, fmt.Errorf("outbox: can't post the row %q: %w", id, err))
	}
}

func (p *pass) remove(ctx context.Context, ids []any) error {
	if len(ids) == 0 {
		return nil
	}
	condition := " WHERE id IN (?" + strings.Repeat(", ?", len(ids)-1) + ")"
	tx, err := p.db.BeginTx(ctx, nil)
	if err == nil {
		defer tx.Rollback()
		_, err = tx.ExecContext(ctx, p.outbox.sql("DELETE FROM @"+condition), ids...)
	}
	if err == nil {
		_, err = tx.ExecContext(ctx, p.outbox.sql("DELETE FROM @_options"+condition), ids...)
	}
	if err == nil {
		err = tx.Commit()
	}
	if err != nil {
		return fmt.Errorf("outbox: can't delete the rows that were posted: %w", err)
	}
	p.count += len(ids)
	return nil
}
