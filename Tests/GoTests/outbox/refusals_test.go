package outbox

import (
	"context"
	"errors"
	"strings"
	"testing"

	"jobboard.example/jobboard.git/Clients/go/jobboard"
)

var paused = jobboard.NewTask[any, any]("paused")

func TestADuplicateUnderConflictRefuseIsDroppedEvenIfARelayCrashes(t *testing.T) {
	onEachDatabase(t, func(t *testing.T, at address) {
		a := newApp(t, at)
		refuse := []jobboard.Option{jobboard.Key("k"), jobboard.OnConflict(jobboard.ConflictRefuse)}
		a.commit(mail.Job(1, refuse...), mail.Job(2, refuse...))
		equal(t, []any{must(a.flush()), a.rows(), a.posted(), a.log.count("dropped a duplicate")}, []any{2, 0, []string{"1"}, 1})

		// The key is free by the time that another relay finds the row.
		a.commit(mail.Job(3, refuse...))
		a.flushAndCrash(a.flushAt)
		a.cancelAll()
		equal(t, []any{must(a.flush()), a.rows(), a.posted()}, []any{1, 0, []string{"1"}})
	})
}

func TestUnreadableRowsStayAndHoldUpNoOther(t *testing.T) {
	onEachDatabase(t, func(t *testing.T, at address) {
		a := newApp(t, at)
		// More of them come first than a pass has room for.
		values := make([]string, 1100)
		for i := range values {
			values[i] = "('00" + uuid(i) + "', 'mail', '{')"
		}
		must(a.db.Exec("INSERT INTO outbox VALUES " + strings.Join(values, ", ")))
		a.commit(mail.Job(1), mail.Job(2, jobboard.After(uuid(1))), mail.Job(3))
		count, err := a.flush()
		equal(t, []any{count, a.rows(), a.posted()}, []any{2, 1102, []string{"1", "3"}})
		equal(t, strings.Contains(err.Error(), uuid(0)+`": its arguments are not JSON`), true)

		must(a.db.Exec("UPDATE outbox SET arguments = '0' WHERE id = '00" + uuid(0) + "'"))
		count, _ = a.flush()
		equal(t, count, 1)
	})
}

func TestARefusedRowHoldsUpOnlyTheRowsThatDependOnIt(t *testing.T) {
	onEachDatabase(t, func(t *testing.T, at address) {
		a := newApp(t, at)
		a.manage("/pause", `{"name": "paused", "in": true}`)
		key := jobboard.Key("k")
		replace := jobboard.OnConflict(jobboard.ConflictReplace)
		a.commit(
			mail.Job(1, jobboard.AfterGroup("a")),
			paused.Job(11, jobboard.Group("a")),
			mail.Job(2, jobboard.Group("a")),
			mail.Job(12, jobboard.AfterGroup("a"), jobboard.Group("b")),
			mail.Job(3),
			mail.Job(13, jobboard.AfterGroup("b"), jobboard.UUID(uuid(1)), jobboard.Board(a.client.Board())),
			mail.Job(14, jobboard.After(uuid(1)), jobboard.Group("c")),
			mail.Job(15, jobboard.AfterGroup("c")),
			mail.Job("elsewhere", jobboard.AfterGroup("a"), jobboard.Board(a.client.Board()+"-b")),
			mail.Job("stale", key, replace, jobboard.After(uuid(1))),
			mail.Job(16, key, replace),
		)
		count, err := a.flush()
		equal(t, []any{count, errors.Is(err, jobboard.ErrPaused), a.posted()}, []any{4, true, []string{"1", "2", "3"}})

		a.manage("/resume", `{"name": "paused"}`)
		equal(t, []any{must(a.flush()), a.posted()}, []any{7, strings.Fields("1 2 3 11 12 13 14 15 16")})
	})
}

func TestARestingRowHoldsUpTheRowsOfLaterTransactions(t *testing.T) {
	a := newApp(t, newSQLite(t))
	a.manage("/pause", `{"name": "paused", "in": true}`)
	a.commit(paused.Job("part", jobboard.Group("g")))
	relaying, stop := context.WithCancel(ctx)
	ended := make(chan error)
	go func() { ended <- a.box.Relay(relaying, a.db, a.client) }()
	eventually("the refusal", func() bool { return a.log.count("a job stays in the outbox") > 0 })
	a.commit(mail.Job("sum", jobboard.AfterGroup("g")), mail.Job(1))
	eventually("the post", func() bool { return len(a.posted()) > 0 })
	stop()
	equal(t, []any{<-ended, a.posted(), a.log.count("it depends on the row") > 0}, []any{nil, []string{"1"}, true})
}
