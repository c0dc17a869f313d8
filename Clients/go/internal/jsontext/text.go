package jsontext

import (
	"bytes"
	"encoding"
	"encoding/json"
	"reflect"
	"unicode/utf8"
)

// KeepsText reports whether data, the JSON of value, has all its text. encoding/json replaces bytes that are not UTF-8.
func KeepsText[T any](value *T, data []byte) bool {
	mayBeReplaced := bytes.Contains(data, []byte(`\ufffd`)) || bytes.Contains(data, []byte("\ufffd"))
	return utf8.Valid(data) && (!mayBeReplaced || hasOnlyUTF8(reflect.ValueOf(*value), 0))
}

// hasOnlyUTF8 looks at the strings that the encoder writes. That has refused any cycle, except through a field that it omits.
func hasOnlyUTF8(v reflect.Value, depth int) bool {
	if depth > 1000 || encodesItself(v) || (v.CanAddr() && encodesItself(v.Addr())) {
		return true
	}
	isValid := true
	switch v.Kind() {
	case reflect.String:
		return utf8.ValidString(v.String())
	case reflect.Pointer, reflect.Interface:
		return hasOnlyUTF8(v.Elem(), depth+1)
	case reflect.Slice, reflect.Array:
		for i := 0; isValid && i < v.Len(); i++ {
			isValid = hasOnlyUTF8(v.Index(i), depth+1)
		}
	case reflect.Map:
		for items := v.MapRange(); isValid && items.Next(); {
			isValid = hasOnlyUTF8(items.Key(), depth+1) && hasOnlyUTF8(items.Value(), depth+1)
		}
	case reflect.Struct:
		for i := 0; isValid && i < v.NumField(); i++ {
			field := v.Type().Field(i)
			isOmitted := (!field.IsExported() && !field.Anonymous) || field.Tag.Get("json") == "-"
			isValid = isOmitted || hasOnlyUTF8(v.Field(i), depth+1)
		}
	}
	return isValid
}

func encodesItself(v reflect.Value) bool {
	asJSON := reflect.TypeFor[json.Marshaler]()
	asText := reflect.TypeFor[encoding.TextMarshaler]()
	return v.IsValid() && (v.Type().Implements(asJSON) || v.Type().Implements(asText))
}
