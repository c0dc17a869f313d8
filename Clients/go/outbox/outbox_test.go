package outbox

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"jobboard.example/jobboard.git/Clients/go/jobboard"
)

var mail = jobboard.NewTask[any, any]("mail")

// statements records what is run, without the row's id.
type statements []string

func (s *statements) ExecContext(_ context.Context, query string, arguments ...any) (sql.Result, error) {
	*s = append(*s, fmt.Sprint(query, " ", arguments[min(len(arguments), 1):]))
	return nil, nil
}

func TestEachDialectHasItsPlaceholders(t *testing.T) {
	for dialect, want := range map[Dialect][2]string{PostgreSQL: {"$1, $2", "$3"}, MySQL: {"?, ?", "?"}, SQLite: {"?, ?", "?"}} {
		var got statements
		box := Outbox{Dialect: dialect, Table: "app.box"}
		err := box.Post(context.Background(), &got, mail.Job("<?>"), mail.Job(nil, jobboard.Key("k"), jobboard.MaxFailures(20)))
		insert := "INSERT INTO app.box (id, task, arguments) VALUES (" + want[0] + ", " + want[1] + ") "
		if err != nil || !slices.Equal(got, statements{
			insert + `[mail "<?>"]`,
			"INSERT INTO app.box_options (id, options) VALUES (" + want[0] + `) [{"key":"k","max_failures":20}]`,
			insert + "[mail null]",
		}) {
			t.Errorf("%v\n%s", err, strings.Join(got, "\n"))
		}
	}
}

func TestARowHasTheKeyThatItsTaskComputes(t *testing.T) {
	var got statements
	byUser := jobboard.KeyFrom(func(user string) string { return user })
	greet := jobboard.NewTask[string, any]("greet", byUser, jobboard.KeyFor(time.Second))
	err := Outbox{Dialect: SQLite}.Post(context.Background(), &got, greet.Job("ann"), greet.Job(""))
	// Without options, the second job has only one row.
	if err != nil || len(got) != 3 || !strings.Contains(got[0], `"key":"ann","key_for_ms":1000`) {
		t.Errorf("%v\n%s", err, strings.Join(got, "\n"))
	}
}

func TestNothingIsWrittenIfAJobOrTheOutboxIsInvalid(t *testing.T) {
	var got statements
	ctx := context.Background()
	for _, err := range []error{
		Outbox{}.Post(ctx, &got, mail.Job(1)),
		Outbox{Dialect: SQLite, Table: "a; b"}.CreateTables(ctx, &got),
		Outbox{Dialect: SQLite}.Post(ctx, &got, mail.Job(1), mail.Job(func() {})),
		Outbox{Dialect: SQLite}.Post(ctx, &got, mail.Job(1), mail.Job(2, jobboard.UUID("order-7"))),
	} {
		if !errors.Is(err, jobboard.ErrInvalidArgument) || len(got) > 0 {
			t.Error(err, got)
		}
	}
}

func TestARowKeepsEverythingOfItsJob(t *testing.T) {
	job := mail.Job([]any{uint64(1<<64 - 1), "<&>"}, jobboard.Board("b"), jobboard.Key("k"), jobboard.KeyFor(time.Hour),
		jobboard.MaxFailures(0), jobboard.MaxLostClaims(0), jobboard.OnTrash(mail.Job("<")))
	r, _ := newRow(job)
	e, err := r.entry(time.Hour)
	want, _ := job.MarshalJSON()
	if got, _ := e.job.MarshalJSON(); err != nil || string(got) != string(want) || !e.hasIdentity {
		t.Errorf("got %s, %v; want %s", got, err, want)
	}
}

func TestARowKeepsWhetherItsLimitIsTheDefault(t *testing.T) {
	for want, job := range []jobboard.NewJob{
		mail.Job(1, jobboard.MaxFailures(20)), mail.Job(1), mail.Job(1, jobboard.OnTrash(mail.Job(2))),
	} {
		r, _ := newRow(job)
		e, _ := r.entry(time.Hour)
		posted, err := e.job.MarshalJSON()
		if strings.Count(string(posted), "max_failures_is_default") != want || (r.options == defaultOptions) != (want == 1) {
			t.Errorf("%s became %s, %v", r.options, posted, err)
		}
	}
}

func TestIdsSortInTheirOrder(t *testing.T) {
	ids := make([]string, 10_000)
	for i := range ids {
		ids[i] = newID()
	}
	if !slices.IsSorted(ids) || len(ids[0]) != 36 {
		t.Error(ids[:3])
	}
}

func TestAJobThatAConstantKeyCouldMergeIsRefused(t *testing.T) {
	var got statements
	export := jobboard.NewTask[int, any]("export", jobboard.Key("k"))
	err := Outbox{Dialect: SQLite}.Post(context.Background(), &got, mail.Job(1), export.Job(7))
	if !errors.Is(err, jobboard.ErrInvalidArgument) || len(got) > 0 {
		t.Errorf("%v\n%s", err, strings.Join(got, "\n"))
	}
}
