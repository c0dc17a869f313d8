package outbox

import (
	"context"
	"database/sql"
	"database/sql/driver"
)

// Pgx adapts a transaction, connection or pool of pgx 4 or 5 for [Outbox.Post] and [Outbox.CreateTables]:
//
//	err := box.Post(ctx, outbox.Pgx(tx), job)
//
// For the relay's [*sql.DB], use pgx's package stdlib:
//
//	db := stdlib.OpenDB(*pool.Config().ConnConfig)
func Pgx[Tag any](tx interface {
	Exec(ctx context.Context, query string, arguments ...any) (Tag, error)
}) Execer {
	return pgxExecer[Tag](tx.Exec)
}

type pgxExecer[Tag any] func(context.Context, string, ...any) (Tag, error)

func (exec pgxExecer[Tag]) ExecContext(ctx context.Context, query string, arguments ...any) (sql.Result, error) {
	if _, err := exec(ctx, query, arguments...); err != nil {
		return nil, err
	}
	return driver.ResultNoRows, nil
}
