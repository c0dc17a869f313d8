package jobboard

import (
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"unicode/utf8"

	"jobboard.example/jobboard.git/Clients/go/internal/jsontext"
	"jobboard.example/jobboard.git/Clients/go/internal/wire"
)

// NewJob is a job that has not been posted. [Task.Job] makes one. If its details or options are invalid, using it fails.
//
// Its JSON is the job as HTTP takes it, with the key "board" if it names one.
type NewJob struct {
	fields  jobFields
	details json.RawMessage
	// Each is empty unless an option has named it.
	board, onTrashBoard string
	// hasTrace is set if an option has decided the trace.
	hasTrace, isDetached bool
	// hasDefaultLimit is set unless an option has decided the limit of failures.
	hasDefaultLimit bool
	// keyFrom is the function of KeyFrom, until Task.Job has called it and set hasComputedKey.
	keyFrom        any
	hasComputedKey bool
	// hasTaskKey is set if all jobs of its task have the same key.
	hasTaskKey bool
	err        error
}

type jobFields struct {
	Name          string       `json:"name"`
	Priority      Priority     `json:"priority,omitempty"`
	Book          *Book        `json:"book,omitempty"`
	Tags          []string     `json:"tags,omitempty"`
	Group         string       `json:"group,omitempty"`
	Traceparent   string       `json:"traceparent,omitempty"`
	Delay         *int64       `json:"delay_ms,omitempty"`
	NotBefore     string       `json:"not_before,omitempty"`
	ExpiresAfter  *int64       `json:"expires_after_ms,omitempty"`
	Lease         *int64       `json:"lease_ms,omitempty"`
	MaxRun        *int64       `json:"max_run_ms,omitempty"`
	MaxFailures   int          `json:"max_failures,omitempty"`
	MaxLostClaims *int         `json:"max_lost_claims,omitempty"`
	Key           *string      `json:"key,omitempty"`
	KeyUntil      string       `json:"key_until,omitempty"`
	KeyFor        *int64       `json:"key_for_ms,omitempty"`
	OnConflict    ConflictRule `json:"on_conflict,omitempty"`
	MaxDelay      *int64       `json:"max_delay_ms,omitempty"`
	After         []string     `json:"after,omitempty"`
	AfterGroup    string       `json:"after_group,omitempty"`
	AfterFailed   FailureRule  `json:"after_failed,omitempty"`
	Inherit       *bool        `json:"inherit,omitempty"`
	OnTrash       *NewJob      `json:"on_trash,omitempty"`
	UUID          string       `json:"uuid,omitempty"`
}

// addTo writes the same bytes as encoding/json, without OnTrash. PostOnce needs them to stay the same in every version.
func (f *jobFields) addTo(o jsontext.Object) jsontext.Object {
	o = o.AnyString("name", f.Name).String("priority", string(f.Priority))
	if f.Book != nil {
		o = o.Raw("book", jsontext.Must(f.Book))
	}
	o = o.Strings("tags", f.Tags).String("group", f.Group).String("traceparent", f.Traceparent)
	o = o.OptionalInt("delay_ms", f.Delay).String("not_before", f.NotBefore).OptionalInt("expires_after_ms", f.ExpiresAfter)
	o = o.OptionalInt("lease_ms", f.Lease).OptionalInt("max_run_ms", f.MaxRun)
	if f.MaxFailures != 0 {
		o = o.Int("max_failures", int64(f.MaxFailures))
	}
	if f.MaxLostClaims != nil {
		o = o.Int("max_lost_claims", int64(*f.MaxLostClaims))
	}
	if f.Key != nil {
		o = o.AnyString("key", *f.Key)
	}
	o = o.String("key_until", f.KeyUntil).OptionalInt("key_for_ms", f.KeyFor)
	o = o.String("on_conflict", string(f.OnConflict)).OptionalInt("max_delay_ms", f.MaxDelay)
	o = o.Strings("after", f.After).String("after_group", f.AfterGroup).String("after_failed", string(f.AfterFailed))
	if f.Inherit != nil {
		o = o.Raw("inherit", jsontext.Must(*f.Inherit))
	}
	return o
}

// Name returns the job's name.
func (j NewJob) Name() string { return j.fields.Name }

// Details returns the JSON of the job's details, or nil if it has none.
func (j NewJob) Details() json.RawMessage { return slices.Clone(j.details) }

// With returns a copy with further options, which override earlier ones.
func (j NewJob) With(options ...Option) NewJob {
	j.apply(options)
	return j
}

// apply takes a pointer, as all of a post does. Copies of a job would make the caller's stack grow again after each collection.
func (j *NewJob) apply(options []Option) {
	if len(options) == 0 {
		return
	}
	// Only this copy moves to the heap.
	changed := *j
	for _, option := range options {
		if option.apply != nil {
			option.apply(&changed)
		}
	}
	*j = changed
}

// MarshalJSON implements [json.Marshaler].
func (j NewJob) MarshalJSON() ([]byte, error) {
	object, err := j.addTo(make(jsontext.Object, 0, j.room()), j.board, "", j.fields.Traceparent)
	return object.String("board", j.board).End(), err
}

// UnmarshalJSON implements [json.Unmarshaler].
func (j *NewJob) UnmarshalJSON(data []byte) error {
	var all struct {
		jobFields
		Details   json.RawMessage `json:"details"`
		Board     string          `json:"board"`
		IsDefault bool            `json:"max_failures_is_default"`
	}
	if err := json.Unmarshal(data, &all); err != nil {
		return err
	}
	*j = NewJob{fields: all.jobFields, board: all.Board, hasTrace: all.Traceparent != "", hasDefaultLimit: all.IsDefault}
	if !jsontext.IsNull(all.Details) {
		j.details = all.Details
	}
	return nil
}

// addTo adds the job's members to an object. It takes the board that the job goes to, if that is known.
// The job gets the UUID and the trace unless it has its own.
func (j *NewJob) addTo(object jsontext.Object, board, uuid, trace string) (jsontext.Object, error) {
	f := j.fields
	// The node looks in its archive only for a UUID that is the job's last member.
	if f.UUID == "" {
		object = object.String("uuid", uuid)
	}
	if !j.hasTrace {
		f.Traceparent = trace
	}
	if j.err != nil {
		return nil, j.err
	}
	if j.keyFrom != nil {
		return nil, invalid("KeyFrom needs the details of %q; give it to NewTask or Task.Job, not to With", f.Name)
	}
	if j.hasComputedKey && f.Key == nil {
		// The cluster refuses these without a key.
		f.KeyUntil, f.KeyFor, f.OnConflict, f.MaxDelay = "", nil, "", nil
	}
	if board != "" && j.onTrashBoard != "" && j.onTrashBoard != board {
		return nil, invalid("the OnTrash job of %q must be on the board %s, not on %s", f.Name, board, j.onTrashBoard)
	}
	start := len(object)
	if object = f.addTo(object); !jsontext.KeepsText(&f, object[start:]) || !utf8.ValidString(f.UUID) {
		return nil, invalid("the name and options of the job %q must be UTF-8", f.Name)
	}
	object = object.Flag(wire.DefaultLimitKey, j.hasDefaultLimit)
	if f.OnTrash != nil {
		data, err := f.OnTrash.MarshalJSON()
		if err != nil {
			return nil, invalid("the OnTrash job of %q is invalid: %w", f.Name, err)
		}
		object = object.Raw("on_trash", data)
	}
	return object.Raw("details", j.details).String("uuid", f.UUID), nil
}

// room is enough for the JSON of most jobs.
func (j *NewJob) room() int {
	return len(j.fields.Name) + len(j.fields.Traceparent) + len(j.details) + 128
}

// encode returns the job as it is posted.
func (j *NewJob) encode(board, trace string) ([]byte, error) {
	object, err := j.addTo(make(jsontext.Object, 0, j.room()+len(trace)), board, "", trace)
	return object.End(), err
}

// encodeValue returns the JSON of a caller's value, or nil for null.
func encodeValue(value any, what string) (json.RawMessage, error) {
	data, err := encodeAny(value, what)
	if lost := jsontext.Emptied(value, data); lost != nil {
		const text = "a %v in %s would become {}, since it has no exported field; export its fields, or convert it"
		return nil, invalid(text, lost, what)
	}
	return data, err
}

// encodeAny is encodeValue for a value that may lose its content.
func encodeAny(value any, what string) (json.RawMessage, error) {
	if value == nil {
		return nil, nil
	}
	data, err := jsontext.Encode(value)
	switch {
	case err != nil:
		return nil, invalid("%s can't be written as JSON: %w", what, err)
	case len(data) > wire.MaxValueBytes:
		return nil, newError(ErrTooLarge, "%s would take %d bytes; the limit is %d", what, len(data), wire.MaxValueBytes)
	case !jsontext.KeepsText(&value, data):
		return nil, invalid("the text in %s must be UTF-8; use []byte for other data", what)
	case jsontext.IsNull(data):
		return nil, nil
	}
	return data, nil
}

// encodeWithin is encodeValue for a value with a lower limit, which the cluster must not get to refuse.
func encodeWithin(limit int, value any, what string) (json.RawMessage, error) {
	data, err := encodeValue(value, what)
	switch {
	case len(data) > limit || errors.Is(err, ErrTooLarge):
		return nil, newError(ErrTooLarge, "%s would take more than its limit of %d KiB", what, limit>>10)
	case jsontext.IsDeeperThan(data, wire.MaxDepth):
		return nil, invalid("%s is nested deeper than %d levels", what, wire.MaxDepth)
	}
	return data, err
}

func decodeValue[T any](data []byte, what string) (value T, err error) {
	if err := jsontext.Decode(data, &value); err != nil {
		return value, invalid("can't read %s: %w", what, err)
	}
	return value, nil
}

// cutText returns valid UTF-8 of at most that many bytes.
func cutText(text string, limit int) string {
	text = strings.ToValidUTF8(text, "\ufffd")
	return strings.ToValidUTF8(text[:min(len(text), limit)], "")
}

// checkText refuses what JSON would change.
func checkText(what, text string) error {
	if !utf8.ValidString(text) {
		return invalid("%s must be UTF-8; got %.80q", what, text)
	}
	return nil
}

func checkUUID(text string) error {
	isValid := len(text) == 36
	for i := 0; isValid && i < len(text); i++ {
		if i == 8 || i == 13 || i == 18 || i == 23 {
			isValid = text[i] == '-'
		} else {
			isValid = strings.IndexByte("0123456789abcdefABCDEF", text[i]) >= 0
		}
	}
	if !isValid {
		return invalid("%.80q is not a job's UUID", text)
	}
	return nil
}
