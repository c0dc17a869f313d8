package guess

import (
	"bytes"
	"regexp"
	"runtime"
	"slices"
	"sync"
	"time"
)

// Directly marks the stack of a handler or of a branch of Parallel.
//
//go:noinline
func Directly(call func()) { call() }

var directMark = sync.OnceValue(func() uintptr {
	var callers [1]uintptr
	Directly(func() { runtime.Callers(2, callers[:]) })
	return callers[0]
})

// Reading the id is slow, and the mark spares a sequential handler that.
func (g guesser) UserGoroutine() string {
	var callers [64]uintptr
	for skip, count := 2, len(callers); count == len(callers); skip += count {
		count = runtime.Callers(skip, callers[:])
		if slices.Contains(callers[:count], directMark()) {
			return ""
		}
	}
	return g.Goroutine()
}

func (guesser) Goroutine() string {
	// The stack begins with "goroutine 18 [running]:".
	header := make([]byte, 40)
	id, _, _ := bytes.Cut(header[:runtime.Stack(header, false)], []byte("["))
	return string(id)
}

// shortestPause is the least time between two dumps.
const shortestPause = 5 * time.Second

var lockedHeader = regexp.MustCompile(`(?m)^(goroutine \d+ )\[sync\.(RW)?Mutex\.`)

// lockSample has the goroutines that were waiting for a mutex in the last dump. A dump stops the process, so all runs share it.
var lockSample struct {
	sync.Mutex
	taken, next time.Time
	goroutines  map[string]bool
}

func (guesser) LockedGoroutines(since time.Time, maxPause time.Duration) map[string]bool {
	s := &lockSample
	s.Lock()
	defer s.Unlock()
	if now := time.Now(); s.taken.Before(since) && now.After(s.next) {
		stacks := make([]byte, min(runtime.NumGoroutine()<<13, 64<<20))
		s.goroutines = map[string]bool{}
		for _, match := range lockedHeader.FindAllSubmatch(stacks[:runtime.Stack(stacks, true)], -1) {
			s.goroutines[string(match[1])] = true
		}
		s.taken = now
		s.next = now.Add(min(max(1000*time.Since(now), shortestPause), maxPause))
	}
	if s.taken.Before(since) {
		return nil
	}
	return s.goroutines
}
