// Package jobboardtest runs tests against a real node on this machine.
//
// It starts the program that JOBBOARD_PROGRAM or JOBBOARD names, or else the jobboard on the PATH. Tests that run at the
// same time share a node. With [Main], all tests of a package do, which is faster.
//
// A board that a task or option names is not emptied. Tests that use one need a node each: leave out Main and t.Parallel.
package jobboardtest

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/node"
	"jobboard.example/jobboard.git/Clients/go/internal/testmode"
	"jobboard.example/jobboard.git/Clients/go/jobboard"
)

var shared struct {
	sync.Mutex
	node          *node.Node
	users, boards int
}

func use() {
	shared.Lock()
	defer shared.Unlock()
	shared.users++
}

func release() {
	shared.Lock()
	defer shared.Unlock()
	shared.users--
	if shared.users == 0 && shared.node != nil {
		shared.node.Stop()
		shared.node = nil
	}
}

// Main runs a package's tests, and keeps their node until the last has ended. It returns their exit code.
//
//	func TestMain(m *testing.M) { jobboardtest.Main(m) }
func Main(m *testing.M) int {
	use()
	defer release()
	return m.Run()
}

// Config returns the configuration for an empty board, which lasts until the test ends. It logs to the test.
func Config(t testing.TB) jobboard.Config {
	t.Helper()
	use()
	t.Cleanup(release)
	shared.Lock()
	defer shared.Unlock()
	if shared.node == nil {
		var err error
		if shared.node, err = node.Start(); err != nil {
			t.Fatal("jobboardtest:", err)
		}
	}
	shared.boards++
	return configFor(t, shared.node, fmt.Sprint("test-", shared.boards))
}

func configFor(t testing.TB, n *node.Node, board string) jobboard.Config {
	log := &testLog{t: t}
	t.Cleanup(log.end)
	return jobboard.Config{
		URLs: []string{n.URL}, Board: board, IgnoreEnvironment: true,
		// The machine may be busy with other packages' tests.
		Timeout: time.Minute, Logger: slog.New(slog.NewTextHandler(log, nil)),
	}
}

// NewClient returns a client for an empty board, and closes it when the test ends.
func NewClient(t testing.TB) *jobboard.Client {
	t.Helper()
	return newClient(t, Config(t))
}

func newClient(t testing.TB, config jobboard.Config) *jobboard.Client {
	t.Helper()
	client, err := jobboard.NewClient(config)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { client.Close() })
	return client
}

// RunUntilIdle runs the worker until no job is running or ready, including follow-ups and children. Sleeps end at once, but
// timeouts and the deadlines of [jobboard.First] don't. Jobs that wait for a signal, a delay or a backoff stay on the board;
// call it again when they can go on. To let time pass for all of those, use a [Clock].
func RunUntilIdle(t testing.TB, worker *jobboard.Worker) {
	t.Helper()
	if err := worker.Run(testmode.With(context.Background())); err != nil {
		t.Fatal(err)
	}
}

// testLog drops what comes after the test, when logging would panic.
type testLog struct {
	mu sync.Mutex
	t  testing.TB
}

func (l *testLog) Write(line []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.t != nil {
		l.t.Log(strings.TrimSpace(string(line)))
	}
	return len(line), nil
}

func (l *testLog) end() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.t = nil
}
