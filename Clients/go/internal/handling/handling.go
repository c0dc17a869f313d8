// Package handling lets the packages that post jobs ask whether a handler's context and the job allow that.
package handling

import "context"

// Key finds the part of a handler's run that a context belongs to.
type Key struct{}

// CheckPost comes before a post or a signal. It returns an error if the context belongs to a workflow, outside its steps.
func CheckPost(ctx context.Context) error {
	if scope, ok := ctx.Value(Key{}).(interface{ CheckPost() error }); ok {
		return scope.CheckPost()
	}
	return nil
}

// CheckDeferred takes a job that a relay will post later. The package jobboard sets it.
var CheckDeferred func(job any) error
