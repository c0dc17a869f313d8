package jobboard

import "time"

// SetStepGrace spares tests the minute that a step may go on after its handler.
func (w *Worker) SetStepGrace(d time.Duration) { w.stepGrace = d }
