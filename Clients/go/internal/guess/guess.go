// Package guess has all that the library infers from things that a program doesn't think of as input: stacks, goroutine
// dumps and the digits of a job's id. Released programs rely on these guesses, so they stay as they are. Add none: where a
// program's intent is unclear, take an option or give an error.
package guess

import "time"

// Guesser is the library's only way to a guess.
type Guesser interface {
	// UserGoroutine returns the id of the calling goroutine, or "" if the library has started it with [Directly].
	// The goroutines of an errgroup share their context, so nothing else tells them apart.
	UserGoroutine() string
	// Goroutine returns the id of the calling goroutine.
	Goroutine() string
	// LockedGoroutines returns the ids of the goroutines that waited for a mutex at some moment after `since`, or nil if it
	// is too soon to look again. The longer one look takes, the later the next one comes, up to maxPause.
	LockedGoroutines(since time.Time, maxPause time.Duration) map[string]bool
	// IsPlainPost reports whether another library has marked a job as posted without a task.
	IsPlainPost(uuid string) bool
}

// New returns the guesses of the released libraries.
func New() Guesser { return guesser{} }

type guesser struct{}

// The mark is that the id ends with its first six digits.
func (guesser) IsPlainPost(uuid string) bool { return len(uuid) == 36 && uuid[:6] == uuid[30:] }
