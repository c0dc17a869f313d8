package jobboard

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
)

const maxStackBytes = 4 << 10

// StepAttempt is one call of a step's function, for [WorkerConfig.ObserveAttempt]. [CurrentJob] has its job.
type StepAttempt struct {
	Step   string // The step's name.
	Number int    // Counts the step's attempts from 1, across runs.
	Outer  string // The step that this one is inside, if any. That one may end with the same error.
}

// observe tells the worker's hook of an attempt. It returns the context for the step's function, and a function for the attempt's
// end, of which only the first call counts.
func (s *scope) observe(ctx context.Context, name string) (context.Context, func(error)) {
	r := s.run
	hook := r.loop.config.ObserveAttempt
	if hook == nil {
		return ctx, func(error) {}
	}
	attempt := StepAttempt{Step: name, Outer: s.step}
	r.flow.locked(func() { attempt.Number = r.flow.core.FailedAttempts(name) + 1 })
	// A fault in tracing must not change what a step does.
	logPanic := func(err error) {
		if err != nil {
			r.logger().Error("ObserveAttempt has panicked", "step", name, "error", err)
		}
	}
	var observed context.Context
	var end func(error)
	protect(func() error { observed, end = hook(ctx, attempt); return nil }, logPanic)
	if observed == nil || scopeOf(observed) != scopeOf(ctx) {
		observed = ctx
	}
	var once sync.Once
	return observed, func(err error) {
		if end != nil {
			once.Do(func() { protect(func() error { end(err); return nil }, logPanic) })
		}
	}
}

// messageAndStack returns the text of an error without a stack, and the innermost frames of its stack, if it has one.
func messageAndStack(err error) (message, stack string) {
	message = err.Error()
	var panicked *PanicError
	var formatter fmt.Formatter
	if errors.As(err, &panicked) {
		message = strings.Replace(message, "\n\n"+panicked.Stack, "", 1)
		// The frames before this one are the library's.
		stack = panicked.Stack[strings.Index(panicked.Stack, "\npanic(")+1:]
	} else if errors.As(err, &formatter) {
		// Packages whose errors have a stack print it like this, after the message.
		if text := strings.TrimPrefix(fmt.Sprintf("%+v", formatter), fmt.Sprint(formatter)); strings.Contains(text, "\n") {
			stack = text
		}
	}
	return message, cutText(strings.TrimSpace(stack), maxStackBytes)
}
