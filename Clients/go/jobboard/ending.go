package jobboard

import (
	"cmp"
	"encoding/json"
	"log/slog"
	"slices"
	"strings"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/jsontext"
	"jobboard.example/jobboard.git/Clients/go/internal/replay"
	"jobboard.example/jobboard.git/Clients/go/internal/wire"
)

const (
	// boardsDelay leaves the delay to the board: its backoff after a failure, and otherwise none.
	boardsDelay time.Duration = -1
	// postponement is the longest until a job tries again to call children that were refused for now.
	postponement    = 5 * time.Second
	maxFailureBytes = 16 << 10
)

// ending is a request that ends a claim, or one that has to come before such a request.
type ending struct {
	job    *JobInfo
	action string
	body   []byte
	// work is set once it is in the outbox.
	work *work
	// then is sent once this one has succeeded, and otherwise is sent if it was refused.
	then, otherwise *ending

	// Of a consume.
	result    json.RawMessage
	followUps []NewJob
	// unread counts the signals in the inbox, and abandoned names the waits that have taken one in vain.
	unread    int
	abandoned []string
	// holds counts how often it has had to wait in the worker, since the checkpoint can't take it.
	holds int
	// isStored is set if an earlier attempt has stored it, and isLastTry if it must not wait again.
	isStored, isLastTry bool
	// exceedsStep is set if it waits because no step takes it either.
	exceedsStep bool
	// refusal is why it waits.
	refusal *Error
	// Of an abandon.
	hasDelay bool
	// Of a record.
	steps    []replay.NewStep
	awaited  []string
	needsAll bool
}

// about begins an operation on a claim.
func about(job *JobInfo, action string) jsontext.Object {
	body := jsontext.Object(nil).String("action", action)
	return body.String("board", job.Board).String("uuid", job.UUID).Int("fence", job.Fence)
}

// consume takes follow-ups that are known to be valid.
func consume(job *JobInfo, result json.RawMessage, followUps []NewJob) *ending {
	body := withOutcome(about(job, "consume"), result, followUps, job.hasFormat5())
	return &ending{job: job, action: "consume", body: body, result: result, followUps: followUps, unread: len(job.Signals)}
}

// withOutcome takes no marks for an outcome that is stored, since an older worker may have to read that.
func withOutcome(body jsontext.Object, result json.RawMessage, followUps []NewJob, isMarked bool) []byte {
	items := make([][]byte, len(followUps))
	for i, job := range followUps {
		items[i], _ = job.encode("", "", isMarked)
	}
	return body.Raw("result", result).Array("post", items).End()
}

// withDelay completes an abandon.
func withDelay(job *JobInfo, body jsontext.Object, delay time.Duration) *ending {
	if delay >= 0 {
		body = body.Int("delay_ms", wire.Milliseconds(delay))
	}
	return &ending{job: job, action: "abandon", body: body.End(), hasDelay: delay >= 0}
}

// abandon returns a job to the board without a failure. If it is unstarted, the claim is not counted either.
func abandon(job *JobInfo, delay time.Duration, isUnstarted bool) *ending {
	return withDelay(job, about(job, "abandon").Flag("unstarted", isUnstarted), delay)
}

func fail(job *JobInfo, failure string, delay time.Duration) *ending {
	return withDelay(job, about(job, "abandon").String("failure", failureText(failure)), delay)
}

func trash(job *JobInfo, reason string) *ending {
	return &ending{job: job, action: "trash", body: about(job, "trash").String("reason", failureText(reason)).End()}
}

// saving stores a checkpoint, if there is one, before the claim ends.
func saving(job *JobInfo, checkpoint []byte) *ending {
	return &ending{job: job, action: "extend", body: about(job, "extend").Raw("checkpoint", checkpoint).End()}
}

// failureText makes any text acceptable as a failure. A long one loses its middle.
func failureText(text string) string {
	text = strings.ToValidUTF8(text, "\ufffd")
	if len(text) > maxFailureBytes {
		const half = maxFailureBytes/2 - 8
		return strings.ToValidUTF8(text[:half]+"\n[...]\n"+text[len(text)-half:], "")
	}
	if strings.TrimSpace(text) == "" {
		return "an error without a message"
	}
	return text
}

// suspend records the steps, and ends the claim until all or any of the awaited ones are settled.
func suspend(job *JobInfo, steps []replay.NewStep, awaited []string, needsAll bool) *ending {
	batches := replay.Batches(steps)
	e := recording(job, batches[len(batches)-1], awaited, needsAll)
	for _, batch := range slices.Backward(batches[:len(batches)-1]) {
		earlier := recording(job, batch, nil, true)
		earlier.then = e
		e = earlier
	}
	return e
}

func recording(job *JobInfo, steps []replay.NewStep, awaited []string, needsAll bool) *ending {
	body := withSteps(about(job, "record"), job, steps)
	if len(awaited) > 0 {
		key := "any"
		if needsAll {
			key = "all"
		}
		body = body.Raw("suspend", jsontext.Object{}.Raw(key, jsontext.Must(awaited)).End())
	}
	return &ending{job: job, action: "record", body: body.End(), steps: steps, awaited: awaited, needsAll: needsAll}
}

// children returns how many of its steps are children. Except in a race, they come first.
func (e *ending) children() (count int) {
	for _, step := range e.steps {
		if step.Board != "" {
			count++
		}
	}
	return count
}

// isAboutSteps reports whether a later run would come to the same ending, without repeating any work.
func (e *ending) isAboutSteps() bool { return e.action == "record" || e.action == "continue" }

// halved has half of its children. The job wakes when the last of those ends, and can then call the others.
func (e *ending) halved() *ending {
	all := e.children()
	dropped := map[string]bool{}
	for _, step := range e.steps[all/2 : all] {
		dropped[step.Name] = true
	}
	awaited := []string{e.steps[all/2-1].Name}
	for _, name := range e.awaited {
		if !e.needsAll && !dropped[name] && name != awaited[0] && len(awaited) < replay.MaxStepsAtOnce {
			awaited = append(awaited, name)
		}
	}
	return recording(e.job, slices.Concat(e.steps[:all/2], e.steps[all:]), awaited, false)
}

func (e *ending) isPostponedBy(err *Error) bool {
	refusesChildren := e.children() > 0 && err.has(ErrQuotaExceeded, ErrPaused, ErrOverloaded)
	return refusesChildren || (e.isAboutSteps() && err.has(ErrReadOnly))
}

// isRefusedBy reports whether its content is not acceptable, so that the claim still stands.
func (e *ending) isRefusedBy(err *Error) bool {
	// A missing dependency has the same code as a missing job. If it was the job, the next request shows that.
	mayLack := e.children() > 0 || slices.ContainsFunc(e.followUps, func(job NewJob) bool { return len(job.fields.After) > 0 })
	return err.has(ErrInvalidArgument, ErrTooLarge, ErrDuplicate, ErrReadOnly, ErrQuotaExceeded, ErrUnsupported) ||
		e.isPostponedBy(err) || (mayLack && err.has(ErrNotFound)) || (e.children() > 0 && err.has(ErrForbidden))
}

// next takes the ending's error, if any, and returns what to send next: nothing, the same again, or another.
func (e *ending) next(err *Error, log *slog.Logger) *ending {
	if err == nil {
		return e.then
	}
	isRefused := e.isRefusedBy(err)
	job := e.job
	if !isRefused && (err.isTransient() || err.has(ErrBadAnswer, ErrInterrupted, ErrClosed)) {
		return e
	}
	log = log.With("task", job.Name, "job", job.UUID, "error", err)
	switch {
	case !isRefused && (err.isClaimLost() || err.has(ErrNotFound)):
		if e.action == "consume" {
			log.Warn("a job has finished after its claim had ended, and may run again")
		}
		return nil
	case isRefused && e.otherwise != nil:
		return e.otherwise
	case isRefused && e.isAboutSteps():
		return e.unsuspended(err, log)
	case isRefused && e.holds > 0 && e.mayPassAfter(err):
		return e.heldAgain(err)
	}
	log.Error("the cluster refused the outcome of a job")
	switch {
	case isRefused && e.action == "consume":
		return e.unconsumed(err)
	case isRefused && (e.action != "abandon" || e.hasDelay):
		return fail(job, "the cluster refused the outcome: "+err.Message, boardsDelay)
	}
	// The heartbeats will find the claim, and abandon it.
	return nil
}

// unsuspended relies on the next run, which skips the recorded steps and comes to the same wait.
func (e *ending) unsuspended(err *Error, log *slog.Logger) *ending {
	if err.has(ErrQuotaExceeded) && e.children() > 1 && e.steps[0].Race == "" {
		// The quota may never have room for all at once.
		return e.halved()
	}
	if e.isPostponedBy(err) {
		// The loop warns of a full cluster, and less often.
		if !err.has(ErrReadOnly, ErrQuotaExceeded) {
			log.Warn("a job is postponed, since the cluster refused what it waits for")
		}
		return abandon(e.job, postponement/2+spread(e.job.Fence, postponement/2), true)
	}
	text := "the cluster refused what the job waits for: " + err.Message
	if e.action == "continue" {
		log.Error("the cluster refused to start a job again")
		text = "the cluster refused to start the job again: " + err.Message
	} else {
		log.Error("the cluster refused what a job waits for")
	}
	if err.has(ErrInvalidArgument, ErrTooLarge) {
		return trash(e.job, text)
	}
	return fail(e.job, text, boardsDelay)
}

// spread scatters consecutive fences over a span, so that jobs that are postponed together don't return together.
func spread(fence int64, span time.Duration) time.Duration {
	const golden = 0x9e3779b97f4a7c15
	return time.Duration(uint64(fence) * golden % uint64(span))
}

// mayPassAfter reports whether a consume that was refused may succeed later.
func (e *ending) mayPassAfter(err *Error) bool {
	hasKeys := slices.ContainsFunc(e.followUps, func(job NewJob) bool { return job.fields.Key != nil })
	return err.has(ErrReadOnly, ErrQuotaExceeded, ErrNotFound, ErrUnsupported) || (hasKeys && err.has(ErrDuplicate))
}

// held returns the consume for its next try.
func (e *ending) held(err *Error) *ending {
	again := *e
	again.holds++
	again.refusal = err
	return &again
}

func (e *ending) heldAgain(err *Error) *ending {
	if !err.has(ErrNotFound) {
		return e.held(err)
	}
	// This shows whether it is a dependency that is missing, or the job.
	probe := saving(e.job, nil)
	probe.then = e.held(err)
	probe.otherwise = probe.then
	return probe
}

// unconsumed keeps the outcome in the checkpoint if the refusal may pass, so that the next attempt only reports it again.
// If that is refused too, the worker holds it.
func (e *ending) unconsumed(err *Error) *ending {
	if !e.mayPassAfter(err) {
		return trash(e.job, "the task has run, but the cluster refused the outcome: "+err.Message)
	}
	if e.isStored {
		return e.postponed(err)
	}
	kept := jsontext.Object{}.Raw(stepsKey, []byte("{}")).Raw(outcomeKey, withOutcome(nil, e.result, e.followUps, false))
	save := saving(e.job, kept.End())
	save.then = e.postponed(err)
	save.otherwise = e.held(err)
	return save
}

// intoStep stores an outcome that can't be held any longer. If no step takes it either, the task runs again.
func (e *ending) intoStep() *ending {
	step := replay.Result(replay.OutcomeStep, "value", withOutcome(nil, e.result, e.followUps, false))
	record := recording(e.job, []replay.NewStep{step}, nil, true)
	record.then = e.postponed(e.refusal)
	record.otherwise = fail(e.job, "the cluster refused the outcome: "+e.refusal.Message, boardsDelay)
	return record
}

// postponed ends the claim of an outcome that is stored.
func (e *ending) postponed(err *Error) *ending {
	return fail(e.job, "the cluster refused the outcome, which is kept for the next attempt: "+err.Message, boardsDelay)
}

// withSteps adds a batch to a record.
func withSteps(body jsontext.Object, job *JobInfo, steps []replay.NewStep) jsontext.Object {
	items := make([][]byte, len(steps))
	var board, race string
	for i, step := range steps {
		items[i] = step.Body
		board = cmp.Or(board, step.Board)
		race = step.Race
	}
	if board != job.Board {
		body = body.String("child_board", board)
	}
	return body.Flag("first", race != "").Array("steps", items)
}
