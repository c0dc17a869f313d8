package jsontext

import (
	"bytes"
	"cmp"
	"encoding"
	"encoding/json"
	"reflect"
	"slices"
	"unicode/utf8"
)

// KeepsText reports whether data, the JSON of value, has all its text. encoding/json replaces bytes that are not UTF-8.
func KeepsText[T any](value *T, data []byte) bool {
	mayBeReplaced := bytes.Contains(data, []byte(`\ufffd`)) || bytes.Contains(data, []byte("\ufffd"))
	isReplaced := func(v reflect.Value) bool { return v.Kind() == reflect.String && !utf8.ValidString(v.String()) }
	return utf8.Valid(data) && (!mayBeReplaced || find(reflect.ValueOf(*value), isReplaced, 0) == nil)
}

// Emptied returns the type of a struct in value of which data, its JSON, has nothing, since no field is exported; or nil.
func Emptied(value any, data []byte) reflect.Type {
	if !bytes.Contains(data, []byte("{}")) {
		return nil
	}
	return find(reflect.ValueOf(value), func(v reflect.Value) bool {
		if v.Kind() != reflect.Struct || v.IsZero() {
			return false
		}
		return !slices.ContainsFunc(reflect.VisibleFields(v.Type()), reflect.StructField.IsExported)
	}, 0)
}

// find returns the type of the first value that the encoder writes, and that is lost; or nil. The encoder has refused any cycle,
// except through a field that it omits.
func find(v reflect.Value, isLost func(reflect.Value) bool, depth int) (found reflect.Type) {
	if depth > 1000 || encodesItself(v) || (v.CanAddr() && encodesItself(v.Addr())) {
		return nil
	}
	if isLost(v) {
		return v.Type()
	}
	switch v.Kind() {
	case reflect.Pointer, reflect.Interface:
		return find(v.Elem(), isLost, depth+1)
	case reflect.Slice, reflect.Array:
		for i := 0; found == nil && i < v.Len(); i++ {
			found = find(v.Index(i), isLost, depth+1)
		}
	case reflect.Map:
		for items := v.MapRange(); found == nil && items.Next(); {
			found = cmp.Or(find(items.Key(), isLost, depth+1), find(items.Value(), isLost, depth+1))
		}
	case reflect.Struct:
		for i := 0; found == nil && i < v.NumField(); i++ {
			field := v.Type().Field(i)
			switch {
			case field.Tag.Get("json") == "-":
			case field.Anonymous:
				found = findEmbedded(v.Field(i), isLost, depth+1)
			case field.IsExported():
				found = find(v.Field(i), isLost, depth+1)
			}
		}
	}
	return found
}

// findEmbedded leaves out the struct itself, whose fields count as the outer one's.
func findEmbedded(v reflect.Value, isLost func(reflect.Value) bool, depth int) reflect.Type {
	own := reflect.Indirect(v)
	return find(v, func(each reflect.Value) bool {
		return (each.Kind() != reflect.Struct || each.Type() != own.Type()) && isLost(each)
	}, depth)
}

func encodesItself(v reflect.Value) bool {
	asJSON := reflect.TypeFor[json.Marshaler]()
	asText := reflect.TypeFor[encoding.TextMarshaler]()
	return v.IsValid() && (v.Type().Implements(asJSON) || v.Type().Implements(asText))
}
