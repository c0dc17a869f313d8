// Package testmode lets jobboardtest change a worker's run without adding to the public API.
package testmode

import "context"

type key struct{}

// With returns a context under which a worker skips sleeps, and stops when it is idle.
func With(ctx context.Context) context.Context {
	return context.WithValue(ctx, key{}, true)
}

// WithSleeps is like With, but sleeps take their time.
func WithSleeps(ctx context.Context) context.Context {
	return context.WithValue(ctx, key{}, false)
}

// SkipsSleeps reports whether the context comes from With.
func SkipsSleeps(ctx context.Context) bool {
	return ctx.Value(key{}) == true
}

// IsOn reports whether the context comes from With or WithSleeps.
func IsOn(ctx context.Context) bool {
	return ctx.Value(key{}) != nil
}
