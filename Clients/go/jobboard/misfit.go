package jobboard

import (
	"encoding/json"
	"slices"

	"jobboard.example/jobboard.git/Clients/go/internal/jsontext"
	"jobboard.example/jobboard.git/Clients/go/internal/replay"
	"jobboard.example/jobboard.git/Clients/go/internal/wire"
	"jobboard.example/jobboard.git/Clients/go/internal/worker"
)

// maxMisfits is how many claims in a row may find that a job's values don't fit: about an hour.
const maxMisfits = 360

// misfit is the checkpoint's record of the claims in a row whose worker had no code for the job's values.
type misfit struct {
	Count int `json:"count"`
	// Claims is the job's count of claims at the last of them.
	Claims int `json:"claims"`
}

// misfitDetails returns the handler's error for details that don't fit.
func (r *run) misfitDetails(problem error) (err error) {
	job := r.job
	switch {
	case job.hasOwnSteps() || slices.ContainsFunc(job.Steps, func(step StepInfo) bool { return !replay.IsMark(step.Name) }):
		r.flow.locked(func() { err = r.flow.hold(problem.Error()) })
		return err
	case job.MaxFailures == 0:
		// A task's post sets it, and its details fit some version of the code.
		return final(problem)
	}
	// During a deployment, another worker may have the code that they are meant for.
	return &retryError{delay: worker.UnknownDelay, cause: problem, isMisfit: true}
}

// takeMisfit returns the checkpoint without its record, which is zero if there is no valid one.
func takeMisfit(checkpoint []byte) ([]byte, misfit) {
	m := envelope(checkpoint)
	if m[wire.MisfitKey] == nil {
		return checkpoint, misfit{}
	}
	var record misfit
	if json.Unmarshal(m[wire.MisfitKey], &record) != nil || record.Count < 0 {
		record = misfit{}
	}
	delete(m, wire.MisfitKey)
	return m.checkpoint(), record
}

// delayMisfit counts this claim in the checkpoint and delays the job, or trashes it if it has had its hour.
func delayMisfit(job *JobInfo, checkpoint []byte, last misfit, problem string) *worker.Ending {
	held := pointer(job.forCore())
	next := misfit{Count: 1, Claims: job.Claims}
	if job.Claims == last.Claims+1 {
		next.Count = min(last.Count, maxMisfits) + 1
	}
	if next.Count >= maxMisfits {
		return worker.Trash(held, problem)
	}
	m := envelopeToSave(checkpoint, job.Steps)
	m[wire.MisfitKey] = jsontext.Must(next)
	e := worker.Saving(held, jsontext.Must(m))
	e.Then = worker.Abandon(held, worker.UnknownDelay, false)
	// Without the record, all claims count.
	e.Otherwise = e.Then
	if job.Claims >= maxMisfits {
		e.Otherwise = worker.Trash(held, problem)
	}
	return e
}
