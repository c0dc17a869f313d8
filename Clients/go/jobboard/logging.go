package jobboard

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"log/slog"
	"slices"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/jsontext"
	"jobboard.example/jobboard.git/Clients/go/internal/output"
	"jobboard.example/jobboard.git/Clients/go/internal/wire"
)

const logTopic = "$log"

// LogLine is a line of a job's log.
type LogLine struct {
	Level   string         `json:"level"`            // "debug", "info", "warning" or "error".
	Message string         `json:"message"`          // What was logged.
	Logger  string         `json:"logger,omitempty"` // The logger's name, in languages that have one.
	Fields  map[string]any `json:"fields,omitempty"` // Its attributes. Those in a group are named like "group.key".
	Stack   string         `json:"stack,omitempty"`  // The stack of an error among them, as in [StepError].
	Time    time.Time      `json:"-"`                // When the cluster got it.
	Step    string         `json:"-"`                // The step that has logged it, if any.
	Attempt int            `json:"-"`                // The attempt that has logged it, from 1.
}

// Logs yields the lines of a job's log so far, or with follow until the job has ended. A warning stands for lines that were
// dropped.
func (c *Client) Logs(ctx context.Context, uuid string, follow bool) iter.Seq2[LogLine, error] {
	return func(yield func(LogLine, error) bool) {
		for entry, err := range c.output(ctx, uuid, logTopic, 0, follow) {
			line := LogLine{Time: entry.Time, Step: entry.Step, Attempt: entry.Attempt}
			switch {
			case err != nil:
			case entry.Kind == EntryDropped:
				line.Level, line.Logger, line.Message = "warning", "jobboard", "some lines may have been dropped here"
			case entry.Kind != EntryValue:
				continue
			case entry.Decode(&line) != nil:
				// Any program can write to the log over HTTP.
				line.Level, line.Message = "info", string(entry.Value)
			}
			if !yield(line, err) {
				return
			}
		}
	}
}

// NewLogHandler returns a handler that writes to the log of the job whose context it is given, as by [slog.InfoContext].
// It takes records from the level up, or with nil from [slog.LevelInfo], unless the run [IsReplaying]. A line never waits
// or fails: one beyond 64 KiB is cut, and a value that JSON can't hold becomes text.
//
// All records also go to next, unless that is nil:
//
//	slog.SetDefault(slog.New(jobboard.NewLogHandler(nil, slog.NewTextHandler(os.Stderr, nil))))
func NewLogHandler(level slog.Leveler, next slog.Handler) slog.Handler {
	if level == nil {
		level = slog.LevelInfo
	}
	return logHandler{level: level, next: next}
}

type logHandler struct {
	level slog.Leveler
	next  slog.Handler
	// prefix names the open groups. The keys of attributes have theirs already.
	prefix     string
	attributes []slog.Attr
}

// scopeFor returns nil unless a record would go to a job's log.
func (h logHandler) scopeFor(ctx context.Context, level slog.Level) *scope {
	if ctx == nil || level < h.level.Level() || IsReplaying(ctx) {
		return nil
	}
	return scopeOf(ctx)
}

func (h logHandler) passesOn(ctx context.Context, level slog.Level) bool {
	return h.next != nil && h.next.Enabled(ctx, level)
}

func (h logHandler) Enabled(ctx context.Context, level slog.Level) bool {
	return h.passesOn(ctx, level) || h.scopeFor(ctx, level) != nil
}

func (h logHandler) WithAttrs(attributes []slog.Attr) slog.Handler {
	if h.next != nil {
		h.next = h.next.WithAttrs(slices.Clone(attributes))
	}
	h.attributes = appendFlat(slices.Clip(h.attributes), h.prefix, attributes...)
	return h
}

func (h logHandler) WithGroup(name string) slog.Handler {
	if h.next != nil {
		h.next = h.next.WithGroup(name)
	}
	h.prefix = groupPrefix(h.prefix, name)
	return h
}

func (h logHandler) Handle(ctx context.Context, record slog.Record) error {
	if s := h.scopeFor(ctx, record.Level); s != nil {
		attributes := slices.Clip(h.attributes)
		for each := range record.Attrs {
			attributes = appendFlat(attributes, h.prefix, each)
		}
		line := output.Value{Topic: logTopic, Step: s.step, JSON: encodeLine(record, attributes)}
		s.run.flow.locked(func() { s.emit(line) })
	}
	if h.passesOn(ctx, record.Level) {
		return h.next.Handle(ctx, record)
	}
	return nil
}

func groupPrefix(prefix, group string) string {
	if group == "" {
		return prefix
	}
	return prefix + group + "."
}

// appendFlat resolves attributes, and replaces groups with their members.
func appendFlat(all []slog.Attr, prefix string, attributes ...slog.Attr) []slog.Attr {
	for _, each := range attributes {
		if value := each.Value.Resolve(); value.Kind() == slog.KindGroup {
			all = appendFlat(all, groupPrefix(prefix, each.Key), value.Group()...)
		} else if each.Key != "" || value.Any() != nil {
			all = append(all, slog.Attr{Key: prefix + each.Key, Value: value})
		}
	}
	return all
}

func levelName(level slog.Level) string {
	switch {
	case level < slog.LevelInfo:
		return "debug"
	case level < slog.LevelWarn:
		return "info"
	case level < slog.LevelError:
		return "warning"
	}
	return "error"
}

// encodeLine cuts the longest parts of a line until it fits.
func encodeLine(record slog.Record, attributes []slog.Attr) []byte {
	line := LogLine{Level: levelName(record.Level), Message: record.Message, Fields: make(map[string]any, len(attributes))}
	for _, each := range attributes {
		field, stack := encodeField(each.Value.Any())
		line.Fields[cutText(each.Key, 255)] = field
		if line.Stack == "" {
			line.Stack = stack
		}
	}
	for limit := wire.MaxMessageBytes / 2; ; limit /= 2 {
		if data := jsontext.Must(line); len(data) <= wire.MaxMessageBytes {
			return data
		}
		line.Message = cutText(line.Message, max(limit, 1<<10))
		for key, field := range line.Fields {
			switch field := field.(type) {
			case string:
				line.Fields[key] = cutText(field, limit)
			case json.RawMessage:
				if len(field) > limit {
					line.Fields[key] = cutText(string(field), limit)
				}
			}
		}
		if limit < 32 {
			line.Fields = map[string]any{"omitted_fields": len(attributes)}
		}
	}
}

// encodeField returns a string or JSON, and the stack if the value is an error that has one.
func encodeField(value any) (field any, stack string) {
	// The value's methods are users' code.
	protect(func() error {
		switch value := value.(type) {
		case string:
			field = value
		case time.Duration:
			field = value.String()
		case error:
			field, stack = messageAndStack(value)
		default:
			// The line and its fields are two levels.
			if data, err := encodeValue(value, ""); err == nil && !jsontext.IsDeeperThan(data, wire.MaxDepth-2) {
				field = data
			} else if cycle := (*json.UnsupportedValueError)(nil); errors.As(err, &cycle) {
				// Printing a value that contains itself would never end.
				field = cycle.Str
			} else {
				field = fmt.Sprintf("%+v", value)
			}
		}
		return nil
	}, func(err error) {
		if err != nil {
			field = fmt.Sprintf("a %T that can't be written", value)
		}
	})
	return field, stack
}
