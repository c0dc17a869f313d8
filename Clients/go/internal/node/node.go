// Package node runs a real node on loopback, for tests.
package node

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"time"
)

// timeout is when a node counts as stuck, even on an overloaded machine.
const timeout = 5 * time.Minute

var errExited = errors.New("the node has exited")

// Node is a running node with its data in a temporary folder.
type Node struct {
	// Address is for the command line.
	Address string
	URL     string
	folder  string
	process *os.Process
	exited  chan struct{}
}

// Start runs JOBBOARD_PROGRAM, JOBBOARD or the jobboard on the PATH, and waits until it serves clients.
// The flags are added to those of `serve`.
func Start(flags ...string) (node *Node, err error) {
	program, err := exec.LookPath(cmp.Or(os.Getenv("JOBBOARD_PROGRAM"), os.Getenv("JOBBOARD"), "jobboard"))
	if err == nil {
		program, err = filepath.Abs(program)
	}
	if err != nil {
		return nil, fmt.Errorf("can't find the jobboard program; put it on the PATH, or set JOBBOARD_PROGRAM: %w", err)
	}
	// Another process may take a port before the node does.
	for range 5 {
		if node, err = start(program, flags); !errors.Is(err, errExited) {
			break
		}
	}
	return node, err
}

func start(program string, flags []string) (*Node, error) {
	folder, err := os.MkdirTemp("", "jobboard-")
	if err != nil {
		return nil, err
	}
	n := &Node{folder: folder, exited: make(chan struct{})}
	if err = n.launch(program, flags); err == nil {
		err = n.awaitReady()
	}
	if err != nil {
		log, _ := os.ReadFile(filepath.Join(folder, "log"))
		n.Stop()
		return nil, fmt.Errorf("can't start %s: %w\n%s", program, err, log[max(len(log)-2000, 0):])
	}
	return n, nil
}

func freePorts(count int) (ports []any, err error) {
	for range count {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			return nil, err
		}
		defer listener.Close()
		ports = append(ports, listener.Addr().(*net.TCPAddr).Port)
	}
	return ports, nil
}

func (n *Node) launch(program string, flags []string) error {
	const cluster = `{"cluster": "test", "nodes": [
		{"id": 1, "host": "127.0.0.1", "http_port": %d, "peer_port": %d, "client_port": %d}]}`
	ports, err := freePorts(3)
	if err != nil {
		return err
	}
	n.URL = fmt.Sprint("http://127.0.0.1:", ports[0])
	n.Address = fmt.Sprint("127.0.0.1:", ports[2])
	if err := os.WriteFile(filepath.Join(n.folder, "cluster.json"), fmt.Appendf(nil, cluster, ports...), 0o600); err != nil {
		return err
	}
	log, err := os.Create(filepath.Join(n.folder, "log"))
	if err != nil {
		return err
	}
	defer log.Close()
	command := exec.Command(program, "serve", "--config", "cluster.json", "--node", "1", "--data", "data")
	command.Args = append(command.Args, flags...)
	command.Dir = n.folder
	command.Stdout = log
	command.Stderr = log
	command.SysProcAttr = endsWithParent()
	command.Env = slices.DeleteFunc(os.Environ(), func(each string) bool { return strings.HasPrefix(each, "JOBBOARD_") })
	started := make(chan error)
	go func() {
		// To Linux, the parent is this thread.
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
		defer close(n.exited)
		err := command.Start()
		n.process = command.Process
		started <- err
		if err == nil {
			_ = command.Wait()
		}
	}()
	return <-started
}

func (n *Node) awaitReady() error {
	client := http.Client{Transport: &http.Transport{DisableKeepAlives: true}, Timeout: 10 * time.Second}
	for end := time.Now().Add(timeout); time.Now().Before(end); {
		select {
		case <-n.exited:
			return errExited
		case <-time.After(10 * time.Millisecond):
		}
		if response, err := client.Get(n.URL + "/readyz"); err == nil {
			response.Body.Close()
			if response.StatusCode == http.StatusOK {
				return nil
			}
		}
	}
	return errors.New("it has not become ready")
}

// Stop kills the node, and removes its data.
func (n *Node) Stop() {
	if n.process != nil {
		_ = n.process.Kill()
		<-n.exited
	}
	_ = os.RemoveAll(n.folder)
}
