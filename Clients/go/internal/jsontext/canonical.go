package jsontext

import (
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
)

// AppendCanonical adds the form of valid JSON that the libraries of all languages agree on. It has no white space, sorted
// keys, only the escapes that JSON requires, and whole numbers without a fraction.
func AppendCanonical(text, data []byte) []byte {
	var value any
	if Decode(data, &value) != nil {
		return append(text, data...)
	}
	return appendValue(text, value)
}

func appendValue(text []byte, value any) []byte {
	switch value := value.(type) {
	case map[string]any:
		text = append(text, '{')
		for i, key := range slices.Sorted(maps.Keys(value)) {
			if i > 0 {
				text = append(text, ',')
			}
			text = appendValue(append(appendString(text, key), ':'), value[key])
		}
		return append(text, '}')
	case []any:
		text = append(text, '[')
		for i, item := range value {
			if i > 0 {
				text = append(text, ',')
			}
			text = appendValue(text, item)
		}
		return append(text, ']')
	case string:
		return appendString(text, value)
	case json.Number:
		return appendNumber(text, value)
	case bool:
		return strconv.AppendBool(text, value)
	}
	return append(text, "null"...)
}

func appendNumber(text []byte, number json.Number) []byte {
	value, err := number.Float64()
	switch {
	case err == nil && value == 0:
		return append(text, '0')
	case err == nil && value == math.Trunc(value) && strings.ContainsAny(string(number), ".eE"):
		return strconv.AppendFloat(text, value, 'f', 0, 64)
	}
	return append(text, number...)
}

func appendString(text []byte, value string) []byte {
	const special, letters = "\"\\\b\f\n\r\t", `"\bfnrt`
	text = append(text, '"')
	for _, c := range []byte(value) {
		switch {
		case c >= ' ' && c != '"' && c != '\\':
			text = append(text, c)
		case strings.IndexByte(special, c) >= 0:
			text = append(text, '\\', letters[strings.IndexByte(special, c)])
		default:
			text = fmt.Appendf(text, `\u%04x`, c)
		}
	}
	return append(text, '"')
}
