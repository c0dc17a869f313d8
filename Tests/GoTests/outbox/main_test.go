// Package outbox tests the Go library's outbox on real PostgreSQL, MariaDB and SQLite.
package outbox

import (
	"bytes"
	"context"
	"database/sql"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"reflect"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"jobboard.example/jobboard.git/Clients/go/jobboard"
	"jobboard.example/jobboard.git/Clients/go/jobboardtest"
	"jobboard.example/jobboard.git/Clients/go/outbox"
)

var (
	ctx  = context.Background()
	mail = jobboard.NewTask[any, any]("mail")
)

func TestMain(m *testing.M) {
	if settings := os.Getenv(relayVariable); settings != "" {
		runRelay(settings)
		return
	}
	// The servers end with this thread.
	runtime.LockOSThread()
	folder = must(os.MkdirTemp("/tmp", "outbox-"))
	defer os.RemoveAll(folder)
	defer startPostgreSQL()()
	defer startMariaDB("mariadb")()
	jobboardtest.Main(m)
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func equal(t *testing.T, got, want any) {
	t.Helper()
	if !reflect.DeepEqual(got, want) {
		t.Fatalf("got %+v, want %+v", got, want)
	}
}

func eventually(what string, condition func() bool) {
	for end := time.Now().Add(5 * time.Minute); !condition(); time.Sleep(10 * time.Millisecond) {
		if time.Now().After(end) {
			panic("timed out: " + what)
		}
	}
}

func inParallel(count int, body func(index int)) {
	var group sync.WaitGroup
	for i := range count {
		group.Add(1)
		go func() {
			defer group.Done()
			body(i)
		}()
	}
	group.Wait()
}

func manual(page string) string { return string(must(os.ReadFile("../../../Docs/" + page))) }

func uuid(number int) string { return fmt.Sprintf("abcdef00-0000-4000-8000-%012d", number) }

type logBuffer struct {
	mu   sync.Mutex
	text bytes.Buffer
}

func (l *logBuffer) Write(text []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(text)
}

func (l *logBuffer) count(text string) int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return strings.Count(l.text.String(), text)
}

// app is an application with an empty database and an empty board.
type app struct {
	address
	t      *testing.T
	box    outbox.Outbox
	db     *sql.DB
	config jobboard.Config
	client *jobboard.Client
	log    *logBuffer
}

func newAppWithoutTables(t *testing.T, at address) *app {
	a := &app{address: at, t: t, box: at.box(), db: at.open(t), config: jobboardtest.Config(t), log: &logBuffer{}}
	a.config.Logger = slog.New(slog.NewTextHandler(a.log, nil))
	a.client = a.clientAt(a.config.URLs[0])
	return a
}

func newApp(t *testing.T, at address) *app {
	a := newAppWithoutTables(t, at)
	check(a.box.CreateTables(ctx, a.db))
	return a
}

func onEachDatabase(t *testing.T, test func(*testing.T, address)) {
	onEachServer(t, test)
	t.Run("SQLite", func(t *testing.T) { test(t, newSQLite(t)) })
}

// onEachServer leaves out SQLite, which has one writer at a time.
func onEachServer(t *testing.T, test func(*testing.T, address)) {
	t.Run("PostgreSQL", func(t *testing.T) { test(t, newPostgreSQL(t)) })
	t.Run("MariaDB", func(t *testing.T) { test(t, newMariaDB(t)) })
}

func (a *app) clientAt(url string) *jobboard.Client {
	config := a.config
	config.URLs = []string{url}
	client := must(jobboard.NewClient(config))
	a.t.Cleanup(func() { client.Close() })
	return client
}

// proxy returns another URL of the node. When the node has answered the first post, interrupt runs before the client hears.
func (a *app) proxy(interrupt func()) string {
	var once sync.Once
	proxy := httputil.NewSingleHostReverseProxy(must(url.Parse(a.config.URLs[0])))
	proxy.ErrorLog = slog.NewLogLogger(a.config.Logger.Handler(), slog.LevelDebug)
	proxy.ModifyResponse = func(response *http.Response) error {
		if response.Request.URL.Path == "/v1/exchange" {
			once.Do(interrupt)
		}
		return nil
	}
	server := httptest.NewServer(proxy)
	a.t.Cleanup(server.Close)
	return server.URL
}

// manage sends a request about the board.
func (a *app) manage(path, body string) {
	response := must(http.Post(a.config.URLs[0]+"/v1/boards/"+a.config.Board+path, "application/json", strings.NewReader(body)))
	response.Body.Close()
	equal(a.t, response.StatusCode, http.StatusOK)
}

func (a *app) begin(jobs ...jobboard.NewJob) *sql.Tx {
	tx := must(a.db.Begin())
	a.t.Cleanup(func() { _ = tx.Rollback() })
	check(a.box.Post(ctx, tx, jobs...))
	return tx
}

func (a *app) commit(jobs ...jobboard.NewJob) { check(a.begin(jobs...).Commit()) }

func (a *app) flush() (int, error) { return a.box.Flush(ctx, a.db, a.client) }

// flushAndCrash posts, and ends before it can delete a row.
func (a *app) flushAndCrash(flush func(context.Context, *sql.DB, string) error) {
	db := a.open(a.t)
	before := a.rows()
	err := flush(ctx, db, a.proxy(func() { db.Close() }))
	equal(a.t, []any{err != nil, a.rows()}, []any{true, before})
}

// flushAt is today's Flush, for flushAndCrash.
func (a *app) flushAt(ctx context.Context, db *sql.DB, url string) error {
	_, err := a.box.Flush(ctx, db, a.clientAt(url))
	return err
}

func (a *app) count(query string) (count int) {
	check(a.db.QueryRow(query).Scan(&count))
	return count
}

// rows counts those of both tables.
func (a *app) rows() int {
	return a.count("SELECT (SELECT count(*) FROM outbox) + (SELECT count(*) FROM outbox_options)")
}

// posted returns the details of the board's jobs, in their order. Cancelled ones come last.
func (a *app) posted() (details []string) {
	for _, state := range []jobboard.State{jobboard.Unclaimed, jobboard.Trashed} {
		for job, err := range a.client.Jobs(ctx, jobboard.JobQuery{States: []jobboard.State{state}}) {
			details = append(details, string(must(job, err).RawDetails))
		}
	}
	return details
}

// cancelAll frees the keys that are held until a job ends.
func (a *app) cancelAll() {
	for job, err := range a.client.Jobs(ctx, jobboard.JobQuery{}) {
		check(a.client.Cancel(ctx, must(job, err).UUID))
	}
}
