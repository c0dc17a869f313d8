// Package shell writes the parts of commands that people paste from messages.
package shell

import (
	"fmt"
	"regexp"
	"strings"
	"unicode"
)

var plain = regexp.MustCompile(`^[\w./-]+$`)

// Option returns an option of jobboard with its value, as visible text from which any POSIX shell reads the same bytes.
// The value must not end with a line feed, which no name does.
func Option(name, value string) string {
	if strings.HasPrefix(value, "-") {
		return name + "=" + quote(value)
	}
	return name + " " + quote(value)
}

func quote(word string) string {
	if plain.MatchString(word) {
		return word
	}
	if !strings.ContainsFunc(word, isHidden) {
		return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
	}
	// Not all shells know $'…'.
	var format []byte
	for _, b := range []byte(word) {
		if b != '-' && plain.Match([]byte{b}) {
			format = append(format, b)
		} else {
			format = fmt.Appendf(format, `\%03o`, b)
		}
	}
	return `"$(printf '` + string(format) + `')"`
}

func isHidden(r rune) bool {
	return !unicode.IsPrint(r) || unicode.In(r, unicode.Variation_Selector, unicode.Other_Default_Ignorable_Code_Point)
}
