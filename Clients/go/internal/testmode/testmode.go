// Package testmode lets jobboardtest change a worker's run without adding to the public API.
package testmode

import "context"

type key struct{}

// With returns a context under which a worker skips sleeps, and stops when it is idle.
func With(ctx context.Context) context.Context {
	return context.WithValue(ctx, key{}, true)
}

// IsOn reports whether the context comes from With.
func IsOn(ctx context.Context) bool {
	return ctx.Value(key{}) != nil
}
