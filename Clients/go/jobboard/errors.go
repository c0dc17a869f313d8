package jobboard

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode"

	"jobboard.example/jobboard.git/Clients/go/internal/wire"
)

// Code is the kind of an [Error], spelled as in HTTP. Test for one with [errors.Is]:
//
//	if errors.Is(err, jobboard.ErrNotFound) { … }
type Code string

// The cluster's codes. A node explains each at GET /errors/CODE.
const (
	ErrInvalidArgument      Code = "invalid_argument"       // The request can never succeed.
	ErrUnauthorized         Code = "unauthorized"           // The token is missing or not accepted.
	ErrForbidden            Code = "forbidden"              // The token lacks a role or a board.
	ErrNotFound             Code = "not_found"              // The job, schedule or policy is unknown.
	ErrUnclaimable          Code = "unclaimable"            // The job's state forbids it.
	ErrNotOwner             Code = "not_owner"              // Another worker has the job.
	ErrNotClaimed           Code = "not_claimed"            // No worker has the job.
	ErrStaleFence           Code = "stale_fence"            // The job has been claimed again.
	ErrDuplicate            Code = "duplicate"              // Another job has the id or key.
	ErrNotTrashed           Code = "not_trashed"            // The job is not in the trash.
	ErrPaused               Code = "paused"                 // The board is paused.
	ErrIdempotencyKeyReused Code = "idempotency_key_reused" // The key was used for another request.
	ErrCompacted            Code = "compacted"              // The events are no longer kept.
	ErrSessionExpired       Code = "session_expired"        // The session has ended.
	ErrMoved                Code = "moved"                  // The node no longer serves the request.
	ErrTooLarge             Code = "too_large"              // A value exceeds its limit.
	ErrOverloaded           Code = "overloaded"             // The node has too much to do.
	ErrQuotaExceeded        Code = "quota_exceeded"         // A board, group or inbox is full.
	ErrInternal             Code = "internal"               // The node has a fault.
	ErrUnsupported          Code = "unsupported"            // The cluster must be upgraded and finalized.
	ErrUnavailable          Code = "unavailable"            // No node served the request in time.
	ErrReadOnly             Code = "read_only"              // The cluster is short of disk space or memory.
)

// The client's own codes.
const (
	ErrInterrupted Code = "interrupted" // The call's context has ended. The error also matches the context's.
	ErrClosed      Code = "closed"      // The client is closed.
	ErrBadAnswer   Code = "bad_answer"  // Something other than a node has answered.
)

// Error returns the code.
func (c Code) Error() string { return string(c) }

// Outcome says whether a call that has failed had an effect.
type Outcome string

// The outcomes of a failed call.
const (
	NotApplied     Outcome = "not_applied" // It had none.
	Applied        Outcome = "applied"     // It had its effect, but the answer is lost.
	OutcomeUnknown Outcome = "unknown"     // It may have had its effect.
)

// Error is the failure of a call, after any retries.
type Error struct {
	Code       Code         `json:"code"`                     // What kind of error it is.
	Outcome    Outcome      `json:"outcome"`                  // Whether the call had an effect.
	Message    string       `json:"message"`                  // For people. Don't branch on it.
	Key        string       `json:"key,omitempty"`            // The part of the request that is at fault.
	Reason     string       `json:"reason,omitempty"`         // A finer cause, such as "other_cluster" or "certificate".
	Owner      string       `json:"owner,omitempty"`          // The job's actual owner.
	Fence      int64        `json:"fence,omitempty"`          // The job's actual fence.
	LeaseUntil time.Time    `json:"lease_until"`              // When that claim ends.
	Oldest     int64        `json:"oldest,omitempty"`         // With ErrCompacted, the oldest position that is kept.
	Limit      int64        `json:"limit,omitempty"`          // The limit that was reached.
	RetryAfter Milliseconds `json:"retry_after_ms,omitempty"` // When the node expects to have room.

	cause error
}

// Error returns the message.
func (e *Error) Error() string { return "jobboard: " + e.Message }

// Is reports whether target is the error's [Code].
func (e *Error) Is(target error) bool { return target == e.Code }

// Unwrap returns the error of the context or the encoder, if one has caused this error.
func (e *Error) Unwrap() error { return e.cause }

func init() {
	wire.Publish = func(e *wire.Error) error { return publish(e) }
	wire.ErrClosed = ErrClosed
}

func publish(e *wire.Error) *Error {
	return &Error{
		Code: Code(e.Code), Outcome: Outcome(e.Outcome), Message: e.Message, Key: e.Key, Reason: e.Reason, Owner: e.Owner,
		Fence: e.Fence, LeaseUntil: e.LeaseUntil, Oldest: e.Oldest, Limit: e.Limit, RetryAfter: Milliseconds(e.RetryAfter),
		cause: e.Cause,
	}
}

// kindOf returns as much of a call's error as says what to do next, or nil.
func kindOf(err error) *wire.Error {
	var e *Error
	if !errors.As(err, &e) {
		return nil
	}
	return &wire.Error{Code: wire.Code(e.Code), Outcome: string(e.Outcome), Key: e.Key, Reason: e.Reason}
}

func newError(code Code, format string, arguments ...any) *Error {
	return publish(wire.NewError(wire.Code(code), format, arguments...))
}

func invalid(format string, arguments ...any) *Error {
	return newError(ErrInvalidArgument, format, arguments...)
}

// ErrJobCancelled matches the [JobError] of a job that was cancelled, or superseded by a newer one with its key.
var ErrJobCancelled = errors.New("the job was cancelled")

// JobError says that a job has no result because it is in the trash.
type JobError struct {
	UUID    string // The id of the job that is in the trash.
	Step    string // The step that has called it, if it is a child.
	Failure string // Its last failure; of a child, the last 1 KiB, which from format 7 begins with its first line.
}

// Error names the job, and gives one line of its failure.
func (e *JobError) Error() string {
	what := "jobboard: the job " + e.UUID
	if e.Step != "" {
		what += fmt.Sprintf(" of the step %q", e.Step)
	}
	if e.Is(ErrJobCancelled) {
		return what + " was cancelled"
	}
	return strings.TrimSuffix(what+" is in the trash: "+printable(summary(e.Failure)), ": ")
}

// summary returns the line of a failure that has the error. That is the first, except in a traceback of Python.
func summary(failure string) string {
	lines := strings.Split(strings.TrimSpace(failure), "\n")
	if strings.HasPrefix(failure, "Traceback (most recent call last)") || isCutTraceback(failure) {
		for _, line := range slices.Backward(lines) {
			if line != "" && line[0] != ' ' && line[0] != '\t' {
				return strings.TrimSpace(line)
			}
		}
	}
	return strings.TrimSpace(lines[0])
}

// isCutTraceback is for a child's step of format 6, which has only the last 1 KiB, from the start of a character.
func isCutTraceback(failure string) bool {
	return len(failure) >= 1021 && len(failure) <= 1024 &&
		!regexp.MustCompile(`^\S+: `).MatchString(failure) && regexp.MustCompile(`(?m)^  .*\n\S`).MatchString(failure)
}

// printable spells out the characters of another program's text that a terminal would act on.
func printable(text string) string {
	var result strings.Builder
	for _, each := range text {
		if unicode.IsControl(each) {
			fmt.Fprintf(&result, `\x%02x`, each)
		} else {
			result.WriteRune(each)
		}
	}
	return result.String()
}

// Is reports whether target is [ErrJobCancelled] and the job was cancelled or superseded.
func (e *JobError) Is(target error) bool {
	return target == ErrJobCancelled && (e.Failure == "cancelled" || e.Failure == "superseded")
}
