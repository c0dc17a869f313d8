package wire

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
)

// Code is the kind of an [Error].
type Code string

// The codes that the library acts on.
const (
	InvalidArgument      Code = "invalid_argument"
	Unauthorized         Code = "unauthorized"
	Forbidden            Code = "forbidden"
	NotFound             Code = "not_found"
	Unclaimable          Code = "unclaimable"
	NotOwner             Code = "not_owner"
	NotClaimed           Code = "not_claimed"
	StaleFence           Code = "stale_fence"
	Duplicate            Code = "duplicate"
	Paused               Code = "paused"
	IdempotencyKeyReused Code = "idempotency_key_reused"
	SessionExpired       Code = "session_expired"
	Moved                Code = "moved"
	TooLarge             Code = "too_large"
	Overloaded           Code = "overloaded"
	QuotaExceeded        Code = "quota_exceeded"
	Internal             Code = "internal"
	Unsupported          Code = "unsupported"
	Unavailable          Code = "unavailable"
	ReadOnly             Code = "read_only"
	Interrupted          Code = "interrupted"
	Closed               Code = "closed"
	BadAnswer            Code = "bad_answer"
)

// The outcomes of a failed call.
const (
	NotApplied     = "not_applied"
	Applied        = "applied"
	OutcomeUnknown = "unknown"
)

// Error has the fields of jobboard.Error, which the internal packages can't import. It isn't an `error`, so the compiler
// sees to it that only [Error.Public] reaches a program.
type Error struct {
	Code                                 Code
	Outcome, Message, Key, Reason, Owner string
	Fence, Oldest, Limit                 int64
	LeaseUntil                           time.Time `json:"lease_until"`
	RetryAfter                           int64     `json:"retry_after_ms"`
	Cause                                error     `json:"-"`
}

// The package jobboard replaces both with its own errors.
var (
	Publish = func(e *Error) error { return errors.New(e.Message) }
	// ErrClosed is the cause with which closing a client ends its contexts.
	ErrClosed = errors.New("closed")
)

// NewError returns the error of a call that has had no effect.
func NewError(code Code, format string, arguments ...any) *Error {
	err := fmt.Errorf(format, arguments...)
	return &Error{Code: code, Outcome: NotApplied, Message: err.Error(), Cause: errors.Unwrap(err)}
}

// TooOld returns the error for a request that only an older cluster can't take.
func TooOld() *Error {
	const text = "this cluster is older than format 6; upgrade its nodes to 0.6.0 and run 'jobboard upgrade finalize'"
	return NewError(Unsupported, text)
}

// NeedsFormat7 returns Unsupported if a gateway lacks the route or a key for output or requests, and otherwise the same error.
func (e *Error) NeedsFormat7() *Error {
	lacksKey := e.Has(InvalidArgument) && e.Key == "request" && strings.Contains(e.Message, "unknown key")
	if lacksKey || (e.Has(NotFound) && strings.HasPrefix(e.Message, "no such route")) {
		const text = "this cluster is older than format 7; upgrade its nodes to 0.7.0 and run 'jobboard upgrade finalize'"
		return NewError(Unsupported, text).After(e.MayHaveActed())
	}
	return e
}

// DefaultLimitKey says that a job's limit of failures is the default, which counts from the job's last new step.
const DefaultLimitKey = "max_failures_is_default"

// Explained returns TooOld for the refusal of a key that the library itself adds to requests, and otherwise the same error.
func (e *Error) Explained() *Error {
	if e.Has(InvalidArgument) && (strings.HasSuffix(e.Key, DefaultLimitKey) || strings.HasSuffix(e.Key, "in_order")) {
		return TooOld().After(e.MayHaveActed())
	}
	return e
}

// Interruption returns the error of a call whose context has ended.
func Interruption(ctx context.Context) *Error {
	cause := context.Cause(ctx)
	if cause == ErrClosed {
		return NewError(Closed, "the client is closed")
	}
	err := NewError(Interrupted, "the call was interrupted: %v", cause)
	err.Cause = errors.Join(ctx.Err(), cause)
	return err
}

// After returns a copy, whose outcome is unknown if an earlier attempt may have had an effect.
func (e *Error) After(mayHaveActed bool) *Error {
	other := *e
	if mayHaveActed && e.Outcome != Applied {
		other.Outcome = OutcomeUnknown
	}
	return &other
}

func (e *Error) Has(codes ...Code) bool { return e != nil && slices.Contains(codes, e.Code) }

func (e *Error) IsTransient() bool {
	return e.Has(Unavailable, Overloaded, Moved, Internal)
}

func (e *Error) IsDenied() bool { return e.Has(Unauthorized, Forbidden) }

// RefusedByProxy is the Reason of a request that has reached no node.
const RefusedByProxy = "proxy"

// IsOfProxy reports a refusal that says nothing about the request's other attempts.
func (e *Error) IsOfProxy() bool { return e != nil && e.Reason == RefusedByProxy }

func (e *Error) IsClaimLost() bool { return e.Has(NotOwner, NotClaimed, StaleFence) }

// IsLasting reports whether a late copy of the request would get this refusal too.
func (e *Error) IsLasting() bool {
	if e.IsOfProxy() {
		return false
	}
	return e.IsClaimLost() || e.Has(InvalidArgument, TooLarge, Unsupported, IdempotencyKeyReused, SessionExpired)
}

func (e *Error) MayHaveActed() bool { return e.Outcome != NotApplied || e.Code == Internal }

// Public returns the error for the library's callers and logs, or nil.
func (e *Error) Public() error {
	if e == nil {
		return nil
	}
	return Publish(e)
}

// Compensating is the Reason of a call that has to wait for the OnTrash job of an earlier child.
const Compensating = "compensating"

// BadCertificate is the Reason of a node that the client does not trust.
const BadCertificate = "certificate"
