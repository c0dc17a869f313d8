package jobboard

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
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

func newError(code Code, format string, arguments ...any) *Error {
	err := fmt.Errorf(format, arguments...)
	return &Error{Code: code, Outcome: NotApplied, Message: err.Error(), cause: errors.Unwrap(err)}
}

func invalid(format string, arguments ...any) *Error {
	return newError(ErrInvalidArgument, format, arguments...)
}

func interrupted(ctx context.Context) *Error {
	cause := context.Cause(ctx)
	if cause == ErrClosed {
		return newError(ErrClosed, "the client is closed")
	}
	err := newError(ErrInterrupted, "the call was interrupted: %v", cause)
	err.cause = errors.Join(ctx.Err(), cause)
	return err
}

// after returns a copy, whose outcome is unknown if an earlier attempt may have had an effect.
func (e *Error) after(mayHaveActed bool) *Error {
	other := *e
	if mayHaveActed && e.Outcome != Applied {
		other.Outcome = OutcomeUnknown
	}
	return &other
}

func (e *Error) has(codes ...Code) bool { return e != nil && slices.Contains(codes, e.Code) }

func (e *Error) isTransient() bool {
	return e.has(ErrUnavailable, ErrOverloaded, ErrMoved, ErrInternal)
}

func (e *Error) isDenied() bool { return e.has(ErrUnauthorized, ErrForbidden) }

// refusedByProxy is the Reason of a request that has reached no node.
const refusedByProxy = "proxy"

// isOfProxy reports a refusal that says nothing about the request's other attempts.
func (e *Error) isOfProxy() bool { return e != nil && e.Reason == refusedByProxy }

func (e *Error) isClaimLost() bool { return e.has(ErrNotOwner, ErrNotClaimed, ErrStaleFence) }

// isLasting reports whether a late copy of the request would get this refusal too.
func (e *Error) isLasting() bool {
	if e.isOfProxy() {
		return false
	}
	return e.isClaimLost() || e.has(ErrInvalidArgument, ErrTooLarge, ErrUnsupported, ErrIdempotencyKeyReused, ErrSessionExpired)
}

func (e *Error) mayHaveActed() bool { return e.Outcome != NotApplied || e.Code == ErrInternal }

// orNil keeps a nil pointer from becoming an error that isn't nil.
func (e *Error) orNil() error {
	if e == nil {
		return nil
	}
	return e
}

// ErrJobCancelled matches the [JobError] of a job that was cancelled.
var ErrJobCancelled = errors.New("the job was cancelled")

// JobError says that a job has no result because it is in the trash.
type JobError struct {
	UUID    string // The id of the job that is in the trash.
	Step    string // The step that has called it, if it is a child.
	Failure string // Its last failure; of a child, the last 1 KiB.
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
	// Python's failures end with the error, and Go's begin with it.
	lines := strings.Split(strings.TrimSpace(e.Failure), "\n")
	line := lines[0]
	if strings.HasPrefix(line, "Traceback") {
		line = lines[len(lines)-1]
	}
	return strings.TrimSuffix(what+" is in the trash: "+line, ": ")
}

// Is reports whether target is [ErrJobCancelled] and the job was cancelled.
func (e *JobError) Is(target error) bool {
	return target == ErrJobCancelled && e.Failure == "cancelled"
}
