package jobboard

import (
	"errors"
	"fmt"
	"runtime/debug"
	"time"
)

type retryError struct {
	delay time.Duration
	// cause is set if it counts as a failure, or if a value of the job doesn't fit its type.
	cause    error
	isMisfit bool
}

func (e *retryError) Error() string {
	if e.cause != nil {
		return e.cause.Error()
	}
	return fmt.Sprintf("jobboard: the job is to run again after %v", e.delay)
}

func (e *retryError) Unwrap() error { return e.cause }

// Retry returns an error for a handler that makes the job run again after the delay, without counting a failure.
func Retry(delay time.Duration) error { return &retryError{delay: max(delay, 0)} }

// RetryAfter wraps a handler's error, so that the failure is followed by this delay instead of the backoff.
// If err is nil, so is the result.
func RetryAfter(delay time.Duration, err error) error {
	if err == nil {
		return nil
	}
	return &retryError{delay: max(delay, 0), cause: err}
}

// errRejected matches the errors from Reject, and not those that the library has made final.
var errRejected = errors.New("jobboard: the job is rejected")

type rejection struct {
	error
	isExplicit bool
}

func (r rejection) Unwrap() error { return r.error }

func (r rejection) Is(target error) bool { return r.isExplicit && target == errRejected }

// final wraps an error of the library that no retry would overcome. final(nil) is nil.
func final(err error) error {
	if err == nil {
		return nil
	}
	return rejection{error: err}
}

// Reject wraps a handler's error, so that the job goes to the trash without a retry. Reject(nil) is nil.
func Reject(err error) error {
	if err == nil {
		return nil
	}
	return rejection{err, true}
}

// PanicError is the failure of a handler that has panicked or called [runtime.Goexit].
type PanicError struct {
	Value any    // What was passed to panic; nil after Goexit.
	Stack string // The goroutine's stack at that moment.
}

// Error returns the value and the stack.
func (e *PanicError) Error() string {
	if e.Value == nil {
		return "the handler called runtime.Goexit\n\n" + e.Stack
	}
	return fmt.Sprintf("panic: %v\n\n%s", e.Value, e.Stack)
}

// Unwrap returns the value, if it is an error.
func (e *PanicError) Unwrap() error {
	err, _ := e.Value.(error)
	return err
}

// protect calls users' code, and then done, even if the goroutine is exiting.
func protect(call func() error, done func(error)) {
	var err error
	hasReturned := false
	defer func() {
		if !hasReturned {
			err = &PanicError{recover(), string(debug.Stack())}
		}
		done(err)
	}()
	err = call()
	hasReturned = true
}
