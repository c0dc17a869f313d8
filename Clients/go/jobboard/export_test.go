package jobboard

import (
	"context"
	"time"
)

// SetStepGrace spares tests the minute that a step may go on after its handler.
func (w *Worker) SetStepGrace(d time.Duration) { w.stepGrace = d }

// SetCacheBytes lets tests fill the cache of steps.
func (w *Worker) SetCacheBytes(size int) { w.cacheBytes = size }

// HasReturned reports whether the handler has.
func HasReturned(ctx context.Context) (has bool) {
	f := &scopeOf(ctx).run.flow
	f.locked(func() { has = f.hasReturned })
	return has
}
