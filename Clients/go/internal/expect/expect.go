// Package expect is for the tests of this module's packages.
package expect

import (
	"io"
	"log/slog"
	"reflect"
	"testing"
)

// Quiet is a log that keeps nothing.
var Quiet = slog.New(slog.NewTextHandler(io.Discard, nil))

// Equal fails a test if the values differ, and lets it go on.
func Equal(t *testing.T, got, want any) {
	t.Helper()
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %#v, want %#v", got, want)
	}
}
