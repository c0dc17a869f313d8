package replay

import (
	"maps"
	"slices"
	"strconv"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/wire"
)

// A failed attempt of a step is a sleep that has the error. Only the last error is the step's own.

// Timed adds to a [Result] or an attempt how long the step's function ran.
func (s NewStep) Timed(took time.Duration) NewStep {
	s.Body = s.reopenBody().Int("duration_ms", max(wire.Milliseconds(took), 1)).End()
	return s
}

// FailedAttempts counts those of a step, since the job was last restored.
func (c *Core) FailedAttempts(name string) int { return len(c.journal.attempts[name]) }

// HasRoomForStack reports whether an error may be stored with its stack. Stacks must not be what fills a job.
func (c *Core) HasRoomForStack() bool { return c.journal.bytes < 1<<20 }

// Attempt returns the record of a step's failure, or false if the job has no room for it. A negative delay is the board's.
func (c *Core) Attempt(name string, failure []byte, delay time.Duration) (NewStep, bool) {
	j := c.journal
	prefix := attemptPrefix + stem(name) + ":"
	step := NewStep{Kind: "sleep"}
	for number, isUsed := 1, true; isUsed; number++ {
		step.Name = prefix + strconv.Itoa(number)
		_, isUsed = j.lookUp(step.Name)
		isUsed = isUsed || j.used[step.Name]
	}
	if delay >= 0 {
		step.Deadline = After(delay)
	}
	body := stepBody(step.Name, "attempt").String("attempt_of", name).Raw("value", failure)
	step.Body = step.Deadline.addTo(body, "delay_ms").End()
	_, err := j.take(step.Name, "sleep", name)
	return step, err == nil
}

// Attempted takes an Attempt of a step that the cluster has accepted.
func (c *Core) Attempted(name string, attempt NewStep, failure []byte, now time.Time) {
	c.journal.reached[name] = true
	c.journal.note(attempt.recorded("pending", failure, now))
	c.journal.attempts[name] = append(c.journal.attempts[name], attempt.Name)
}

// Backoff returns the wait that must end before a step's function runs again, or nil.
func (c *Core) Backoff(b *Branch, name string) *Wait {
	attempts := c.journal.attempts[name]
	if len(attempts) > 0 {
		c.journal.reached[name] = true
	}
	if _, isRecorded := c.journal.find(name); isRecorded || len(attempts) == 0 || b.isInStep {
		return nil
	}
	if last := attempts[len(attempts)-1]; !c.journal.step(last).isSettled() {
		return &Wait{Names: []string{last}, IsBackoff: true, branch: b, kind: "sleep"}
	}
	return nil
}

// isUnaskedAttempt reports whether a step is a failed attempt of one that this run has not come to.
func (j *journal) isUnaskedAttempt(step Step) bool {
	return step.AttemptOf != "" && step.State != "withdrawn" && !j.used[step.AttemptOf] && !j.reached[step.AttemptOf]
}

// SkipStep follows AskStep if the step's function may not run. It returns a wait that stands for the step, and never ends.
func (c *Core) SkipStep(b *Branch, name string) *Wait {
	c.hasSkippedStep = true
	c.journal.release(name)
	return &Wait{Names: []string{name}, branch: b, kind: "value"}
}

// raise notes that the handler gets a step's error.
func (c *Core) raise(step Step) {
	if step.Failure() == KeptError {
		c.lastFailed = step.Name
	}
	if failure := step.Failure(); failure != "" && failure != Unstored && !step.IsHandled {
		c.raised[step.Name] = true
	}
}

// Handled names the errors that the handler has got, and of which the cluster doesn't know that yet. It must be told before
// anything new begins, since a restore would otherwise repeat a failure that the job has made up for.
func (c *Core) Handled() []string {
	if len(c.raised) == 0 {
		return nil
	}
	return slices.Sorted(maps.Keys(c.raised))
}

// Told takes names from Handled that the cluster has accepted.
func (c *Core) Told(names []string) {
	for _, name := range names {
		delete(c.raised, name)
	}
}
