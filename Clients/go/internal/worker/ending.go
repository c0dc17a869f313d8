package worker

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
	// BoardsDelay leaves the delay to the board: its backoff after a failure, and otherwise none.
	BoardsDelay time.Duration = -1
	// postponement is the longest until a job tries again to call children that were refused for now.
	postponement    = 5 * time.Second
	maxFailureBytes = 16 << 10
)

// Ending is a request that ends a claim, or one that has to come before such a request.
type Ending struct {
	Job    *Job
	Action string
	Body   []byte
	// Work is set once it is in the outbox.
	Work *Work
	// Then is sent once this one has succeeded, and Otherwise is sent if it was refused.
	Then, Otherwise *Ending
	// Parts is all that the ending of a batch has: one for each member, or nil if its claim is lost.
	Parts []*Ending

	// Of a consume.
	result    json.RawMessage
	followUps []FollowUp
	// abandoned names the waits that have taken a signal in vain, and keptSignals counts those that haven't returned it.
	abandoned   []string
	keptSignals int
	// holds counts how often it has had to wait in the worker, since the checkpoint can't take it.
	holds int
	// IsStored is set if an earlier attempt has stored it, and isLastTry if it must not wait again.
	IsStored, isLastTry bool
	// IsInStep is set if it is stored in a step, and not in the checkpoint.
	IsInStep bool
	// StepAge is how long that step had existed when the job was claimed.
	StepAge time.Duration
	// exceedsStep is set if it waits because no step takes it either.
	exceedsStep bool
	// refusal is why it waits.
	refusal *wire.Error
	// StoresOutcome is set if it leaves a refused outcome for the next claim.
	StoresOutcome bool
	// HoldReason is set for a record that holds its job.
	HoldReason string
	// Of an abandon.
	hasDelay bool
	// Of a record.
	steps    []replay.NewStep
	awaited  []string
	needsAll bool
	// returnsSignals is set if it comes before a consume, which must not go ahead while it may still succeed.
	returnsSignals bool
}

// About begins an operation on a claim.
func About(job *Job, action string) jsontext.Object {
	body := jsontext.Object(nil).String("action", action).Flag("strict", isAboutSteps(action))
	return body.String("board", job.Board).String("uuid", job.UUID).Int("fence", job.Fence)
}

// FollowUp is a job that is posted with a consume.
type FollowUp struct {
	Body               []byte
	HasKey, HasParents bool
}

// Consume completes a job.
func Consume(job *Job, result json.RawMessage, followUps []FollowUp) *Ending {
	body := withOutcome(About(job, "consume"), result, followUps)
	return &Ending{Job: job, Action: "consume", Body: body, result: result, followUps: followUps}
}

func withOutcome(body jsontext.Object, result json.RawMessage, followUps []FollowUp) []byte {
	items := make([][]byte, len(followUps))
	for i, job := range followUps {
		items[i] = job.Body
	}
	return body.Raw("result", result).Array("post", items).End()
}

// withDelay completes an abandon.
func withDelay(job *Job, body jsontext.Object, delay time.Duration) *Ending {
	if delay >= 0 {
		body = body.Int("delay_ms", wire.Milliseconds(delay))
	}
	return &Ending{Job: job, Action: "abandon", Body: body.End(), hasDelay: delay >= 0}
}

// Abandon returns a job to the board without a failure. If it is unstarted, the claim is not counted either.
func Abandon(job *Job, delay time.Duration, isUnstarted bool) *Ending {
	return withDelay(job, About(job, "abandon").Flag("unstarted", isUnstarted), delay)
}

func Fail(job *Job, failure string, delay time.Duration) *Ending {
	return withDelay(job, About(job, "abandon").String("failure", FailureText(failure)), delay)
}

func Trash(job *Job, reason string) *Ending {
	return &Ending{Job: job, Action: "trash", Body: About(job, "trash").String("reason", FailureText(reason)).End()}
}

// Hold ends a claim without a failure. The cluster offers the job again after a backoff.
func Hold(job *Job, reason string) *Ending {
	holding := func(steps [][]byte) *Ending {
		body := About(job, "record").String("hold", FailureText(reason)).Array("steps", steps).End()
		return &Ending{Job: job, Action: "record", Body: body, HoldReason: reason}
	}
	e := holding(job.WithMark())
	if job.NeedsMark {
		// A job that has no room for the mark must not be trashed for that.
		e.Otherwise = holding(nil)
	}
	return e
}

// WithMark returns the steps for a record that has a hold, an attempt or an error.
func (j *Job) WithMark(steps ...[]byte) [][]byte {
	if j.NeedsMark {
		return append([][]byte{replay.Mark.Body}, steps...)
	}
	return steps
}

// Saving stores a checkpoint, if there is one, before the claim ends.
func Saving(job *Job, checkpoint []byte) *Ending {
	return &Ending{Job: job, Action: "extend", Body: About(job, "extend").Raw("checkpoint", checkpoint).End()}
}

// FailureText makes any text acceptable as a failure. A long one loses its middle.
func FailureText(text string) string {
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

// Suspend records the steps, and ends the claim until all or any of the awaited ones are settled.
func Suspend(job *Job, s replay.Suspension) *Ending {
	batches := replay.Batches(s.Marks, s.Steps)
	e := recording(job, batches[len(batches)-1], s.Awaited, s.NeedsAll)
	for _, batch := range slices.Backward(batches[:len(batches)-1]) {
		earlier := recording(job, batch, nil, true)
		earlier.Then = e
		e = earlier
	}
	return e
}

func recording(job *Job, steps []replay.NewStep, awaited []string, needsAll bool) *Ending {
	body := WithSteps(About(job, "record"), job, steps)
	if len(awaited) > 0 {
		key := "any"
		if needsAll {
			key = "all"
		}
		body = body.Raw("suspend", jsontext.Object{}.Raw(key, jsontext.Must(awaited)).End())
	}
	return &Ending{Job: job, Action: "record", Body: body.End(), steps: steps, awaited: awaited, needsAll: needsAll}
}

// Children returns how many of its steps are children. Except in a race, they follow each other.
func (e *Ending) Children() (count int) {
	for _, step := range e.steps {
		if step.Board != "" {
			count++
		}
	}
	return count
}

// IsAboutSteps reports whether a later run would come to the same ending, without repeating any work.
func (e *Ending) IsAboutSteps() bool { return isAboutSteps(e.Action) }

func isAboutSteps(action string) bool { return action == "record" || action == "continue" }

// WithSteps adds a batch to a record.
func WithSteps(body jsontext.Object, job *Job, steps []replay.NewStep) jsontext.Object {
	items := make([][]byte, len(steps))
	var board, race string
	var handled []string
	for i, step := range steps {
		items[i] = step.Body
		board = cmp.Or(board, step.Board)
		race = step.Race
		if len(step.Handled) > 0 && (i == 0 || !slices.Equal(step.Handled, steps[i-1].Handled)) {
			handled = append(handled, step.Handled...)
		}
	}
	slices.Sort(handled)
	handled = slices.Compact(handled)
	body = body.Strings("handled", handled[:min(len(handled), replay.MaxStepsAtOnce)])
	if board != job.Board {
		body = body.String("child_board", board)
	}
	return body.Flag("first", race != "").Array("steps", items)
}

// Returning puts a record before a consume, by which these waits end and return their signals to the inbox.
// A cluster before format 7 refuses that.
func (e *Ending) Returning(unread []replay.Step) *Ending {
	if len(unread) == 0 {
		return e
	}
	var names []string
	for _, step := range unread {
		if names = append(names, step.Name); step.State == "done" {
			e.abandoned = append(e.abandoned, step.Name)
		}
	}
	refused := *e
	refused.keptSignals = len(e.abandoned)
	body := About(e.Job, "record").Strings("unread", names).End()
	return &Ending{Job: e.Job, Action: "record", Body: body, Then: e, Otherwise: &refused, returnsSignals: true}
}

// WarnOfSignals is for a consume that has succeeded. lost is the cluster's count, without the signals that go to a successor.
func (e *Ending) WarnOfSignals(lost int, log *slog.Logger) {
	if lost+e.keptSignals == 0 {
		return
	}
	text := "a job is complete, but some of its signals were not received"
	if lost > 0 {
		text += "; a loop keeps its signals with ContinueWith"
	}
	if len(e.abandoned) > 0 {
		text += "; a wait that was abandoned has taken one, which the losers of First don't"
		log = log.With("steps", e.abandoned)
	}
	log.Warn(text, "task", e.Job.Name, "job", e.Job.UUID, "signals", lost+e.keptSignals)
}

// Continuing takes the waits whose signals go back to the inbox.
func Continuing(job *Job, details json.RawMessage, unread []replay.Step) *Ending {
	var names [][]byte
	for _, step := range unread {
		names = append(names, jsontext.Must(step.Name))
	}
	body := About(job, "continue").Raw("details", details).Array("unread", names)
	return &Ending{Job: job, Action: "continue", Body: body.End()}
}
