// Package outbox tests the Go library's outbox on a real PostgreSQL.
package outbox

import (
	"database/sql"
	"fmt"
	"log"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"runtime"
	"strconv"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	_ "github.com/lib/pq"

	"jobboard.example/jobboard.git/Clients/go/jobboardtest"
)

var (
	// socketFolder is the only way to the server.
	socketFolder string
	schemas      atomic.Int64
)

func must[T any](value T, err error) T {
	check(err)
	return value
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func eventually(what string, condition func() bool) {
	for end := time.Now().Add(5 * time.Minute); !condition(); time.Sleep(10 * time.Millisecond) {
		if time.Now().After(end) {
			panic("timed out: " + what)
		}
	}
}

func TestMain(m *testing.M) {
	// The server ends with this thread.
	runtime.LockOSThread()
	socketFolder = must(os.MkdirTemp("/tmp", "postgresql-"))
	defer os.RemoveAll(socketFolder)
	attributes := &syscall.SysProcAttr{Pdeathsig: syscall.SIGQUIT}
	if os.Getuid() == 0 {
		// PostgreSQL refuses to run as root.
		account := must(user.Lookup("nobody"))
		uid, gid := must(strconv.Atoi(account.Uid)), must(strconv.Atoi(account.Gid))
		check(os.Chown(socketFolder, uid, gid))
		attributes.Credential = &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid)}
	}
	command := func(name string, arguments ...string) *exec.Cmd {
		programs := must(filepath.Glob("/usr/lib/postgresql/*/bin/" + name))
		c := exec.Command(programs[len(programs)-1], arguments...)
		c.Dir, c.SysProcAttr = socketFolder, attributes
		return c
	}
	initdb := command("initdb", "-D", "data", "-U", "test", "-A", "trust", "-E", "UTF8", "--no-locale", "--no-sync")
	if output, err := initdb.CombinedOutput(); err != nil {
		log.Panicf("%v: %s", err, output)
	}
	server := command("postgres", "-D", "data", "-k", socketFolder, "-h", "", "-p", "5432", "-F")
	check(server.Start())
	defer server.Wait()
	defer server.Process.Signal(syscall.SIGQUIT)
	db := open("public")
	defer db.Close()
	eventually("the start of PostgreSQL", func() bool { return db.Ping() == nil })
	jobboardtest.Main(m)
}

func open(schema string) *sql.DB {
	const fixed = "port=5432 user=test dbname=postgres sslmode=disable"
	return must(sql.Open("postgres", fixed+" host="+socketFolder+" search_path="+schema))
}

// newDatabase has no tables.
func newDatabase(t *testing.T) *sql.DB {
	schema := fmt.Sprint("s", schemas.Add(1))
	db := open(schema)
	t.Cleanup(func() { db.Close() })
	must(db.Exec("CREATE SCHEMA " + schema))
	return db
}
