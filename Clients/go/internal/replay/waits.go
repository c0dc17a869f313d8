package replay

import (
	"cmp"
	"slices"
	"time"
)

// Wait is one sleep, wait for a signal, call of children, or race.
type Wait struct {
	// Names has all of its steps, and Unrecorded the steps that the job lacked when the wait began.
	Names      []string
	Unrecorded []NewStep
	// IsOver is set by the caller once the wait has ended without suspending the job, so that it needs no record.
	IsOver bool
	// IsBackoff is set for the wait between two attempts of a step.
	IsBackoff bool

	branch *Branch
	kind   string
	// request is nil for a call or a backoff.
	request *Request
	// members is what a race has asked for, which may differ from its recorded steps.
	members []NewStep
	// matched has the member for the place of each recorded child, unless the job has passed the race.
	matched map[int]int
	// children counts those among its steps.
	children  int
	isSettled bool
	// order is the wait's rank among the settled steps, or 0 if it needn't keep one.
	order        int
	blockedSince time.Time
	// settledAt is set if the wait was settled while it was blocked, and isHeld while it stays blocked nonetheless.
	settledAt time.Time
	isHeld    bool
}

// Request is a sleep, a wait for a signal or a race that has not got its steps yet.
type Request struct {
	// ShouldYield says that the best recorded wait may be another branch's. The caller should give the other branches
	// time to ask for theirs, until IsSure, before it calls Begin.
	ShouldYield bool

	name, kind, signal string
	// steps has the one step of a sleep or wait, or the members of a race.
	steps []NewStep
	// terms has the duration or the members as text, and fits reports whether a recorded wait has the same.
	terms string
	fits  func(Step) bool
	// digest tells the branch from others.
	digest       string
	branch       *Branch
	isSequential bool
	// The rest is for a job with unrecorded errors; see matchConcurrent. isShared says that the branch's goroutines may have
	// had such waits at the same time, and trustsPosition that a branch of Parallel is known by its place in that call.
	match                    *numberedStep
	isShared, trustsPosition bool
}

// AskWait takes a sleep or a wait for a signal.
func (c *Core) AskWait(b *Branch, step NewStep) *Request {
	r := &Request{name: step.Name, kind: step.Kind, signal: step.Signal, steps: []NewStep{step}}
	r.terms = step.Deadline.terms()
	r.fits = step.Deadline.fits
	return c.ask(b, r)
}

func (c *Core) ask(b *Branch, r *Request) *Request {
	r.digest = Digest([]byte(b.next(r.name)))
	r.branch = b
	r.isShared = b.isHandler() && c.journal.seriesOf(r.name).wasConcurrent
	r.isSequential = b.isHandler() && !r.isShared
	r.trustsPosition = c.claim.HasUnrecordedErrors
	r.ShouldYield = !r.isSequential && !b.hasYielded && !c.IsSure(r)
	return r
}

// IsSure reports whether no other branch has a better right to the recorded wait that the request would get.
func (c *Core) IsSure(r *Request) bool {
	s := c.journal.seriesOf(r.name)
	_, found, isSure := s.best(r)
	if found == unlike && len(s.unused) > 0 {
		// That wait would hold the job, unless another branch asks for it.
		return false
	}
	return isSure
}

// Begin gives a request the recorded steps that it means, or new ones.
func (c *Core) Begin(r *Request) (*Wait, error) {
	if r.ShouldYield {
		r.branch.hasYielded = !c.IsSure(r)
	}
	s := c.journal.seriesOf(r.name)
	if err := c.matchConcurrent(s, r); err != nil {
		return nil, err
	}
	if err := c.checkWait(s, r); err != nil {
		return nil, err
	}
	name, isAmbiguous := s.take(r)
	c.journal.dropFromSeries(r.name)
	if isAmbiguous {
		return nil, ambiguous(r.name)
	}
	w := &Wait{branch: r.branch, kind: r.kind, request: r}
	if r.kind == RaceKind {
		return c.begun(w, c.addRace(w, name, r))
	}
	step := r.steps[0]
	step.Name = name
	step.Digest = r.digest
	return c.begun(w, c.add(w, step))
}

func (c *Core) begun(w *Wait, err error) (*Wait, error) {
	if err == nil && len(w.Unrecorded) > 0 {
		c.noteNewWork(w.Unrecorded[0].Name)
		handled := c.Handled()
		for i := range w.Unrecorded {
			w.Unrecorded[i].Handled = handled
		}
	}
	return w, err
}

// add takes the step's name, and keeps the step for recording unless the job has it.
func (c *Core) add(w *Wait, step NewStep) error {
	isRecorded, err := c.journal.take(step.Name, step.Kind, step.Signal+step.Board)
	w.Names = append(w.Names, step.Name)
	if step.Kind == "child" {
		w.children++
	}
	if isRecorded || err != nil {
		return err
	}
	body := stepBody(step.Name, step.Kind)
	switch step.Kind {
	case "sleep":
		body = step.Deadline.addTo(body, "delay_ms")
	case "signal":
		body = step.Deadline.addTo(body.String("signal", step.Signal), "timeout_ms")
		err = CheckName(step.Signal)
	case "child":
		body, err = step.AddJob(body)
	}
	step.Body = body.String("digest", step.Digest).End()
	w.Unrecorded = append(w.Unrecorded, step)
	return err
}

// IsSettled reports whether the handler could have the wait's outcome, once it is the wait's turn.
func (w *Wait) IsSettled() bool { return w.isSettled && !w.isHeld }

// update looks at the wait's steps. A race is settled with any of them, and other waits with all.
func (w *Wait) update(j *journal) {
	count := 0
	for _, name := range w.Names {
		if step := j.step(name); step.isSettled() {
			count++
			if !w.branch.isHandler() && !w.IsBackoff {
				w.order = max(w.order, step.Order)
			}
		}
	}
	w.isSettled = count == len(w.Names) || (w.kind == RaceKind && count > 0)
}

// HasSignalFor reports whether a new wait can take a signal that came with the claim. Only this run can take that signal, so
// the wait's value is known, as long as the caller records such waits one at a time, and then calls Receive.
// A wait that may be replacing a recorded one gets no signal. The cluster settles it, if it is recorded after all.
func (c *Core) HasSignalFor(w *Wait) bool {
	signal, _ := c.journal.oldestSignal(w.Unrecorded)
	c.isInboxStale = c.isInboxStale || (signal >= 0 && c.unaskedWait() != nil)
	return signal >= 0 && !c.isInboxStale
}

// Receive settles a wait with the oldest signal, which also wins a race.
func (c *Core) Receive(w *Wait, now time.Time) {
	signal, winner := c.journal.oldestSignal(w.Unrecorded)
	c.Told(w.Unrecorded[0].Handled)
	for _, step := range w.Unrecorded {
		c.journal.note(step.recorded("withdrawn", nil, now))
	}
	taken := c.journal.takeSignal(signal)
	step := w.Unrecorded[winner].recorded("done", taken.Value, now)
	step.Request = taken.Request
	c.journal.note(step)
}

// Reply is what the handler gets from a settled wait.
type Reply struct {
	// Steps has the steps in the order of the request. Of a race it has only the winner, which is the member at Index.
	Steps []Step
	Index int
	// Failed names the steps that have failed or timed out, and Cause is the one whose error the handler gets.
	Failed []string
	Cause  Step
}

// Take gives a settled wait to its branch.
func (c *Core) Take(w *Wait) (reply Reply, err error) {
	for _, name := range w.Names {
		step := *c.journal.step(name)
		reply.Steps = append(reply.Steps, step)
		c.advance(w.branch, name)
		if step.Kind == "signal" {
			c.journal.received[name] = true
		}
	}
	if w.kind == RaceKind {
		place := slices.IndexFunc(reply.Steps, Step.isSettled)
		if reply.Index, err = c.indexOfWinner(w, reply.Steps[place], place); err != nil {
			return reply, err
		}
		reply.Steps = reply.Steps[place : place+1]
	}
	for _, step := range reply.Steps {
		if step.Failure() == "" {
			continue
		}
		// All runs get the same error, in whichever order they list the children.
		if reply.Failed == nil || cmp.Or(len(step.Name)-len(reply.Cause.Name), cmp.Compare(step.Name, reply.Cause.Name)) < 0 {
			reply.Cause = step
		}
		reply.Failed = append(reply.Failed, step.Name)
		c.raise(step)
	}
	return reply, nil
}
