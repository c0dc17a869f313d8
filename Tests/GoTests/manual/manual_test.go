// Package manual tests the Go code of Docs/Go.md.
package manual

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

const module = "jobboard.example/jobboard.git/Clients/go"

// prelude has what the page's fragments take for granted.
const prelude = `package main

import (
	"context"
	"database/sql"
	"errors"
	"log/slog"
	"os"
	"os/signal"
	"syscall"
	"testing"
	"time"

	"` + module + `/jobboard"
	"` + module + `/jobboardtest"
	"` + module + `/outbox"
)

type Receipt struct{}

var (
	Publish = jobboard.NewTask[string, any]("publish")
	render  func(context.Context, Image, int) error
	charge  func(context.Context, int) (Receipt, error)
)

func TestTheFirstProgram(t *testing.T) {
	t.Setenv("JOBBOARD_URL", jobboardtest.Config(t).URLs[0])
	main()
}

func TestChargeAndFind(t *testing.T) {
	ctx, client := context.Background(), jobboardtest.NewClient(t)
	worker := jobboard.NewWorker(client, jobboard.WorkerConfig{})
	charges := 0
	charge = func(context.Context, int) (Receipt, error) { charges++; return Receipt{}, errors.New("declined") }
	handleCharges(worker)
	client.Post(ctx, Charge.Job(1), Thumbnail.Job(Image{File: "cat.png"}, jobboard.Delay(time.Hour)))
	jobboardtest.RunUntilIdle(t, worker)
	trashed, _ := client.Count(ctx, jobboard.CountQuery{State: jobboard.Trashed})
	if err := find(ctx, client); charges != 1 || trashed != 1 || err != nil {
		t.Fatal(charges, trashed, err)
	}
}

func TestTheDecisionTimesOut(t *testing.T) {
	ctx := context.Background()
	clock, client := jobboardtest.NewClock(t)
	worker := jobboard.NewWorker(client, jobboard.WorkerConfig{})
	Resize.Handle(worker, decide)
	handle, err := Resize.Post(ctx, client, Image{"cat.png", 640})
	if err != nil {
		t.Fatal(err)
	}
	clock.Advance(worker, 73*time.Hour)
	if job, err := handle.Job(ctx); err != nil || job.State != jobboard.Complete {
		t.Fatal(job, err)
	}
}

func TestRepair(t *testing.T) {
	ctx, client := context.Background(), jobboardtest.NewClient(t)
	posted, _ := client.Post(ctx, Resize.Job(Image{}), Resize.Job(Image{}), Publish.Job(""))
	for _, each := range posted {
		client.Cancel(ctx, each.UUID)
	}
	if trashed, err := repair(ctx, client, posted[0].UUID); trashed != 1 || err != nil {
		t.Fatal(trashed, err)
	}
}
`

func TestEveryBlockCompilesAndTheProgramAndTheTestRun(t *testing.T) {
	root, _ := filepath.Abs("../../..")
	page, err := os.ReadFile(filepath.Join(root, "Docs/Go.md"))
	if err != nil {
		t.Fatal(err)
	}
	var blocks []string
	for _, match := range regexp.MustCompile("(?s)```go\n(.*?)```").FindAllStringSubmatch(string(page), -1) {
		blocks = append(blocks, match[1])
	}
	folder := t.TempDir()
	for name, text := range map[string]string{
		"go.mod":       fmt.Sprintf("module images\ngo 1.23\nrequire %s v0.0.0\nreplace %[1]s => %q", module, root+"/Clients/go"),
		"main.go":      blocks[0],
		"page_test.go": prelude + strings.Join(blocks[1:], "\n"),
	} {
		if err := os.WriteFile(filepath.Join(folder, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	output, err := exec.Command("go", "test", "-C", folder, "-v", "-vet=off", "-timeout=30m").CombinedOutput()
	text := string(output)
	if err != nil || !strings.Contains(text, "\n640-cat.png\n") || !strings.Contains(text, "PASS: TestResize") {
		t.Fatalf("%v\n%s", err, text)
	}
}
