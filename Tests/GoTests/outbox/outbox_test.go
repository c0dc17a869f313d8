package outbox

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v4/pgxpool"
	"github.com/jackc/pgx/v4/stdlib"

	"jobboard.example/jobboard.git/Clients/go/jobboard"
	"jobboard.example/jobboard.git/Clients/go/outbox"
)

// numbered returns jobs with the details from, from+1 and so on, and those details.
func numbered(from, count int, options ...jobboard.Option) (jobs []jobboard.NewJob, details []string) {
	for i := from; i < from+count; i++ {
		jobs = append(jobs, mail.Job(i, options...))
		details = append(details, strconv.Itoa(i))
	}
	return jobs, details
}

func TestOnlyACommitPostsAndOptionsSurvive(t *testing.T) {
	onEachDatabase(t, func(t *testing.T, at address) {
		a := newApp(t, at)
		check(a.begin(mail.Job("never", jobboard.Key("k"))).Rollback())
		other := a.client.WithBoard(a.client.Board() + "-b")
		long := strings.Repeat("😀", 200_000)
		details := []any{uint64(1<<64 - 1), "<é'\x00>", long}
		open := a.begin(mail.Job(details, jobboard.Board(other.Board()), jobboard.Key("k😀"), jobboard.MaxFailures(3)))
		equal(t, must(a.flush()), 0)

		check(open.Commit())
		equal(t, []int{must(a.flush()), a.rows(), len(a.posted())}, []int{1, 0, 0})
		var got []any
		for job, err := range other.Jobs(ctx, jobboard.JobQuery{}) {
			isIntact := string(must(job, err).RawDetails) == `[18446744073709551615,"<é'\u0000>","`+long+`"]`
			got = append(got, isIntact, job.Key, job.MaxFailures)
		}
		equal(t, got, []any{true, "k😀", 3})
	})
}

func TestACrashBeforeTheDeletePostsNothingTwiceEvenIfTheJobsHaveEnded(t *testing.T) {
	onEachDatabase(t, func(t *testing.T, at address) {
		a := newApp(t, at)
		a.commit(mail.Job(1), mail.Job(2, jobboard.Key("own")), mail.Job(3, jobboard.Tags("t")),
			mail.Job(4, jobboard.Key("refused"), jobboard.OnConflict(jobboard.ConflictRefuse)))
		a.flushAndCrash(a.flushAt)
		equal(t, a.posted(), []string{"1", "2", "3", "4"})
		a.cancelAll()
		equal(t, []int{must(a.flush()), a.rows(), len(a.posted()), a.log.count("dropped")}, []int{4, 0, 4, 0})
	})
}

func TestATransactionThatCommitsAmidTheBacklogKeepsItsOrder(t *testing.T) {
	onEachServer(t, func(t *testing.T, at address) {
		a := newApp(t, at)
		late := a.begin(mail.Job("part", jobboard.Group("g")), mail.Job("first", jobboard.UUID(uuid(1))))
		backlog, details := numbered(0, 1100)
		a.commit(backlog...)
		check(a.box.Post(ctx, late, mail.Job("sum", jobboard.AfterGroup("g")), mail.Job("second", jobboard.After(uuid(1)))))
		check(a.flushAt(ctx, a.db, a.proxy(func() { check(late.Commit()) })))
		details = append(details[:1000:1000], append([]string{`"part"`, `"first"`}, details[1000:]...)...)
		equal(t, a.posted(), append(details, `"sum"`, `"second"`))
	})
}

func TestARelayOutlastsAFailingDatabaseAndEndsWithItsClient(t *testing.T) {
	onEachDatabase(t, func(t *testing.T, at address) {
		a := newAppWithoutTables(t, at)
		ended := make(chan error)
		go func() { ended <- a.box.Relay(ctx, a.db, a.client) }()
		eventually("the warning", func() bool { return a.log.count("can't relay") > 0 })
		check(a.box.CreateTables(ctx, a.db))
		a.commit(mail.Job(1))
		eventually("the post", func() bool { return a.rows() == 0 })
		a.client.Close()
		a.commit(mail.Job(2))
		equal(t, []any{errors.Is(<-ended, jobboard.ErrClosed), a.rows()}, []any{true, 1})
	})
}

func TestTwoProcessesCanCreateTheTablesAtOnce(t *testing.T) {
	a := newAppWithoutTables(t, newPostgreSQL(t))
	first := must(a.db.Begin())
	second := make(chan error)
	check(a.box.CreateTables(ctx, first))
	go func() { second <- a.box.CreateTables(ctx, a.db) }()
	eventually("the wait", func() bool { return a.count("SELECT count(*) FROM pg_locks WHERE NOT granted") > 0 })
	check(first.Commit())
	equal(t, <-second, nil)
}

func TestTheTablesOfBothManualsWork(t *testing.T) {
	a := newAppWithoutTables(t, newPostgreSQL(t))
	for _, page := range []string{"PythonFrameworks.md", "Go.md"} {
		statements := regexp.MustCompile(`CREATE TABLE IF NOT EXISTS outbox.*\)`).FindAllString(manual(page), -1)
		equal(t, len(statements) > 0, true)
		must(a.db.Exec(strings.Join(statements, ";")))
	}
	must(a.db.Exec(`INSERT INTO outbox VALUES ('f1', 'mail', '{"to": "Ann"}')`))
	a.commit(mail.Job(1, jobboard.Tags("t")))
	// Python's relay has crashed after this post.
	must(mail.Post(ctx, a.client, "from Python", jobboard.Key("outbox:f1"), jobboard.KeyFor(24*time.Hour)))
	equal(t, []any{must(a.flush()), a.posted()}, []any{2, []string{`"from Python"`, "1"}})
}

func TestAnApplicationNeedsNoOtherDriverThanPgx(t *testing.T) {
	a := newAppWithoutTables(t, newPostgreSQL(t))
	pool := must(pgxpool.Connect(ctx, a.Source))
	defer pool.Close()
	equal(t, strings.Contains(a.box.Post(ctx, outbox.Pgx(pool), mail.Job(0)).Error(), "42P01"), true) // undefined table
	check(a.box.CreateTables(ctx, outbox.Pgx(pool)))
	rolledBack := must(pool.Begin(ctx))
	committed := must(pool.Begin(ctx))
	check(a.box.Post(ctx, outbox.Pgx(rolledBack), mail.Job(1)))
	check(a.box.Post(ctx, outbox.Pgx(committed), mail.Job(2), mail.Job(3, jobboard.Key("k"))))
	equal(t, a.rows(), 0)
	check(errors.Join(rolledBack.Rollback(ctx), committed.Commit(ctx)))

	db := stdlib.OpenDB(*pool.Config().ConnConfig)
	defer db.Close()
	relaying, stop := context.WithCancel(ctx)
	ended := make(chan error)
	go func() { ended <- a.box.Relay(relaying, db, a.client) }()
	eventually("the posts", func() bool { return a.rows() == 0 })
	stop()
	equal(t, []any{<-ended, a.posted()}, []any{nil, []string{"2", "3"}})
}

func TestRowsKeepTheirOrderInADanishDatabase(t *testing.T) {
	onEachServer(t, func(t *testing.T, at address) {
		// The second count is more than a pass takes.
		for _, count := range []int{200, 1100} {
			a := newApp(t, at)
			if at.Dialect == outbox.PostgreSQL {
				must(a.db.Exec(`ALTER TABLE outbox ALTER id TYPE TEXT COLLATE "da-x-icu"`))
			} else {
				must(a.db.Exec("ALTER TABLE outbox MODIFY id VARCHAR(64) COLLATE utf8mb4_danish_ci"))
				must(a.db.Exec("ALTER TABLE outbox_options MODIFY id VARCHAR(64) COLLATE utf8mb4_danish_ci"))
			}
			_, details := numbered(0, count)
			var rows []string
			for i := range count {
				// The first row has "aa", which sorts last there.
				rows = append(rows, fmt.Sprintf("('%04x', 'mail', '%d')", 0xaaff+i, i))
			}
			must(a.db.Exec("INSERT INTO outbox VALUES " + strings.Join(rows, ", ")))
			equal(t, []any{must(a.flush()), a.posted()}, []any{count, details})
		}
	})
}

func TestARoleThatCannotCreateTablesFindsThoseOfAMigration(t *testing.T) {
	a := newAppWithoutTables(t, newPostgreSQL(t))
	var schema string
	check(a.db.QueryRow("SELECT current_schema()").Scan(&schema))
	must(a.db.Exec(strings.ReplaceAll("CREATE ROLE app_@ LOGIN; GRANT USAGE ON SCHEMA @ TO app_@", "@", schema)))
	db := a.with(" user=app_" + schema).open(t)
	equal(t, strings.Contains(a.box.CreateTables(ctx, db).Error(), "permission denied"), true)
	check(a.box.CreateTables(ctx, a.db))
	equal(t, a.box.CreateTables(ctx, db), nil)
	must(a.db.Exec("DROP TABLE outbox_options"))
	equal(t, strings.Contains(a.box.CreateTables(ctx, db).Error(), "permission denied"), true)
}
