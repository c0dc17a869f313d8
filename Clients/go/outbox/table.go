package outbox

import (
	"cmp"
	"context"
	"database/sql"
	"fmt"
	"slices"
	"strings"
)

// table has the relay's statements. None of them may wait for a transaction of the application, or stand in its way.
type table struct {
	Outbox
	db *sql.DB
}

// isolation doesn't leave the level to the database's settings. A lower one would show uncommitted rows. A higher one locks
// the gaps that new rows go into on MySQL, and can fail the application's serializable transactions on PostgreSQL.
func (t table) isolation() *sql.TxOptions {
	if t.Dialect == SQLite {
		return nil
	}
	return &sql.TxOptions{Isolation: sql.LevelReadCommitted}
}

func (t table) inTransaction(ctx context.Context, options *sql.TxOptions, body func(*sql.Tx) error) error {
	tx, err := t.db.BeginTx(ctx, options)
	if err != nil {
		return err
	}
	defer tx.Rollback()
	if err := body(tx); err != nil {
		return err
	}
	return tx.Commit()
}

func (t table) query(ctx context.Context, query string, arguments []any, each func(*sql.Rows) error) error {
	scan := func(rows *sql.Rows, err error) error {
		if err != nil {
			return err
		}
		defer rows.Close()
		for rows.Next() {
			if err := each(rows); err != nil {
				return err
			}
		}
		return rows.Err()
	}
	var err error
	query = t.sql(query)
	if t.Dialect == SQLite {
		// With _txlock=immediate, a transaction would take the lock for writing.
		err = scan(t.db.QueryContext(ctx, query, arguments...))
	} else {
		err = t.inTransaction(ctx, t.isolation(), func(tx *sql.Tx) error {
			return scan(tx.QueryContext(ctx, query, arguments...))
		})
	}
	if err != nil {
		return fmt.Errorf("outbox: can't read the table: %w", err)
	}
	return nil
}

// firstIDs lists the oldest rows. One statement sees all of a transaction or nothing, so no row is listed without those
// that were written before it. Continuing after the last id would miss the first rows of a transaction that commits meanwhile.
func (t table) firstIDs(ctx context.Context, limit int) (ids []string, err error) {
	const list = "SELECT id FROM @ WHERE id > '' ORDER BY %s LIMIT %d"
	ids, err = t.listIDs(ctx, fmt.Sprintf(list, "id", limit))
	if err == nil && len(ids) == limit {
		// The column's collation has chosen these. Any other order can't use the index, so it is the last resort.
		var samples []string
		if samples, err = t.listIDs(ctx, sortSamples); err == nil && !slices.IsSorted(samples) {
			ids, err = t.listIDs(ctx, fmt.Sprintf(list, byBytes[t.Dialect], limit))
		}
	}
	slices.Sort(ids)
	return ids, err
}

// sortSamples shows whether the ids' collation keeps hexadecimal numbers in order. Danish and Norwegian put "aa" after "z",
// and others compare digits as numbers.
const sortSamples = "SELECT id FROM (SELECT id FROM @ WHERE 1 = 0 UNION ALL SELECT '10' UNION ALL SELECT '9a' " +
	"UNION ALL SELECT 'aa' UNION ALL SELECT 'ab') samples ORDER BY id"

var byBytes = map[Dialect]string{PostgreSQL: `id COLLATE "C"`, MySQL: "CAST(id AS BINARY)", SQLite: "id COLLATE BINARY"}

func (t table) listIDs(ctx context.Context, query string) (ids []string, err error) {
	err = t.query(ctx, query, nil, func(rows *sql.Rows) error {
		ids = append(ids, "")
		return rows.Scan(&ids[len(ids)-1])
	})
	return ids, err
}

// read leaves out the rows that another relay has deleted.
func (t table) read(ctx context.Context, ids []string) (all []row, err error) {
	list, arguments := inList(ids)
	query := "SELECT j.id, j.task, j.arguments, o.options FROM @ j LEFT JOIN @_options o ON o.id = j.id WHERE j.id " + list
	err = t.query(ctx, query, arguments, func(rows *sql.Rows) error {
		var id, task, arguments, options sql.NullString
		err := rows.Scan(&id, &task, &arguments, &options)
		all = append(all, row{id.String, task.String, arguments.String, cmp.Or(options.String, defaultOptions)})
		return err
	})
	slices.SortFunc(all, func(a, b row) int { return cmp.Compare(a.id, b.id) })
	return all, err
}

func inList(ids []string) (condition string, arguments []any) {
	for _, id := range ids {
		arguments = append(arguments, id)
	}
	return "IN (?" + strings.Repeat(", ?", len(ids)-1) + ")", arguments
}

func (t table) remove(ctx context.Context, ids []string) error {
	err := t.removeTogether(ctx, t.isolation(), ids)
	if err != nil && t.Dialect == MySQL {
		// With binlog_format=STATEMENT, that level can't write. Other levels lock gaps, so keep their transactions short.
		for _, id := range ids {
			if err = t.removeTogether(ctx, nil, []string{id}); err != nil {
				break
			}
		}
	}
	if err != nil {
		return fmt.Errorf("outbox: can't delete the rows that were posted: %w", err)
	}
	return nil
}

func (t table) removeTogether(ctx context.Context, options *sql.TxOptions, ids []string) error {
	return t.inTransaction(ctx, options, func(tx *sql.Tx) error {
		for _, name := range []string{"@", "@_options"} {
			if err := t.removeFrom(ctx, tx, name, ids); err != nil {
				return err
			}
		}
		return nil
	})
}

func (t table) removeFrom(ctx context.Context, tx *sql.Tx, name string, ids []string) error {
	if t.Dialect != MySQL {
		list, arguments := inList(ids)
		_, err := tx.ExecContext(ctx, t.sql("DELETE FROM "+name+" WHERE id "+list), arguments...)
		return err
	}
	// For several ids, MySQL may scan the table, and then waits for each uncommitted row.
	statement, err := tx.PrepareContext(ctx, t.sql("DELETE FROM "+name+" WHERE id = ?"))
	if err != nil {
		return err
	}
	defer statement.Close()
	for _, id := range ids {
		if _, err := statement.ExecContext(ctx, id); err != nil {
			return err
		}
	}
	return nil
}
