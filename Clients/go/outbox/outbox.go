// Package outbox posts jobs inside a database transaction, so that a job exists if and only if the transaction commits.
//
// [Outbox.Post] writes the job to a table, and [Outbox.Relay] moves it from there to the cluster. The table is the one of the
// Python library's recipe. Options of jobs go into a second table, so programs that know only the first keep working. Python's
// relay ignores that table, and takes the options from its tasks. Go's relay posts rows in the order of their ids, which are
// random in Python's recipe.
package outbox

import (
	"cmp"
	"context"
	"crypto/rand"
	"database/sql"
	"encoding/json"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/handling"
	"jobboard.example/jobboard.git/Clients/go/internal/jsontext"
	"jobboard.example/jobboard.git/Clients/go/jobboard"
)

// Dialect is a database's kind of SQL.
type Dialect int

// The databases that an [Outbox] can use.
const (
	PostgreSQL Dialect = iota + 1 // Its placeholders are $1, $2 and so on.
	MySQL                         // Also for MariaDB. Its placeholder is a question mark.
	SQLite                        // Its placeholder is a question mark.
)

// defaultOptions are those of a row without any, in Go as in Python.
const defaultOptions = `{"max_failures":20,"max_failures_is_default":true}`

var tableName = regexp.MustCompile(`^[A-Za-z_]\w*(\.[A-Za-z_]\w*)?$`)

// Outbox describes the tables. It holds no state, and is safe for concurrent use.
type Outbox struct {
	// Dialect is required.
	Dialect Dialect
	// Table is the table's name, optionally with its schema. The second table has "_options" added. Default: "outbox".
	Table string
	// KeyFor is how long the cluster recognises a row that is posted again. It holds a million such keys, so shorten this
	// if you post more jobs than that in this time. Default: 24 h.
	KeyFor time.Duration
	// Interval is how long Relay pauses when it has found nothing to post. Default: 250 ms.
	Interval time.Duration
}

// Execer runs statements. [*sql.Tx] is one, and [Pgx] makes one.
type Execer interface {
	ExecContext(ctx context.Context, query string, arguments ...any) (sql.Result, error)
}

func (o Outbox) check() error {
	if o.Dialect < PostgreSQL || o.Dialect > SQLite {
		return fmt.Errorf("outbox: %w: set Dialect to PostgreSQL, MySQL or SQLite", jobboard.ErrInvalidArgument)
	}
	if o.KeyFor < 0 || o.Interval < 0 {
		return fmt.Errorf("outbox: %w: KeyFor and Interval must not be negative", jobboard.ErrInvalidArgument)
	}
	if o.Table != "" && !tableName.MatchString(o.Table) {
		return fmt.Errorf("outbox: %w: %q is not a table's name", jobboard.ErrInvalidArgument, o.Table)
	}
	return nil
}

// sql fills in the table's name for each @, and the dialect's placeholder for each question mark.
func (o Outbox) sql(template string) string {
	parts := strings.Split(strings.ReplaceAll(template, "@", cmp.Or(o.Table, "outbox")), "?")
	if o.Dialect != PostgreSQL {
		return strings.Join(parts, "?")
	}
	for i := 1; i < len(parts); i++ {
		parts[i] = "$" + strconv.Itoa(i) + parts[i]
	}
	return strings.Join(parts, "")
}

// hasTables is needed since a role without the right to create tables is refused even if they exist.
func (o Outbox) hasTables(ctx context.Context, db Execer) bool {
	probe := "SELECT 1 FROM @, @_options WHERE 1 = 0"
	if o.Dialect == PostgreSQL {
		// This needs no right to read them.
		probe = "SELECT '@'::regclass, '@_options'::regclass"
	}
	_, err := db.ExecContext(ctx, o.sql(probe))
	return err == nil
}

// CreateTables creates the two tables, unless they exist. If both do, it needs no right to create tables, provided that on
// PostgreSQL you call it outside a transaction.
func (o Outbox) CreateTables(ctx context.Context, db Execer) error {
	if err := o.check(); err != nil {
		return err
	}
	id := "TEXT"
	text := "TEXT"
	suffix := ""
	if o.Dialect == MySQL {
		// There, TEXT can't be a key and holds only 64 KiB, and the default character set may lack some characters.
		id = "VARCHAR(64)"
		text = "MEDIUMTEXT"
		suffix = " CHARACTER SET utf8mb4"
	}
	for _, statement := range []string{
		"CREATE TABLE IF NOT EXISTS @ (id " + id + " PRIMARY KEY, task TEXT NOT NULL, arguments " + text + " NOT NULL)",
		"CREATE TABLE IF NOT EXISTS @_options (id " + id + " PRIMARY KEY, options " + text + " NOT NULL)",
	} {
		if _, err := db.ExecContext(ctx, o.sql(statement+suffix)); err != nil {
			// On PostgreSQL, it fails if another process creates the table at the same time.
			if _, again := db.ExecContext(ctx, o.sql(statement+suffix)); again == nil || o.hasTables(ctx, db) {
				continue
			}
			return fmt.Errorf("outbox: can't create a table: %w", err)
		}
	}
	return nil
}

// Post writes jobs to the outbox. tx should be the transaction that makes the change that they belong to. If the
// cluster would refuse a job for its form, Post writes none, and fails with [jobboard.ErrInvalidArgument] or
// [jobboard.ErrTooLarge].
//
// A job keeps all its options. Durations such as [jobboard.Delay] count from when the relay posts it, and it is in a trace only
// if it has the option [jobboard.Traceparent]. To know its id beforehand, give it a [jobboard.UUID]. A job without
// [jobboard.Board] goes to the board of the relay's client.
func (o Outbox) Post(ctx context.Context, tx Execer, jobs ...jobboard.NewJob) error {
	if err := o.check(); err != nil {
		return err
	}
	if err := handling.CheckPost(ctx); err != nil {
		return err
	}
	rows := make([]row, len(jobs))
	for i, job := range jobs {
		var err error
		if rows[i], err = newRow(job); err != nil {
			return err
		}
		if err := cmp.Or(rows[i].check(time.Now()), handling.CheckDeferred(job)); err != nil {
			return err
		}
	}
	for _, r := range rows {
		var err error
		// The options come first, so that no relay sees the job without them even if tx isn't a transaction.
		if r.options != defaultOptions {
			_, err = tx.ExecContext(ctx, o.sql("INSERT INTO @_options (id, options) VALUES (?, ?)"), r.id, r.options)
		}
		if err == nil {
			_, err = tx.ExecContext(ctx, o.sql("INSERT INTO @ (id, task, arguments) VALUES (?, ?, ?)"), r.id, r.task, r.arguments)
		}
		if err != nil {
			return fmt.Errorf("outbox: can't write the job %s: %w", r.task, err)
		}
	}
	return nil
}

// row is a job in the tables. Its options are the other keys of the job's JSON.
type row struct{ id, task, arguments, options string }

type members map[string]json.RawMessage

func newRow(job jobboard.NewJob) (row, error) {
	var options members
	data, err := job.MarshalJSON()
	if err == nil {
		err = json.Unmarshal(data, &options)
	}
	if err != nil {
		return row{}, err
	}
	delete(options, "name")
	delete(options, "details")
	return row{newID(), job.Name(), cmp.Or(string(job.Details()), "null"), string(jsontext.Must(options))}, nil
}

var lastID struct {
	sync.Mutex
	time int64
}

// newID returns a UUID of version 7 that sorts after this process's earlier ones, so that the relay keeps their order.
func newID() string {
	var random [8]byte
	if _, err := rand.Read(random[:]); err != nil {
		panic(err)
	}
	lastID.Lock()
	defer lastID.Unlock()
	lastID.time = max(lastID.time+1, time.Now().UnixMilli()<<12)
	t := lastID.time
	random[0] = random[0]&0x3f | 0x80
	return fmt.Sprintf("%08x-%04x-7%03x-%x-%x", t>>28, t>>12&0xffff, t&0xfff, random[:2], random[2:])
}
