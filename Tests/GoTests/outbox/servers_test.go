package outbox

import (
	"database/sql"
	"fmt"
	"log"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	_ "github.com/go-sql-driver/mysql"
	_ "github.com/lib/pq"
	_ "github.com/mattn/go-sqlite3"

	"jobboard.example/jobboard.git/Clients/go/outbox"
)

// tools is where Scripts/setup unpacks the servers.
const tools = "../../../.build-tools"

var (
	// folder has the servers' data, and the sockets that are the only way to them.
	folder  string
	schemas atomic.Int64
)

// address says how to reach a database.
type address struct {
	Dialect        outbox.Dialect
	Driver, Source string
}

func (a address) box() outbox.Outbox {
	return outbox.Outbox{Dialect: a.Dialect, Interval: 10 * time.Millisecond}
}

// with adds settings to the data source name.
func (a address) with(settings string) address {
	a.Source += settings
	return a
}

func (a address) open(t *testing.T) *sql.DB {
	db := must(sql.Open(a.Driver, a.Source))
	db.SetMaxIdleConns(20)
	t.Cleanup(func() { db.Close() })
	return db
}

func postgreSQLAt(schema string) address {
	const fixed = "port=5432 user=test dbname=postgres sslmode=disable"
	return address{outbox.PostgreSQL, "postgres", fixed + " host=" + folder + " search_path=" + schema}
}

func mariaDBAt(server, schema string) address {
	return address{outbox.MySQL, "mysql", fmt.Sprintf("root@unix(%s/%s/socket)/%s?", folder, server, schema)}
}

func newSchema(t *testing.T, server address) string {
	name := fmt.Sprint("s", schemas.Add(1))
	must(server.open(t).Exec("CREATE SCHEMA " + name))
	return name
}

func newPostgreSQL(t *testing.T) address { return postgreSQLAt(newSchema(t, postgreSQLAt("public"))) }

func newMariaDB(t *testing.T) address {
	return mariaDBAt("mariadb", newSchema(t, mariaDBAt("mariadb", "")))
}

// newSQLite has the manual's settings, but a timeout that is long enough for a busy machine.
func newSQLite(t *testing.T) address {
	settings := regexp.MustCompile("`file:app.db(\\?.*?)`").FindStringSubmatch(manual("Go.md"))[1]
	settings = strings.Replace(settings, "_busy_timeout=", "_busy_timeout=30", 1)
	a := address{outbox.SQLite, "sqlite3", "file:" + t.TempDir() + "/app.db" + settings}
	check(a.open(t).Ping())
	return a
}

// start runs a server until stop is called or this thread ends.
func start(server *exec.Cmd, a address) (stop func()) {
	var output strings.Builder
	server.Stdout = &output
	server.Stderr = &output
	check(server.Start())
	exited := make(chan error, 1)
	go func() { exited <- server.Wait() }()
	db := must(sql.Open(a.Driver, a.Source))
	defer db.Close()
	eventually("the start of "+server.Path, func() bool {
		if len(exited) > 0 {
			log.Panicf("%s: %v\n%s", server.Path, <-exited, &output)
		}
		return db.Ping() == nil
	})
	return func() {
		_ = server.Process.Signal(server.SysProcAttr.Pdeathsig)
		<-exited
	}
}

func run(command *exec.Cmd) {
	if output, err := command.CombinedOutput(); err != nil {
		log.Panicf("%s: %v\n%s", command.Path, err, output)
	}
}

func startPostgreSQL() (stop func()) {
	programs := must(filepath.Abs(tools + "/postgresql"))
	attributes := &syscall.SysProcAttr{Pdeathsig: syscall.SIGQUIT}
	if os.Getuid() == 0 {
		// PostgreSQL refuses to run as root, and another account may be unable to read this checkout.
		account := must(user.Lookup("nobody"))
		uid := must(strconv.Atoi(account.Uid))
		gid := must(strconv.Atoi(account.Gid))
		check(os.Chown(folder, uid, gid))
		attributes.Credential = &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid)}
		run(exec.Command("cp", "-aH", programs, folder+"/programs"))
		programs = folder + "/programs"
	}
	command := func(name string, arguments ...string) *exec.Cmd {
		c := exec.Command(must(filepath.Glob(programs + "/lib/postgresql/*/bin/" + name))[0], arguments...)
		c.Dir = folder
		c.SysProcAttr = attributes
		return c
	}
	run(command("initdb", "-D", "data", "-U", "test", "-A", "trust", "-E", "UTF8", "--no-locale", "--no-sync"))
	server := command("postgres", "-D", "data", "-k", folder, "-h", "", "-p", "5432", "-F", "--jit=off")
	return start(server, postgreSQLAt("public"))
}

// startMariaDB keeps the defaults that concern locks. Without accounts, it needs no system tables.
func startMariaDB(name string, options ...string) (stop func()) {
	programs := must(filepath.Abs(tools + "/mariadb"))
	data := filepath.Join(folder, name)
	check(os.Mkdir(data, 0o700))
	server := exec.Command(programs+"/sbin/mariadbd", append([]string{
		"--no-defaults", "--basedir=" + programs, "--datadir=" + data, "--tmpdir=" + data, "--socket=" + data + "/socket",
		"--user=" + must(user.Current()).Username, "--skip-networking", "--skip-grant-tables",
		"--innodb-flush-log-at-trx-commit=0", "--innodb-log-file-size=8M",
	}, options...)...)
	server.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	return start(server, mariaDBAt(name, ""))
}
