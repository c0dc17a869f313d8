package outbox

import (
	"encoding/json"
	"errors"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/jsontext"
	"jobboard.example/jobboard.git/Clients/go/jobboard"
)

// entry is a row that is ready to be posted.
type entry struct {
	row
	job jobboard.NewJob
	// form has only the row's options.
	form form
	// hasIdentity is set if the job has its own key or UUID.
	hasIdentity bool
}

// entry makes the job that the relays of all releases make of the row, so that the cluster recognises a second post.
// With an error, the result still has the options that could be read.
func (r row) entry(keyFor time.Duration) (entry, error) {
	e := entry{row: r}
	all := members{}
	if err := json.Unmarshal([]byte(r.options), &all); err != nil || all == nil {
		return e, errors.New("its options are not a JSON object")
	}
	// An option of the wrong type is reported below.
	_ = json.Unmarshal([]byte(r.options), &e.form)
	if !json.Valid([]byte(r.arguments)) {
		return e, errors.New("its arguments are not JSON")
	}
	all["name"] = jsontext.Must(r.task)
	all["details"] = json.RawMessage(r.arguments)
	data, err := jsontext.Encode(all)
	if err == nil {
		err = e.job.UnmarshalJSON(data)
	}
	if err != nil {
		return e, err
	}
	if all["traceparent"] == nil {
		// The relay's own trace has nothing to do with the job.
		e.job = e.job.With(jobboard.Traceparent(""))
	}
	e.hasIdentity = all["key"] != nil || all["uuid"] != nil
	if !e.hasIdentity {
		// Python's relay uses the same key, so a row is posted once even if both find it.
		e.job = e.job.With(jobboard.Key(e.name()), jobboard.KeyFor(keyFor), jobboard.OnConflict(jobboard.ConflictSame))
	}
	return e, nil
}

// name is the job's key, or the idempotency key of a job with an identity.
func (e entry) name() string { return "outbox:" + e.id }

func (r row) size() int { return len(r.task) + len(r.arguments) + len(r.options) }

func (e entry) hasRule(rule jobboard.ConflictRule) bool {
	return e.form.Key != nil && word(e.form.OnConflict) == string(rule)
}

func (e entry) mayShareWith(other entry) bool {
	return !e.hasIdentity && !other.hasIdentity && e.form.Board == other.form.Board
}
