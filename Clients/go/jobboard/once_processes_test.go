//go:build linux

package jobboard_test

import (
	"bufio"
	"cmp"
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"jobboard.example/jobboard.git/Clients/go/jobboard"
)

func init() {
	if board := os.Getenv("BOARD_OF_PAYMENTS"); board != "" {
		workOnPayments(board)
		os.Exit(0)
	}
}

// workOnPayments is a worker's process. Its handler prints a line, and returns when standard input ends.
func workOnPayments(board string) {
	client := must(jobboard.NewClient(jobboard.Config{Board: board}))
	ttl := must(time.ParseDuration(os.Getenv("TTL")))
	worker := jobboard.NewWorker(client, jobboard.WorkerConfig{TTL: ttl, Grace: time.Millisecond})
	paid, pay := context.WithCancel(context.Background())
	go func() { _, _ = io.Copy(io.Discard, os.Stdin); pay() }()
	echo.Handle(worker, func(ctx context.Context, _ *job) (any, error) {
		fmt.Println("started")
		select {
		case <-ctx.Done():
		case <-paid.Done():
		}
		return "paid", nil
	}, once)
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	must(0, worker.Run(ctx))
}

func spawn(t *testing.T, command *exec.Cmd) {
	must(0, command.Start())
	t.Cleanup(func() { _ = command.Process.Kill(); _ = command.Wait() })
}

func paymentsProcess(t *testing.T, urls, board string, ttl time.Duration) (*os.Process, io.Closer, *bufio.Scanner) {
	command := exec.Command(os.Args[0])
	command.Env = []string{"JOBBOARD_URL=" + urls, "BOARD_OF_PAYMENTS=" + board, fmt.Sprint("TTL=", ttl)}
	input, output := must(command.StdinPipe()), must(command.StdoutPipe())
	spawn(t, command)
	return command.Process, input, bufio.NewScanner(output)
}

func TestTheLossOfAWorkerLeavesAnUnknownOutcomeInTheTrash(t *testing.T) {
	for _, fate := range []syscall.Signal{syscall.SIGKILL, syscall.SIGTERM, syscall.SIGSTOP} {
		t.Run(fate.String(), func(t *testing.T) {
			t.Parallel()
			ctx, client := setUp(t)
			handle := must(echo.Post(ctx, client, nil))
			process, _, starts := paymentsProcess(t, nodeURL, client.Board(), 3*time.Second)
			equal(t, starts.Scan(), true)
			var e effects
			start(t, workerWith(client, func(context.Context, *job) (any, error) { e.add("run"); return "again", nil }, once))
			must(0, process.Signal(fate))
			equal(t, strings.HasPrefix(trashed(ctx, t, handle).LastFailure, "outcome unknown: "), true)

			_ = process.Signal(syscall.SIGCONT)
			_ = process.Signal(syscall.SIGTERM)
			equal(t, []any{starts.Scan(), e.String(), must(handle.Job(ctx)).State}, []any{false, "", jobboard.Trashed})
			equal(t, client.Restore(ctx, handle.UUID, jobboard.RestoreOptions{}), nil)
			equal(t, []any{must(handle.Result(ctx)), e.String()}, []any{"again", "run"})
		})
	}
}

// freePort is below the ports that the system hands out. The tests of all languages reserve theirs by such an abstract socket.
func freePort(t *testing.T) int {
	for {
		port := 10_000 + rand.IntN(22_000)
		lock, err := net.Listen("unix", fmt.Sprint("@jobboard-port-", port))
		if err != nil {
			continue
		}
		t.Cleanup(func() { lock.Close() })
		if probe, err := net.Listen("tcp", fmt.Sprint("127.0.0.1:", port)); err == nil {
			probe.Close()
			return port
		}
	}
}

// threeNodes returns their URLs, and the leader's process.
func threeNodes(t *testing.T) (urls []string, leader *os.Process) {
	folder := t.TempDir()
	var nodes []string
	for id := 1; id <= 3; id++ {
		const node = `{"id": %d, "host": "127.0.0.1", "http_port": %d, "peer_port": %d, "client_port": %d}`
		own := freePort(t)
		nodes = append(nodes, fmt.Sprintf(node, id, own, freePort(t), freePort(t)))
		urls = append(urls, fmt.Sprint("http://127.0.0.1:", own))
	}
	file := filepath.Join(folder, "cluster.json")
	must(0, os.WriteFile(file, []byte(`{"cluster": "test", "nodes": [`+strings.Join(nodes, ",")+`]}`), 0o600))
	processes := map[string]*os.Process{}
	for _, id := range []string{"1", "2", "3"} {
		program := cmp.Or(os.Getenv("JOBBOARD"), "jobboard")
		command := exec.Command(program, "serve", "--config", file, "--node", id, "--data", filepath.Join(folder, id))
		spawn(t, command)
		processes[id] = command.Process
	}
	for _, url := range urls {
		eventually(t, "a leader", func() bool {
			answer, err := http.Get(url + "/v1/boards/default/count")
			if err != nil {
				return false
			}
			defer answer.Body.Close()
			leader = processes[answer.Header.Get("Jobboard-Leader")]
			return leader != nil
		})
	}
	return urls, leader
}

func TestALastClaimOutlastsTheLeader(t *testing.T) {
	if testing.Short() {
		t.Skip("it starts three nodes")
	}
	urls, leader := threeNodes(t)
	ctx, client := setUp(t, func(config *jobboard.Config) { config.URLs = urls })
	other := client.WithBoard("other")
	finishing, lost := must(echo.Post(ctx, client, nil)), must(echo.Post(ctx, other, nil))
	survivor, input, starts := paymentsProcess(t, strings.Join(urls, ","), client.Board(), timeout)
	victim, _, lostStarts := paymentsProcess(t, strings.Join(urls, ","), other.Board(), 5*time.Second)
	equal(t, starts.Scan() && lostStarts.Scan(), true)
	must(0, leader.Kill())
	must(0, victim.Kill())
	input.Close()
	equal(t, must(finishing.Result(ctx)), "paid")
	must(0, survivor.Signal(syscall.SIGTERM))
	equal(t, starts.Scan(), false)

	var e effects
	start(t, workerWith(other, func(context.Context, *job) (any, error) { e.add("run"); return "again", nil }, once))
	contains(t, trashed(ctx, t, lost).LastFailure, "outcome unknown: ")
	equal(t, other.Restore(ctx, lost.UUID, jobboard.RestoreOptions{}), nil)
	equal(t, []any{must(lost.Result(ctx)), e.String()}, []any{"again", "run"})
}
