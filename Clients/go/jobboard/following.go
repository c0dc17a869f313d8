package jobboard

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"iter"
	"strconv"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/jsontext"
	"jobboard.example/jobboard.git/Clients/go/internal/testmode"
	"jobboard.example/jobboard.git/Clients/go/internal/transport"
)

// EntryKind says what an [Entry] is.
type EntryKind string

// The kinds of entry.
const (
	EntryValue   EntryKind = "value"   // The job has emitted a value.
	EntryVoid    EntryKind = "void"    // Some earlier values are from an attempt that has failed.
	EntryDropped EntryKind = "dropped" // Values up to here may be missing, since the job has emitted more than is kept.
	EntryEnd     EntryKind = "end"     // The job has ended. This is the last entry.
)

// Entry is an item of a job's output. The fields that its kind lacks have their zero values.
type Entry struct {
	Kind      EntryKind       `json:"kind"`                // What it is.
	Position  int64           `json:"position"`            // Following can resume after this.
	Time      time.Time       `json:"time"`                // When the cluster got the value or made the void.
	Topic     string          `json:"topic,omitempty"`     // The topic of the value, or of those that are void.
	Step      string          `json:"step,omitempty"`      // The step that has emitted them, if any.
	Attempt   int             `json:"attempt,omitempty"`   // The attempt that has emitted the value, from 1.
	Value     json.RawMessage `json:"value,omitempty"`     // What was emitted.
	From      int64           `json:"from,omitempty"`      // The position of the first value that is void.
	State     State           `json:"state,omitempty"`     // How the job has ended.
	Successor string          `json:"successor,omitempty"` // The job that has taken over its unread signals.
}

// Decode stores the value in what `into` points to.
func (e Entry) Decode(into any) error {
	if e.Kind != EntryValue || into == nil || !isPointerOrNil(into) {
		return invalid("Decode needs an entry with a value, and a pointer; got the kind %q and a %T", e.Kind, into)
	}
	if err := jsontext.Decode(e.Value, into); err != nil {
		return invalid("can't read the value at the position %d: %w", e.Position, err)
	}
	return nil
}

// Voids reports whether the entry is a void that covers an earlier value.
func (e Entry) Voids(earlier Entry) bool {
	isSameSource := earlier.Topic == e.Topic && earlier.Step == e.Step
	isInRange := e.From <= earlier.Position && earlier.Position < e.Position
	return e.Kind == EntryVoid && earlier.Kind == EntryValue && isSameSource && isInRange
}

// Follow yields what a job emits on a topic: in order, each entry once, also across the loss of a node and [ContinueWith].
// With the topic "", it yields all topics and the log. It begins after a position, or with 0 at the start.
//
// The last entry is an [EntryEnd], and it doesn't go on to the job's successor. If ctx ends, or no node answers within the
// client's timeout, it yields that error instead.
func (c *Client) Follow(ctx context.Context, uuid, topic string, after int64) iter.Seq2[Entry, error] {
	return c.output(ctx, uuid, topic, after, true)
}

// output ends with what is there, unless it follows.
func (c *Client) output(ctx context.Context, uuid, topic string, after int64, follows bool) iter.Seq2[Entry, error] {
	return func(yield func(Entry, error) bool) {
		path, err := c.jobPath(uuid)
		err = cmp.Or(err, checkText("a topic", topic))
		waits := follows && !testmode.ReplaceWait(ctx)
		found := outputPage{Cursor: after}
		decode := func(data []byte) error {
			found.Entries = found.Entries[:0]
			return decodeAnswer(data, &found)
		}
		for err == nil {
			var wait time.Duration
			if waits {
				wait = transport.WaitWithin(ctx)
			}
			parameters := query{"topic": topic, "after": strconv.FormatInt(found.Cursor, 10), "limit": "1000"}
			if err = c.cluster.get(ctx, path+"/output", parameters, wait, decode); err != nil {
				break
			}
			for _, entry := range found.Entries {
				if !yield(entry, nil) || entry.Kind == EntryEnd {
					return
				}
			}
			if !waits && len(found.Entries) == 0 {
				return
			}
		}
		yield(Entry{}, err)
	}
}

type outputPage struct {
	Entries []Entry `json:"entries"`
	Cursor  int64   `json:"cursor"`
}

func (p *outputPage) read(r *jsontext.Reader) {
	r.Members(func(key []byte) {
		switch string(key) {
		case "cursor":
			p.Cursor = r.Int()
		case "entries":
			last := &Entry{}
			r.Items(func() {
				p.Entries = append(p.Entries, Entry{})
				next := &p.Entries[len(p.Entries)-1]
				next.read(r, last)
				last = next
			})
		default:
			r.Raw()
		}
	})
}

// read shares the texts that are the same as in the last entry.
func (e *Entry) read(r *jsontext.Reader, last *Entry) {
	r.Members(func(key []byte) {
		if string(key) != "value" && r.TakeNull() {
			return
		}
		switch string(key) {
		case "kind":
			e.Kind = EntryKind(r.StringLike(string(EntryValue)))
		case "position":
			e.Position = r.Int()
		case "time":
			e.Time = r.Time()
		case "topic":
			e.Topic = r.StringLike(last.Topic)
		case "step":
			e.Step = r.StringLike(last.Step)
		case "attempt":
			e.Attempt = int(r.Int())
		case "value":
			e.Value = bytes.Clone(r.Raw())
		default:
			r.Member(key, e)
		}
	})
}
