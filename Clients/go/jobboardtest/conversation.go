package jobboardtest

import (
	"context"
	"slices"
	"testing"

	"jobboard.example/jobboard.git/Clients/go/internal/testmode"
	"jobboard.example/jobboard.git/Clients/go/jobboard"
)

// Working returns a context for asking and following without a running worker. Where such a call would wait, it calls
// [RunUntilIdle] instead. Following then ends with the output so far, and a request that is still unanswered gives
// [jobboard.ErrInterrupted].
//
//	err := handle.Ask(jobboardtest.Working(t, worker), "say", "hello", &answer)
func Working(t testing.TB, worker *jobboard.Worker) context.Context {
	return testmode.WithoutWaits(context.Background(), func() { RunUntilIdle(t, worker) })
}

// Emitted returns the values that a job has emitted on a topic so far, without those that are void.
func Emitted[T, R any](t testing.TB, job jobboard.JobHandle[R], topic string) []T {
	t.Helper()
	var entries []jobboard.Entry
	for entry, err := range job.Follow(testmode.WithoutWaits(context.Background(), func() {}), topic, 0) {
		switch {
		case err != nil:
			t.Fatal(err)
		case entry.Kind == jobboard.EntryValue:
			entries = append(entries, entry)
		case entry.Kind == jobboard.EntryVoid:
			entries = slices.DeleteFunc(entries, entry.Voids)
		case entry.Kind == jobboard.EntryDropped:
			t.Fatal("jobboardtest: the job has emitted more than the cluster keeps")
		}
	}
	values := make([]T, len(entries))
	for i, entry := range entries {
		if err := entry.Decode(&values[i]); err != nil {
			t.Fatal(err)
		}
	}
	return values
}
