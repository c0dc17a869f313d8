package outbox

import (
	"context"
	"database/sql"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"sync"
	"testing"
	"time"

	"jobboard.example/jobboard.git/Clients/go/jobboard"
	"jobboard.example/jobboard.git/Clients/go/jobboardtest"
)

const (
	relayVariable = "OUTBOX_TEST_RELAY"

	writers    = 16
	ordersEach = 25
	// Two more orders follow those of the writers: one of a long transaction, and one whose parts are refused.
	longOrder    = writers * ordersEach
	refusedOrder = writers*ordersEach + 1
	refusedParts = 150
)

type relaySettings struct {
	Address    address
	URL, Board string
}

// runRelay is the program of a relay's process, which ends with its input.
func runRelay(text string) {
	var s relaySettings
	check(json.Unmarshal([]byte(text), &s))
	config := jobboard.Config{URLs: []string{s.URL}, Board: s.Board, IgnoreEnvironment: true, Timeout: time.Minute}
	relaying, stop := context.WithCancel(ctx)
	go func() {
		_, _ = io.Copy(io.Discard, os.Stdin)
		stop()
	}()
	check(s.Address.box().Relay(relaying, must(sql.Open(s.Address.Driver, s.Address.Source)), must(jobboard.NewClient(config))))
}

func (a *app) startRelay(url string) (process *exec.Cmd, stop func()) {
	process = exec.Command(must(os.Executable()))
	settings := must(json.Marshal(relaySettings{a.address, url, a.config.Board}))
	process.Env = append(os.Environ(), relayVariable+"="+string(settings))
	process.Stderr = a.log
	input := must(process.StdinPipe())
	check(process.Start())
	return process, func() {
		input.Close()
		check(process.Wait())
	}
}

// killRelay returns once a relay has been killed between a post and its delete.
func (a *app) killRelay() {
	started := make(chan *os.Process, 1)
	process, _ := a.startRelay(a.proxy(func() { check((<-started).Kill()) }))
	started <- process.Process
	equal(a.t, fmt.Sprint(process.Wait()), "signal: killed")
}

// piece names a job of the trial. An order's last piece waits for the others.
type piece struct{ Order, Index int }

var (
	step      = jobboard.NewTask[piece, any]("step")
	refused   = jobboard.NewTask[piece, any]("refused")
	duplicate = jobboard.NewTask[piece, any]("duplicate")
)

// jobsOf has each kind of row that the relay treats in its own way.
func jobsOf(order int) []jobboard.NewJob {
	name := fmt.Sprint("order:", order)
	group := jobboard.Group(name)
	wait := jobboard.AfterGroup(name)
	if order == refusedOrder {
		var jobs []jobboard.NewJob
		for i := range refusedParts {
			jobs = append(jobs, refused.Job(piece{order, i}, group))
		}
		return append(jobs, step.Job(piece{order, refusedParts}, wait))
	}
	second := step.Job(piece{order, 1}, group)
	switch order % 8 {
	case 0:
		second = second.With(jobboard.Key(name), jobboard.OnConflict(jobboard.ConflictRefuse))
	case 1:
		second = second.With(jobboard.UUID(uuid(order)))
		wait = jobboard.After(uuid(order))
	}
	return []jobboard.NewJob{step.Job(piece{order, 0}), second, step.Job(piece{order, 2}, group), step.Job(piece{order, 3}, wait)}
}

// faults counts what must not happen.
type faults struct {
	FailedTransactions, RelayFailures                 int
	Lost, Repeated, Uncommitted, OutOfOrder, RanEarly int
	DuplicatesKept, RowsLeft                          int
}

type trial struct {
	*app
	// writing is the application's own pool.
	writing *sql.DB

	mu         sync.Mutex
	faults     faults
	committed  []int
	duplicates int
	// runs has the position of each run's job.
	runs map[piece][]int64
}

// write is one transaction of the application. It calls pause before its last job, and rolls back every fifth order.
func (r *trial) write(order int, pause func()) {
	jobs := jobsOf(order)
	isRolledBack := order%5 == 4
	hasDuplicate := order%20 == 3
	tx := must(r.writing.Begin())
	defer tx.Rollback()
	// A read before the first write is what fails on SQLite's defaults.
	err := tx.QueryRow("SELECT count(*) FROM customers").Scan(new(int))
	if err == nil {
		_, err = tx.Exec(fmt.Sprintf("INSERT INTO orders VALUES (%d)", order))
	}
	if err == nil && hasDuplicate {
		job := duplicate.Job(piece{order, -1}, jobboard.Key("held"), jobboard.OnConflict(jobboard.ConflictRefuse))
		err = r.box.Post(ctx, tx, job)
	}
	if err == nil {
		err = r.box.Post(ctx, tx, jobs[:len(jobs)-1]...)
	}
	pause()
	if err == nil {
		err = r.box.Post(ctx, tx, jobs[len(jobs)-1])
	}
	if err == nil && !isRolledBack {
		err = tx.Commit()
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if err != nil {
		r.faults.FailedTransactions++
		if r.faults.FailedTransactions == 1 {
			r.t.Log(err)
		}
	} else if !isRolledBack {
		r.committed = append(r.committed, order)
		if hasDuplicate {
			r.duplicates++
		}
	}
}

// writeAll has each writer place its orders of these rounds.
func (r *trial) writeAll(from, to int) {
	inParallel(writers, func(writer int) {
		for round := from; round < to; round++ {
			r.write(round*writers+writer, func() {})
		}
	})
}

func (r *trial) handle(_ context.Context, job *jobboard.Job[piece]) (any, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	p := job.Details
	r.runs[p] = append(r.runs[p], job.Position)
	isLast := p.Index == len(jobsOf(p.Order))-1
	if isLast && (r.runs[piece{p.Order, 1}] == nil || job.ParentGroup != "" && r.runs[piece{p.Order, p.Index - 1}] == nil) {
		r.faults.RanEarly++
	}
	return nil, nil
}

func (r *trial) newWorker() *jobboard.Worker {
	worker := jobboard.NewWorker(r.client, jobboard.WorkerConfig{})
	for _, task := range []jobboard.Task[piece, any]{step, refused, duplicate} {
		task.Handle(worker, r.handle)
	}
	return worker
}

func (r *trial) judge() {
	for _, order := range r.committed {
		var previous int64
		for i := range jobsOf(order) {
			positions := r.runs[piece{order, i}]
			delete(r.runs, piece{order, i})
			if len(positions) == 0 {
				r.faults.Lost++
				continue
			}
			r.faults.Repeated += len(positions) - 1
			if positions[0] < previous {
				r.faults.OutOfOrder++
			}
			previous = positions[0]
		}
	}
	r.faults.Uncommitted = len(r.runs)
	r.faults.RowsLeft = r.rows()
	r.faults.RelayFailures = r.log.count("can't relay")
}

func TestSixteenWritersTwoRelaysAndAKilledOne(t *testing.T) {
	onEachDatabase(t, func(t *testing.T, at address) {
		r := &trial{app: newApp(t, at), runs: map[piece][]int64{}}
		// On MariaDB, a statement that would have to wait for a lock then fails.
		r.writing = at.with(map[string]string{"mysql": "innodb_lock_wait_timeout=0"}[at.Driver]).open(t)
		must(r.db.Exec("CREATE TABLE customers (id INTEGER PRIMARY KEY)"))
		must(r.db.Exec("CREATE TABLE orders (id INTEGER PRIMARY KEY)"))
		must(mail.Post(ctx, r.client, nil, jobboard.Key("held"), jobboard.Delay(time.Hour)))
		r.manage("/pause", `{"name": "refused", "in": true}`)
		working, stopWorker := context.WithCancel(ctx)
		worked := make(chan error)
		go func() { worked <- r.newWorker().Run(working) }()

		r.writeAll(0, 5)
		r.write(refusedOrder, func() {})
		var stops []func()
		relayAndWrite := func() {
			for range 2 {
				_, stop := r.startRelay(r.config.URLs[0])
				stops = append(stops, stop)
			}
			r.writeAll(5, 12)
		}
		// Of the steps, only the one that waits for the refused parts stays.
		isRelayed := func() bool { return r.count("SELECT count(*) FROM outbox WHERE task = 'step'") <= 1 }
		if at.Driver == "sqlite3" {
			// No other transaction can write during the long one.
			r.write(longOrder, r.killRelay)
			relayAndWrite()
		} else {
			r.write(longOrder, func() {
				r.killRelay()
				relayAndWrite()
				eventually("the posts during the long transaction", isRelayed)
			})
		}
		r.writeAll(12, ordersEach)
		eventually("the posts", isRelayed)
		for _, stop := range stops {
			stop()
		}
		stopWorker()
		check(<-worked)
		jobboardtest.RunUntilIdle(t, r.newWorker())
		r.faults.DuplicatesKept = r.count("SELECT count(*) FROM outbox WHERE task = 'duplicate'")
		stayed := r.count("SELECT count(*) FROM outbox")
		logged := r.log.count("dropped a duplicate")

		r.manage("/resume", `{"name": "refused"}`)
		_, err := r.flush()
		jobboardtest.RunUntilIdle(t, r.newWorker())
		r.judge()
		t.Logf("%d orders committed, %d rows stayed, %d duplicates, %+v", len(r.committed), stayed, r.duplicates, r.faults)
		equal(t, []any{r.faults, stayed, logged >= r.duplicates, err}, []any{faults{}, refusedParts + 1, true, nil})
	})
}
