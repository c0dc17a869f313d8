package jsontext

import (
	"bytes"
	"encoding"
	"encoding/json"
	"reflect"
	"sync/atomic"
	"time"
)

// Memo remembers what one piece of JSON was last decoded to, since a copy of that costs far less than decoding it again.
// It is safe for concurrent use.
type Memo struct{ last atomic.Pointer[reflect.Value] }

// Decode is [Decode], always for the same data. The target shares nothing mutable with the data, or with other targets.
// A nil memo remembers nothing.
func (m *Memo) Decode(data []byte, target any) error {
	pointer := reflect.ValueOf(target)
	if m == nil || pointer.Kind() != reflect.Pointer || pointer.IsNil() {
		return Decode(data, target)
	}
	into := pointer.Elem()
	if !into.IsZero() || selfDecoding.isIn(into.Type()) {
		// The outcome depends on more than the data, and users' code may get those.
		return Decode(bytes.Clone(data), target)
	}
	if last := m.last.Load(); last != nil && last.Type() == into.Type() {
		into.Set(*last)
		unshare(into)
		return nil
	}
	err := Decode(data, target)
	if err == nil {
		kept := copyOf(into)
		m.last.Store(&kept)
	}
	return err
}

// View is [Memo.Decode] without the copy, for a caller that only reads the value.
func View[T any](m *Memo, data []byte) (T, error) {
	if m != nil {
		if last := m.last.Load(); last != nil && last.Type() == reflect.TypeFor[T]() {
			return *last.Addr().Interface().(*T), nil
		}
	}
	var value T
	err := m.Decode(data, &value)
	return value, err
}

var selfDecoding = typeSearch{isWanted: func(t reflect.Type) bool {
	if t == reflect.TypeFor[time.Time]() || t == reflect.TypeFor[json.RawMessage]() {
		return false
	}
	implements := reflect.PointerTo(t).Implements
	return implements(reflect.TypeFor[json.Unmarshaler]()) || implements(reflect.TypeFor[encoding.TextUnmarshaler]())
}}

func copyOf(v reflect.Value) reflect.Value {
	copied := reflect.New(v.Type()).Elem()
	copied.Set(v)
	unshare(copied)
	return copied
}

// unshare replaces all that a decoded value points to with copies.
func unshare(v reflect.Value) {
	switch kind := v.Kind(); {
	case kind == reflect.Struct:
		for i := range v.NumField() {
			// An embedded struct may have exported fields, even if it isn't exported itself.
			if field := v.Field(i); field.CanSet() || field.Kind() == reflect.Struct {
				unshare(field)
			}
		}
	case kind == reflect.Array:
		unshareItems(v)
	case kind == reflect.Slice && !v.IsNil():
		v.Set(reflect.AppendSlice(reflect.MakeSlice(v.Type(), 0, v.Len()), v))
		unshareItems(v)
	case kind == reflect.Pointer && !v.IsNil():
		v.Set(copyOf(v.Elem()).Addr())
	case kind == reflect.Interface && !v.IsNil():
		v.Set(copyOf(v.Elem()))
	case kind == reflect.Map && !v.IsNil():
		copied := reflect.MakeMapWithSize(v.Type(), v.Len())
		for items := v.MapRange(); items.Next(); {
			copied.SetMapIndex(items.Key(), copyOf(items.Value()))
		}
		v.Set(copied)
	}
}

func unshareItems(v reflect.Value) {
	// The kinds before Array are booleans and numbers.
	for i := 0; i < v.Len() && v.Type().Elem().Kind() >= reflect.Array; i++ {
		unshare(v.Index(i))
	}
}
