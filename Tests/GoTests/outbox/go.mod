module jobboard.example/outbox

go 1.23

require (
	github.com/go-sql-driver/mysql v1.5.0
	github.com/jackc/chunkreader/v2 v2.0.1
	github.com/jackc/pgconn v1.11.0
	github.com/jackc/pgio v1.0.0
	github.com/jackc/pgpassfile v1.0.0
	github.com/jackc/pgproto3/v2 v2.2.0
	github.com/jackc/pgservicefile v0.0.0
	github.com/jackc/pgtype v1.10.0
	github.com/jackc/pgx/v4 v4.15.0
	github.com/jackc/puddle v1.2.1
	github.com/lib/pq v1.10.7
	github.com/mattn/go-sqlite3 v1.14.16
	golang.org/x/crypto v0.4.0
	golang.org/x/text v0.7.0
	jobboard.example/jobboard.git/Clients/go v0.0.0
	jobboard.example/released v0.4.0
)

// Scripts/check-go reads this list, and puts Debian's copies there.
replace (
	github.com/go-sql-driver/mysql => ../../../.build-tools/gocode/mysql
	github.com/jackc/chunkreader/v2 => ../../../.build-tools/gocode/chunkreader
	github.com/jackc/pgconn => ../../../.build-tools/gocode/pgconn
	github.com/jackc/pgio => ../../../.build-tools/gocode/pgio
	github.com/jackc/pgpassfile => ../../../.build-tools/gocode/pgpassfile
	github.com/jackc/pgproto3/v2 => ../../../.build-tools/gocode/pgproto3
	github.com/jackc/pgservicefile => ../../../.build-tools/gocode/pgservicefile
	github.com/jackc/pgtype => ../../../.build-tools/gocode/pgtype
	github.com/jackc/pgx/v4 => ../../../.build-tools/gocode/pgx
	github.com/jackc/puddle => ../../../.build-tools/gocode/puddle
	github.com/lib/pq => ../../../.build-tools/gocode/pq
	github.com/mattn/go-sqlite3 => ../../../.build-tools/gocode/go-sqlite3
	golang.org/x/crypto => ../../../.build-tools/gocode/crypto
	golang.org/x/text => ../../../.build-tools/gocode/text
)

replace jobboard.example/released => ../../../.build-tools/gocode/jobboard-0.4.0

replace jobboard.example/jobboard.git/Clients/go => ../../../Clients/go
