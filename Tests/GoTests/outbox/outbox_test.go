package outbox

import (
	"context"
	"database/sql"
	"errors"
	"os"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"jobboard.example/jobboard.git/Clients/go/jobboard"
	"jobboard.example/jobboard.git/Clients/go/jobboardtest"
	"jobboard.example/jobboard.git/Clients/go/outbox"
)

var (
	ctx  = context.Background()
	box  = outbox.Outbox{Dialect: outbox.PostgreSQL, Interval: 10 * time.Millisecond}
	mail = jobboard.NewTask[any, any]("mail")
)

func equal(t *testing.T, got, want any) {
	t.Helper()
	if !reflect.DeepEqual(got, want) {
		t.Fatalf("got %v, want %v", got, want)
	}
}

func setUp(t *testing.T) (*sql.DB, *jobboard.Client) {
	db := newDatabase(t)
	check(box.CreateTables(ctx, db))
	return db, jobboardtest.NewClient(t)
}

func commit(db *sql.DB, jobs ...jobboard.NewJob) {
	tx := must(db.Begin())
	check(box.Post(ctx, tx, jobs...))
	check(tx.Commit())
}

// rows counts those of both tables.
func rows(db *sql.DB) (count int) {
	check(db.QueryRow("SELECT (SELECT count(*) FROM outbox) + (SELECT count(*) FROM outbox_options)").Scan(&count))
	return count
}

// posted returns the details of all jobs that the board has had.
func posted(client *jobboard.Client) (details []string) {
	for job, err := range client.Jobs(ctx, jobboard.JobQuery{States: []jobboard.State{jobboard.Unclaimed, jobboard.Trashed}}) {
		details = append(details, string(must(job, err).RawDetails))
	}
	return details
}

func TestOnlyACommitPostsAndOptionsSurvive(t *testing.T) {
	db, client := setUp(t)
	rolledBack, open := must(db.Begin()), must(db.Begin())
	check(box.Post(ctx, rolledBack, mail.Job("never", jobboard.Key("k"))))
	check(rolledBack.Rollback())
	details := []any{uint64(1<<64 - 1), "<é'\x00>"}
	check(box.Post(ctx, open, mail.Job(details, jobboard.Board(client.Board()+"-b"), jobboard.Key("k"), jobboard.MaxFailures(3))))
	equal(t, must(box.Flush(ctx, db, client)), 0)

	check(open.Commit())
	equal(t, []int{must(box.Flush(ctx, db, client)), rows(db), len(posted(client))}, []int{1, 0, 0})
	other := client.WithBoard(client.Board() + "-b")
	equal(t, posted(other), []string{`[18446744073709551615,"<é'\u0000>"]`})
	for job := range other.Jobs(ctx, jobboard.JobQuery{}) {
		equal(t, []any{job.Key, job.MaxFailures}, []any{"k", 3})
	}
}

func TestACrashBeforeTheDeletePostsNothingTwiceEvenIfTheJobsHaveEnded(t *testing.T) {
	db, client := setUp(t)
	commit(db, mail.Job(1), mail.Job(2, jobboard.Key("own")), mail.Job(3, jobboard.Tags("t")))
	must(db.Exec(`CREATE FUNCTION crash() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RAISE EXCEPTION ''crash''; END';
		CREATE TRIGGER crash BEFORE DELETE ON outbox_options EXECUTE FUNCTION crash()`))
	_, err := box.Flush(ctx, db, client)
	equal(t, []any{err != nil, rows(db), posted(client)}, []any{true, 5, []string{"1", "2", "3"}})
	for job, err := range client.Jobs(ctx, jobboard.JobQuery{}) {
		check(client.Cancel(ctx, must(job, err).UUID))
	}

	must(db.Exec("DROP TRIGGER crash ON outbox_options"))
	equal(t, []int{must(box.Flush(ctx, db, client)), rows(db), len(posted(client))}, []int{3, 0, 3})
}

func TestSeveralRelaysPostEachJobOnce(t *testing.T) {
	db, client := setUp(t)
	var jobs []jobboard.NewJob
	for i := range 250 {
		if jobs = append(jobs, mail.Job(i)); i%25 == 0 {
			jobs[i] = jobs[i].With(jobboard.Key(strconv.Itoa(i)), jobboard.OnConflict(jobboard.ConflictRefuse))
		}
	}
	commit(db, jobs[:200]...)
	relaying, stop := context.WithCancel(ctx)
	ended := make(chan error)
	for range 3 {
		go func() { ended <- box.Relay(relaying, db, client) }()
	}
	commit(db, jobs[200:]...)
	eventually("an empty outbox", func() bool { return rows(db) == 0 })
	stop()
	check(errors.Join(<-ended, <-ended, <-ended))
	details := posted(client)
	slices.Sort(details)
	equal(t, []int{len(details), len(slices.Compact(details))}, []int{250, 250})
}

func TestBadRowsStayAndHoldUpNoOther(t *testing.T) {
	db, client := setUp(t)
	// More than a page of them come first.
	must(db.Exec("INSERT INTO outbox SELECT '0 ' || i, 'mail', '{' FROM generate_series(1, 150) i"))
	commit(db, mail.Job(1), mail.Job(2, jobboard.Tags("not a tag")), mail.Job(3),
		mail.Job(4, jobboard.Board("not a board")), mail.Job(5))
	count, err := box.Flush(ctx, db, client)
	equal(t, []any{count, rows(db), posted(client)}, []any{3, 154, []string{"1", "3", "5"}})
	equal(t, strings.Contains(err.Error(), `the row "0 1": its arguments are not JSON`), true)

	must(db.Exec("UPDATE outbox SET arguments = '0' WHERE id = '0 1'"))
	count, _ = box.Flush(ctx, db, client)
	equal(t, count, 1)
}

func TestARelayOutlastsAFailingDatabaseAndEndsWithItsClient(t *testing.T) {
	db, client := newDatabase(t), jobboardtest.NewClient(t)
	ended := make(chan error)
	go func() { ended <- box.Relay(ctx, db, client) }()
	check(box.CreateTables(ctx, db))
	commit(db, mail.Job(1))
	eventually("the post", func() bool { return rows(db) == 0 })
	client.Close()
	commit(db, mail.Job(2))
	equal(t, []any{errors.Is(<-ended, jobboard.ErrClosed), rows(db)}, []any{true, 1})
}

func TestTheTablesOfBothManualsWork(t *testing.T) {
	db, client := newDatabase(t), jobboardtest.NewClient(t)
	for _, page := range []string{"PythonFrameworks.md", "Go.md"} {
		text := string(must(os.ReadFile("../../../Docs/" + page)))
		statements := regexp.MustCompile(`CREATE TABLE IF NOT EXISTS outbox.*\)`).FindAllString(text, -1)
		equal(t, len(statements) > 0, true)
		must(db.Exec(strings.Join(statements, ";")))
	}
	must(db.Exec(`INSERT INTO outbox VALUES ('f1', 'mail', '{"to": "Ann"}')`))
	commit(db, mail.Job(1, jobboard.Tags("t")))
	// Python's relay has crashed after this post.
	must(mail.Post(ctx, client, "from Python", jobboard.Key("outbox:f1"), jobboard.KeyFor(24*time.Hour)))
	equal(t, []any{must(box.Flush(ctx, db, client)), posted(client)}, []any{2, []string{`"from Python"`, "1"}})
}
