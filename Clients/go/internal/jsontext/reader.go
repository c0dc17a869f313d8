package jsontext

import (
	"bytes"
	"encoding/json"
	"strconv"
	"time"
)

// Reader walks through compact JSON several times as fast as encoding/json. It doesn't check the values that it skips.
// At anything that it doesn't expect, it fails and reads no further; the caller can then use encoding/json.
type Reader struct {
	rest      []byte
	hasFailed bool
}

// NewReader returns a reader of the data.
func NewReader(data []byte) *Reader { return &Reader{rest: data} }

// Fail gives up.
func (r *Reader) Fail() {
	r.rest = nil
	r.hasFailed = true
}

// IsDone reports whether it has read everything without a failure.
func (r *Reader) IsDone() bool { return !r.hasFailed && len(bytes.TrimSpace(r.rest)) == 0 }

// Take skips the text if it comes next.
func (r *Reader) Take(text string) bool {
	if len(r.rest) < len(text) || string(r.rest[:len(text)]) != text {
		return false
	}
	r.rest = r.rest[len(text):]
	return true
}

func (r *Reader) expect(text string) {
	if !r.Take(text) {
		r.Fail()
	}
}

// Items calls read for each item of an array.
func (r *Reader) Items(read func()) { r.sequence("[", "]", read) }

// Members calls read with the key of each member of an object. It must read the value.
func (r *Reader) Members(read func(key []byte)) {
	r.sequence("{", "}", func() {
		r.expect(`"`)
		end := bytes.IndexByte(r.rest, '"')
		if end < 0 || r.hasFailed {
			r.Fail()
			return
		}
		key := r.rest[:end]
		r.rest = r.rest[end+1:]
		r.expect(":")
		read(key)
	})
}

func (r *Reader) sequence(open, end string, read func()) {
	r.expect(open)
	if r.Take(end) {
		return
	}
	for !r.hasFailed {
		read()
		if !r.Take(",") {
			r.expect(end)
			return
		}
	}
}

// Raw returns the next value's JSON, which shares its memory with the data.
func (r *Reader) Raw() []byte {
	depth := 0
	for i := 0; i < len(r.rest); i++ {
		switch r.rest[i] {
		case '"':
			i = endOfString(r.rest, i)
		case '{', '[':
			depth++
		case '}', ']', ',':
			if depth == 0 {
				value := r.rest[:i]
				r.rest = r.rest[i:]
				if i == 0 {
					r.Fail()
				}
				return value
			}
			if r.rest[i] != ',' {
				depth--
			}
		}
	}
	r.Fail()
	return nil
}

// endOfString returns the index of the closing quote, or the data's length.
func endOfString(data []byte, i int) int {
	for {
		distance := bytes.IndexByte(data[i+1:], '"')
		if distance < 0 {
			return len(data)
		}
		i += 1 + distance
		before := i - 1
		for data[before] == '\\' {
			before--
		}
		if (i-before)%2 == 1 {
			return i
		}
	}
}

// String reads a string.
func (r *Reader) String() string { return r.StringLike("") }

// StringLike reads a string, which needs no memory of its own if it is the likely one.
func (r *Reader) StringLike(likely string) string {
	raw := r.Raw()
	if n := len(raw); n >= 2 && raw[0] == '"' && raw[n-1] == '"' && bytes.IndexByte(raw, '\\') < 0 {
		if string(raw[1:n-1]) == likely {
			return likely
		}
		return string(raw[1 : n-1])
	}
	var text string
	if json.Unmarshal(raw, &text) != nil {
		r.Fail()
	}
	return text
}

// Int reads an integer.
func (r *Reader) Int() int64 {
	number, err := strconv.ParseInt(string(r.Raw()), 10, 64)
	if err != nil {
		r.Fail()
	}
	return number
}

// Time reads a time.
func (r *Reader) Time() (t time.Time) {
	if t.UnmarshalJSON(r.Raw()) != nil {
		r.Fail()
	}
	return t
}

// Member reads a member's value with encoding/json, into the target's field for the key.
func (r *Reader) Member(key []byte, target any) {
	if json.Unmarshal(Object(nil).Raw(string(key), r.Raw()).End(), target) != nil {
		r.Fail()
	}
}
