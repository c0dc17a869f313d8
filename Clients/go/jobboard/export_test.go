package jobboard

import (
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/guess"
)

// SetStepGrace spares tests the minute that a step may go on after its handler.
func (w *Worker) SetStepGrace(d time.Duration) { w.stepGrace = d }

// SetGuesses lets tests see which guesses a program reaches.
func (w *Worker) SetGuesses(guesses guess.Guesser) { w.guesses = guesses }
