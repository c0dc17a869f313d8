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
	data []byte
	// at is beyond the data's length after a failure.
	at int
	// The jobs of an answer have few different times.
	times [2]struct {
		text  []byte
		value time.Time
	}
}

// NewReader returns a reader of the data.
func NewReader(data []byte) *Reader { return &Reader{data: data} }

// Fail gives up.
func (r *Reader) Fail() { r.at = len(r.data) + 1 }

// IsDone reports whether it has read everything without a failure.
func (r *Reader) IsDone() bool {
	return r.at <= len(r.data) && len(bytes.TrimSpace(r.data[r.at:])) == 0
}

// TakeNull skips a null if it comes next.
func (r *Reader) TakeNull() bool {
	if r.at+4 > len(r.data) || string(r.data[r.at:r.at+4]) != "null" {
		return false
	}
	r.at += 4
	return true
}

func (r *Reader) take(c byte) bool {
	if r.at >= len(r.data) || r.data[r.at] != c {
		return false
	}
	r.at++
	return true
}

func (r *Reader) expect(c byte) bool {
	if r.take(c) {
		return true
	}
	r.Fail()
	return false
}

// Items calls read for each item of an array.
func (r *Reader) Items(read func()) {
	for hasMore := r.expect('[') && !r.take(']'); hasMore; hasMore = !r.take(']') && r.expect(',') {
		read()
	}
}

// Members calls read with the key of each member of an object. It must read the value.
func (r *Reader) Members(read func(key []byte)) {
	for hasMore := r.expect('{') && !r.take('}'); hasMore && r.expect('"'); hasMore = !r.take('}') && r.expect(',') {
		rest := r.data[r.at:]
		end := bytes.IndexByte(rest, '"')
		r.at += end + 1
		if end < 0 || !r.take(':') {
			r.Fail()
			return
		}
		read(rest[:end])
	}
}

// Raw returns the next value's JSON, which shares its memory with the data.
func (r *Reader) Raw() []byte {
	data, start, depth := r.data, r.at, 0
	for i := start; i < len(data); i++ {
		switch data[i] {
		case '"':
			i = endOfString(data, i)
		case '{', '[':
			depth++
		case '}', ']', ',':
			if depth == 0 {
				if r.at = i; i == start {
					r.Fail()
				}
				return data[start:i]
			}
			if data[i] != ',' {
				depth--
			}
		}
	}
	r.Fail()
	return nil
}

// IsDeeperThan reports whether valid JSON has more levels of arrays and objects.
func IsDeeperThan(data []byte, limit int) bool {
	depth := 0
	for i := 0; len(data) > 2*limit && i < len(data) && depth <= limit; i++ {
		switch data[i] {
		case '"':
			i = endOfString(data, i)
		case '{', '[':
			depth++
		case '}', ']':
			depth--
		}
	}
	return depth > limit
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
func (r *Reader) Time() time.Time {
	text := r.Raw()
	for i := range r.times {
		if bytes.Equal(text, r.times[i].text) {
			return r.times[i].value
		}
	}
	r.times[1] = r.times[0]
	latest := &r.times[0]
	latest.text, latest.value = text, time.Time{}
	if latest.value.UnmarshalJSON(text) != nil {
		r.Fail()
	}
	return latest.value
}

// Member reads a member's value with encoding/json, into the target's field for the key.
func (r *Reader) Member(key []byte, target any) {
	if json.Unmarshal(Object(nil).Raw(string(key), r.Raw()).End(), target) != nil {
		r.Fail()
	}
}
