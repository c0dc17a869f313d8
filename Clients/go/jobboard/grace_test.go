package jobboard

import (
	"testing"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/expect"
)

func TestTheEnvironmentGivesTheGracePeriodThatAProgramLeavesOut(t *testing.T) {
	grace := func(variable string, config Config, given time.Duration) time.Duration {
		t.Setenv("JOBBOARD_WORK_DRAIN", variable)
		client, err := NewClient(config)
		if err != nil {
			t.Fatal(err)
		}
		defer client.Close()
		return NewWorker(client.WithBoard("other"), WorkerConfig{Grace: given}).config.Grace
	}
	expect.Equal(t, grace("600s", Config{}, 0), 10*time.Minute)
	expect.Equal(t, grace("0s", Config{}, 0) < 0, true)
	expect.Equal(t, grace("600s", Config{}, 30*time.Second), 30*time.Second)
	expect.Equal(t, grace("600s", Config{IgnoreEnvironment: true}, 0), 30*time.Second)
	expect.Equal(t, grace("", Config{}, 0), 30*time.Second)
	expect.Equal(t, grace("soon", Config{}, 0), 30*time.Second)
}
