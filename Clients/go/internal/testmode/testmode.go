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

type waitKey struct{}

// WithoutWaits returns a context with which a client doesn't wait for output or an answer. It calls work instead, and then reads
// what is there.
func WithoutWaits(ctx context.Context, work func()) context.Context {
	return context.WithValue(ctx, waitKey{}, work)
}

// ReplaceWait calls the function from WithoutWaits, and reports whether there is one.
func ReplaceWait(ctx context.Context) bool {
	work, has := ctx.Value(waitKey{}).(func())
	if has {
		work()
	}
	return has
}
