package worker

import (
	"log/slog"
	"slices"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/jsontext"
	"jobboard.example/jobboard.git/Clients/go/internal/replay"
	"jobboard.example/jobboard.git/Clients/go/internal/wire"
)

// halved has half of its children. The job wakes when the last of those ends, and can then call the others.
func (e *Ending) halved() *Ending {
	first := slices.IndexFunc(e.steps, func(step replay.NewStep) bool { return step.Board != "" })
	half, all := first+e.Children()/2, first+e.Children()
	dropped := map[string]bool{}
	for _, step := range e.steps[half:all] {
		dropped[step.Name] = true
	}
	awaited := []string{e.steps[half-1].Name}
	for _, name := range e.awaited {
		if !e.needsAll && !dropped[name] && name != awaited[0] && len(awaited) < replay.MaxStepsAtOnce {
			awaited = append(awaited, name)
		}
	}
	return recording(e.Job, slices.Concat(e.steps[:half], e.steps[all:]), awaited, false)
}

func (e *Ending) isPostponedBy(err *wire.Error) bool {
	refusesChildren := e.Children() > 0 && err.Has(wire.QuotaExceeded, wire.Paused, wire.Overloaded)
	return refusesChildren || (e.IsAboutSteps() && err.Has(wire.ReadOnly))
}

// isRefusedBy reports whether its content is not acceptable, so that the claim still stands.
func (e *Ending) isRefusedBy(err *wire.Error) bool {
	// A missing dependency has the same code as a missing job. If it was the job, the next request shows that.
	mayLack := e.Children() > 0 || slices.ContainsFunc(e.followUps, func(job FollowUp) bool { return job.HasParents })
	return err.Has(wire.InvalidArgument, wire.TooLarge, wire.Duplicate, wire.ReadOnly, wire.QuotaExceeded, wire.Unsupported) ||
		e.isPostponedBy(err) || (mayLack && err.Has(wire.NotFound)) || (e.Children() > 0 && err.Has(wire.Forbidden))
}

// Next takes the ending's error, if any, and returns what to send next: nothing, the same again, or another.
func (e *Ending) Next(err *wire.Error, log *slog.Logger) *Ending {
	if err == nil {
		return e.Then
	}
	isRefused := e.isRefusedBy(err)
	job := e.Job
	if e.IsAboutSteps() && err.Has(wire.Unclaimable) && err.Reason == wire.Compensating {
		log.Info("a job is held until its child is compensated", "task", job.Name, "job", job.UUID, "reason", err.Message)
		return Hold(job, err.Message)
	}
	if !isRefused && (err.IsTransient() || err.Has(wire.BadAnswer, wire.Interrupted, wire.Closed)) {
		return e
	}
	log = log.With("task", job.Name, "job", job.UUID, "error", err.Public())
	switch {
	case !isRefused && (err.IsClaimLost() || err.Has(wire.NotFound)):
		if e.Action == "consume" && job.IsAtMostOnce {
			log.Warn("a job has finished after its claim had ended, and may be in the trash although it has succeeded")
		} else if e.Action == "consume" {
			log.Warn("a job has finished after its claim had ended, and may run again")
		}
		return nil
	case isRefused && e.Otherwise != nil && !(e.returnsSignals && e.isPostponedBy(err)):
		return e.Otherwise
	case isRefused && e.IsAboutSteps():
		return e.unsuspended(err, log)
	case isRefused && e.holds > 0 && e.mayPassAfter(err):
		return e.heldAgain(err)
	}
	log.Error("the cluster refused the outcome of a job")
	switch {
	case isRefused && e.Action == "consume":
		return e.unconsumed(err)
	case isRefused && (e.Action != "abandon" || e.hasDelay):
		return Fail(job, "the cluster refused the outcome: "+err.Message, BoardsDelay)
	}
	// The heartbeats will find the claim, and abandon it.
	return nil
}

// unsuspended relies on the next run, which skips the recorded steps and comes to the same wait.
func (e *Ending) unsuspended(err *wire.Error, log *slog.Logger) *Ending {
	if err.Has(wire.QuotaExceeded) && e.Children() > 1 && e.steps[0].Race == "" {
		// The quota may never have room for all at once.
		return e.halved()
	}
	if e.isPostponedBy(err) {
		// The loop warns of a full cluster, and less often.
		if !err.Has(wire.ReadOnly, wire.QuotaExceeded) {
			log.Warn("a job is postponed, since the cluster refused what it waits for")
		}
		return Abandon(e.Job, postponement/2+spread(e.Job.Fence, postponement/2), true)
	}
	text := "the cluster refused what the job waits for: " + err.Message
	if e.Action == "continue" {
		log.Error("the cluster refused to start a job again")
		text = "the cluster refused to start the job again: " + err.Message
	} else {
		log.Error("the cluster refused what a job waits for")
	}
	if err.Has(wire.InvalidArgument, wire.TooLarge) {
		return Trash(e.Job, text)
	}
	return Fail(e.Job, text, BoardsDelay)
}

// spread scatters consecutive fences over a span, so that jobs that are postponed together don't return together.
func spread(fence int64, span time.Duration) time.Duration {
	const golden = 0x9e3779b97f4a7c15
	return time.Duration(uint64(fence) * golden % uint64(span))
}

// mayPassAfter reports whether a consume that was refused may succeed later.
func (e *Ending) mayPassAfter(err *wire.Error) bool {
	hasKeys := slices.ContainsFunc(e.followUps, func(job FollowUp) bool { return job.HasKey })
	return err.Has(wire.ReadOnly, wire.QuotaExceeded, wire.NotFound, wire.Unsupported) || (hasKeys && err.Has(wire.Duplicate))
}

// held returns the consume for its next try.
func (e *Ending) held(err *wire.Error) *Ending {
	again := *e
	again.holds++
	again.refusal = err
	return &again
}

func (e *Ending) heldAgain(err *wire.Error) *Ending {
	if !err.Has(wire.NotFound) {
		return e.held(err)
	}
	// This shows whether it is a dependency that is missing, or the job.
	probe := Saving(e.Job, nil)
	probe.Then = e.held(err)
	probe.Otherwise = probe.Then
	return probe
}

// unconsumed keeps the outcome in the checkpoint if the refusal may pass, so that the next attempt only reports it again.
// If that is refused too, the worker holds it.
func (e *Ending) unconsumed(err *wire.Error) *Ending {
	if !e.mayPassAfter(err) {
		return Trash(e.Job, "the task has run, but the cluster refused the outcome: "+err.Message)
	}
	if e.Job.IsAtMostOnce {
		return e.held(err)
	}
	if e.IsStored {
		return e.postponed(err, e.IsInStep)
	}
	outcome := withOutcome(nil, e.result, e.followUps)
	kept := jsontext.Object{}.Raw(wire.StepsKey, []byte("{}")).Raw(wire.OutcomeKey, outcome)
	save := Saving(e.Job, kept.End())
	save.StoresOutcome = true
	save.Then = e.postponed(err, false)
	save.Otherwise = e.held(err)
	return save
}

// intoStep stores an outcome that can't be held any longer. If no step takes it either, another attempt would repeat the work.
func (e *Ending) intoStep() *Ending {
	step := replay.Result(replay.OutcomeStep, "value", withOutcome(nil, e.result, e.followUps))
	record := recording(e.Job, []replay.NewStep{step}, nil, true)
	record.StoresOutcome = true
	record.Then = e.postponed(e.refusal, true)
	record.Otherwise = Trash(e.Job, "the task has run, but its outcome is still refused and can't be stored: "+e.refusal.Message)
	return record
}

// postponed ends the claim of an outcome that is stored.
func (e *Ending) postponed(err *wire.Error, isInStep bool) *Ending {
	if e.Job.IsAtMostOnce {
		return Trash(e.Job, "the task has run, but the cluster refused the outcome, which is kept for a restore: "+err.Message)
	}
	if holds := holdsAfter(e.StepAge); isInStep && e.Job.IsInGroup && holds < e.Job.maxHolds() {
		// Without a group, the job would wait in the worker for this long, and count no failure.
		return Abandon(e.Job, holdDelay(holds), false)
	}
	return Fail(e.Job, "the cluster refused the outcome, which is kept for the next attempt: "+err.Message, BoardsDelay)
}
