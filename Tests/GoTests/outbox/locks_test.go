package outbox

import (
	"context"
	"database/sql"
	"slices"
	"sync/atomic"
	"testing"

	"jobboard.example/jobboard.git/Clients/go/jobboard"
)

// flushBesideAnOpenTransaction puts uncommitted rows before, among and after the relay's. A wait for them would never end.
func flushBesideAnOpenTransaction(t *testing.T, at address) {
	a := newApp(t, at)
	open := a.begin(mail.Job("open", jobboard.Tags("t")))
	plain, plainDetails := numbered(0, 20)
	tagged, taggedDetails := numbered(20, 20, jobboard.Tags("t"))
	for _, jobs := range [][]jobboard.NewJob{plain, tagged} {
		a.commit(jobs...)
		check(a.box.Post(ctx, open, mail.Job("open", jobboard.Tags("t"))))
	}
	check(a.box.CreateTables(ctx, a.db))
	equal(t, []any{must(a.flush()), a.posted()}, []any{40, slices.Concat(plainDetails, taggedDetails)})
	check(open.Commit())
	equal(t, []int{must(a.flush()), a.rows()}, []int{3, 0})
}

func TestTheRelayNeitherSeesNorWaitsForAnOpenTransaction(t *testing.T) {
	onEachServer(t, flushBesideAnOpenTransaction)
	for _, level := range []string{"READ-UNCOMMITTED", "SERIALIZABLE"} {
		t.Run(level, func(t *testing.T) { flushBesideAnOpenTransaction(t, newMariaDB(t).with("tx_isolation='"+level+"'")) })
	}
	t.Run("a binary log of statements", func(t *testing.T) {
		t.Cleanup(startMariaDB("binlog", "--log-bin", "--binlog-format=STATEMENT"))
		flushBesideAnOpenTransaction(t, mariaDBAt("binlog", newSchema(t, mariaDBAt("binlog", ""))))
	})
}

func TestNoInsertWaitsForARelayAmidItsDelete(t *testing.T) {
	a := newApp(t, newMariaDB(t))
	a.commit(mail.Job("gone"), mail.Job("plain"), mail.Job("last", jobboard.Tags("t")))
	// A lock on its last row stops the relay, which by then has looked for two rows that don't exist.
	var first, last string
	check(a.db.QueryRow("SELECT min(id), max(id) FROM outbox").Scan(&first, &last))
	stopper := must(a.db.Begin())
	flushed := make(chan error)
	must(stopper.Exec("DELETE FROM outbox_options WHERE id = ?", last))
	url := a.proxy(func() { must(a.db.Exec("DELETE FROM outbox WHERE id = ?", first)) })
	go func() { flushed <- a.flushAt(ctx, a.db, url) }()
	eventually("the wait", func() bool {
		var waits int
		check(a.db.QueryRow("SHOW STATUS LIKE 'Innodb_row_lock_current_waits'").Scan(new(string), &waits))
		return waits > 0
	})

	// These are the ids of transactions that began earlier, or on a machine whose clock is behind.
	impatient := a.with("innodb_lock_wait_timeout=0").open(t)
	for _, id := range []string{"0", first + "0", "f"} {
		must(impatient.Exec("INSERT INTO outbox_options VALUES (?, '{}')", id))
		must(impatient.Exec("INSERT INTO outbox VALUES (?, 'mail', '0')", id))
	}
	check(stopper.Rollback())
	equal(t, []any{<-flushed, a.rows()}, []any{nil, 6})
}

func TestTheRelayFailsNoSerializableTransaction(t *testing.T) {
	a := newApp(t, newPostgreSQL(t).with(" default_transaction_isolation=serializable"))
	must(a.db.Exec("CREATE TABLE prices (cents INTEGER)"))
	a.commit(mail.Job(1))
	// It has read what another then changes. That is harmless, unless a third transaction misses its rows.
	tx := must(a.db.BeginTx(ctx, &sql.TxOptions{Isolation: sql.LevelSerializable}))
	check(tx.QueryRow("SELECT count(*) FROM prices").Scan(new(int)))
	must(a.db.Exec("INSERT INTO prices VALUES (1)"))
	equal(t, must(a.flush()), 1)
	equal(t, a.box.Post(ctx, tx, mail.Job(2)), nil)
	equal(t, tx.Commit(), nil)
}

// A relay that keeps up finds a short table, which MariaDB likes to scan. The trial's backlog hides that case.
func TestARelayThatKeepsUpDeadlocksNoWriter(t *testing.T) {
	a := newApp(t, newMariaDB(t))
	relaying, stop := context.WithCancel(ctx)
	ended := make(chan error)
	go func() { ended <- a.box.Relay(relaying, a.db, a.client) }()
	var failures atomic.Int64
	inParallel(4, func(int) {
		for range 100 {
			tx := must(a.db.Begin())
			if a.box.Post(ctx, tx, mail.Job(1, jobboard.Tags("t"))) != nil || tx.Commit() != nil {
				failures.Add(1)
			}
			_ = tx.Rollback()
		}
	})
	eventually("an empty outbox", func() bool { return a.rows() == 0 })
	stop()
	equal(t, []any{<-ended, int(failures.Load()), a.log.count("can't relay"), len(a.posted())}, []any{nil, 0, 0, 400})
}
