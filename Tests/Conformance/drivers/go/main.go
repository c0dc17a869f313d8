// The conformance suite's driver for Go. Tests/Conformance/README.md has the protocol.
package main

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"strconv"
	"sync"
	"syscall"

	"jobboard.example/jobboard.git/Clients/go/jobboard"
)

type object = map[string]any

var (
	errUnmapped = errors.New("the library lacks it")
	printing    sync.Mutex
)

func emit(line object) {
	printing.Lock()
	defer printing.Unlock()
	encoder := json.NewEncoder(os.Stdout)
	encoder.SetEscapeHTML(false)
	if err := encoder.Encode(line); err != nil {
		panic(err)
	}
}

// decode refuses unknown keys, and keeps the digits of numbers.
func decode(data []byte, target any) error {
	decoder := json.NewDecoder(bytes.NewReader(data))
	decoder.UseNumber()
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(target); err != nil {
		return fmt.Errorf("%w: %w", errUnmapped, err)
	}
	return nil
}

func describe(err error) object {
	described := object{"code": "internal", "outcome": jobboard.NotApplied, "message": err.Error()}
	if failure := (*jobboard.Error)(nil); errors.As(err, &failure) {
		described["code"], described["outcome"] = failure.Code, failure.Outcome
	}
	switch {
	case errors.Is(err, errUnmapped):
		described["code"] = "unmapped"
	case errors.Is(err, context.DeadlineExceeded):
		described["code"] = "timeout"
	case errors.As(err, new(*jobboard.JobError)):
		described["code"] = "job_failed"
	}
	return described
}

type driver struct {
	client *jobboard.Client
	// problem is why there is no client.
	problem error
	ctx     context.Context
	workers sync.WaitGroup
}

func main() {
	timeout, _ := strconv.Atoi(os.Getenv("DRIVER_TIMEOUT_MS"))
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	d := &driver{ctx: ctx}
	config := jobboard.Config{Board: os.Args[1], Timeout: ms(timeout).Duration(), Traceparent: currentSpan}
	d.client, d.problem = jobboard.NewClient(config)
	go func() {
		var requests sync.WaitGroup
		lines := bufio.NewScanner(os.Stdin)
		for lines.Buffer(nil, 64<<20); lines.Scan(); {
			line := bytes.Clone(lines.Bytes())
			requests.Add(1)
			go func() {
				defer requests.Done()
				d.answer(line)
			}()
		}
		requests.Wait()
		stop()
	}()
	<-ctx.Done()
	d.workers.Wait()
	if d.client != nil {
		d.client.Close()
	}
}

func (d *driver) answer(line []byte) {
	var r request
	var result any
	err := decode(line, &r)
	if err == nil {
		result, err = d.perform(context.Background(), &r)
	}
	if err != nil {
		emit(object{"id": r.ID, "error": describe(err)})
	} else {
		emit(object{"id": r.ID, "ok": result})
	}
}
