//go:build released

package outbox

import (
	"context"
	"database/sql"
	"errors"
	"strconv"
	"testing"
	"time"

	"jobboard.example/jobboard.git/Clients/go/jobboard"
	old "jobboard.example/released/jobboard"
	oldoutbox "jobboard.example/released/outbox"
)

// release uses the library of 0.4.0 on an application's database and board.
type release struct {
	*app
	box oldoutbox.Outbox
}

func newRelease(t *testing.T, at address) release {
	box := oldoutbox.Outbox{Dialect: oldoutbox.Dialect(at.Dialect), Interval: at.box().Interval}
	r := release{newAppWithoutTables(t, at), box}
	check(r.box.CreateTables(ctx, r.db))
	return r
}

func (r release) clientAt(url string) *old.Client {
	config := old.Config{URLs: []string{url}, Board: r.config.Board, IgnoreEnvironment: true, Timeout: r.config.Timeout}
	config.Logger = r.config.Logger
	client := must(old.NewClient(config))
	r.t.Cleanup(func() { client.Close() })
	return client
}

func (r release) flushAt(ctx context.Context, db *sql.DB, url string) error {
	_, err := r.box.Flush(ctx, db, r.clientAt(url))
	return err
}

func (r release) commit(jobs ...jobboard.NewJob) {
	tx := r.begin()
	r.post(tx, jobs)
	check(tx.Commit())
}

func (r release) post(tx oldoutbox.Execer, jobs []jobboard.NewJob) {
	for _, job := range jobs {
		var same old.NewJob
		check(same.UnmarshalJSON(must(job.MarshalJSON())))
		check(r.box.Post(ctx, tx, same))
	}
}

// everyKind returns six jobs, whose details start at from.
func everyKind(from int) []jobboard.NewJob {
	name := strconv.Itoa(from)
	return []jobboard.NewJob{
		mail.Job(from),
		mail.Job(from+1, jobboard.Tags("t"), jobboard.OnTrash(mail.Job("<&>")), jobboard.Delay(time.Hour)),
		mail.Job(from+2, jobboard.Key(name), jobboard.MaxFailures(0), jobboard.Traceparent("trace")),
		mail.Job(from+3, jobboard.Key(name+"!"), jobboard.OnConflict(jobboard.ConflictRefuse)),
		mail.Job(from+4, jobboard.Key(name+"?"), jobboard.OnConflict(jobboard.ConflictReplace)),
		mail.Job(from+5, jobboard.UUID(uuid(from))),
	}
}

func TestRowsThatAnOldRelayHasLeftInACrashArePostedOnce(t *testing.T) {
	onEachDatabase(t, func(t *testing.T, at address) {
		r := newRelease(t, at)
		r.commit(everyKind(0)...)
		r.app.commit(everyKind(6)...)
		r.flushAndCrash(r.flushAt)
		r.cancelAll()
		check(r.app.flushAt(ctx, r.db, r.config.URLs[0]))
		// Cancelling has posted two OnTrash jobs.
		equal(t, []int{r.rows(), len(r.posted())}, []int{0, 12 + 2})
	})
}

func TestRowsThatTheOldRelayWasStuckOnAreDroppedOrStay(t *testing.T) {
	onEachDatabase(t, func(t *testing.T, at address) {
		r := newRelease(t, at)
		refuse := []jobboard.Option{jobboard.Key("k"), jobboard.OnConflict(jobboard.ConflictRefuse)}
		replace := []jobboard.Option{jobboard.Key("r"), jobboard.OnConflict(jobboard.ConflictReplace)}
		r.commit(mail.Job(1, refuse...), mail.Job(2, refuse...), mail.Job(3, replace...).With(jobboard.UUID("order-7")))
		equal(t, errors.Is(r.flushAt(ctx, r.db, r.config.URLs[0]), old.ErrDuplicate), true)
		r.app.commit(mail.Job(4, replace...))
		count, err := r.flush()
		equal(t, []any{count, errors.Is(err, jobboard.ErrInvalidArgument), r.rows()}, []any{2, true, 2})
		equal(t, r.posted(), []string{"1", "4"})
	})
}
