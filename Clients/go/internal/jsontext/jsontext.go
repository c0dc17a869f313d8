// Package jsontext reads and writes JSON without the two changes that encoding/json makes by default: it neither escapes
// HTML nor rounds large integers.
package jsontext

import (
	"bytes"
	"encoding/json"
	"reflect"
	"slices"
	"strconv"
	"sync"
)

type encoder struct {
	buffer bytes.Buffer
	json   *json.Encoder
}

var encoders = sync.Pool{New: func() any {
	e := &encoder{}
	e.json = json.NewEncoder(&e.buffer)
	e.json.SetEscapeHTML(false)
	return e
}}

// Encode returns the JSON of a value.
func Encode(value any) ([]byte, error) {
	e := encoders.Get().(*encoder)
	if err := e.json.Encode(value); err != nil {
		return nil, err
	}
	size := e.buffer.Len() - 1
	data := bytes.Clone(e.buffer.Bytes()[:size])
	e.buffer.Reset()
	if size < 64<<10 {
		encoders.Put(e)
	}
	return data, nil
}

// Must is Encode for types that always have a JSON form.
func Must(value any) []byte {
	data, err := Encode(value)
	if err != nil {
		panic(err)
	}
	return data
}

// Decode reads one JSON value. A number in an interface becomes a json.Number, and no data stands for null.
func Decode(data []byte, target any) error {
	if len(data) == 0 {
		data = []byte("null")
	}
	// A decoder costs far more memory.
	if !interfaces.isIn(reflect.TypeOf(target)) {
		return json.Unmarshal(data, target)
	}
	decoder := json.NewDecoder(bytes.NewReader(data))
	decoder.UseNumber()
	return decoder.Decode(target)
}

var interfaces = typeSearch{isWanted: func(t reflect.Type) bool { return t.Kind() == reflect.Interface }}

// typeSearch looks for some types among the parts of others.
type typeSearch struct {
	isWanted func(reflect.Type) bool
	answers  sync.Map
}

func (s *typeSearch) isIn(t reflect.Type) bool {
	has, isKnown := s.answers.Load(t)
	if !isKnown {
		has = s.find(t, map[reflect.Type]bool{})
		s.answers.Store(t, has)
	}
	return has.(bool)
}

func (s *typeSearch) find(t reflect.Type, seen map[reflect.Type]bool) bool {
	if seen[t] {
		return false
	}
	seen[t] = true
	switch t.Kind() {
	case reflect.Pointer, reflect.Slice, reflect.Array, reflect.Map:
		if s.find(t.Elem(), seen) || (t.Kind() == reflect.Map && s.find(t.Key(), seen)) {
			return true
		}
	case reflect.Struct:
		for i := range t.NumField() {
			if s.find(t.Field(i).Type, seen) {
				return true
			}
		}
	}
	return s.isWanted(t)
}

// IsNull reports whether the JSON is missing or null.
func IsNull(data []byte) bool {
	return len(data) == 0 || string(data) == "null"
}

// Object is a JSON object that is being written. Its values are JSON already, so they are not scanned again.
type Object []byte

// Raw adds a member, unless its value is null. The key must need no escaping.
func (o Object) Raw(key string, value []byte) Object {
	if IsNull(value) {
		return o
	}
	return o.AnyRaw(key, value)
}

// AnyRaw adds a member, even if its value is the text null.
func (o Object) AnyRaw(key string, value []byte) Object { return append(o.key(key), value...) }

// String adds a member, unless its value is empty.
func (o Object) String(key, value string) Object {
	if value == "" {
		return o
	}
	return o.AnyString(key, value)
}

// AnyString adds a member, even if its value is empty.
func (o Object) AnyString(key, value string) Object {
	for i := range len(value) {
		if c := value[i]; c < ' ' || c > '~' || c == '"' || c == '\\' {
			return o.Raw(key, Must(value))
		}
	}
	return append(append(append(o.key(key), '"'), value...), '"')
}

// Strings adds a member, unless it has no items.
func (o Object) Strings(key string, items []string) Object {
	if len(items) == 0 {
		return o
	}
	return o.Raw(key, Must(items))
}

// Flag adds a member, unless its value is false.
func (o Object) Flag(key string, value bool) Object {
	if !value {
		return o
	}
	return append(o.key(key), "true"...)
}

// Int adds a member.
func (o Object) Int(key string, value int64) Object {
	return strconv.AppendInt(o.key(key), value, 10)
}

// OptionalInt adds a member, unless its value is nil.
func (o Object) OptionalInt(key string, value *int64) Object {
	if value == nil {
		return o
	}
	return o.Int(key, *value)
}

// Open adds an object. It gets the members that follow, until Close.
func (o Object) Open(key string) Object { return append(o.key(key), '{') }

// Close ends the object that Open has added.
func (o Object) Close() Object { return append(o, '}') }

// Array adds a member, unless it has no items.
func (o Object) Array(key string, items [][]byte) Object {
	if len(items) == 0 {
		return o
	}
	o = append(o.key(key), '[')
	for _, item := range items {
		o = append(append(o, item...), ',')
	}
	o[len(o)-1] = ']'
	return o
}

// End returns the object's JSON.
func (o Object) End() []byte {
	if len(o) == 0 {
		return []byte("{}")
	}
	return append(o, '}')
}

func (o Object) key(key string) Object {
	if len(o) == 0 {
		o = append(slices.Grow(o, 160), '{')
	} else if o[len(o)-1] != '{' {
		o = append(o, ',')
	}
	return append(append(append(o, '"'), key...), '"', ':')
}
