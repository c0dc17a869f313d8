package jobboard

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/wire"
)

// Option sets a property of a job when it is posted. Of two options for the same property, the later one counts.
type Option struct{ apply func(*NewJob) }

// ConflictRule is what a post does if another job holds its key.
type ConflictRule string

// The rules for [OnConflict].
const (
	ConflictSame        ConflictRule = "same"         // Return that job. This is the default if it has the same name.
	ConflictRefuse      ConflictRule = "refuse"       // Fail with ErrDuplicate.
	ConflictReplace     ConflictRule = "replace"      // Replace that job, if it is still waiting.
	ConflictExtendDelay ConflictRule = "extend_delay" // Give that job the new delay.
	// ConflictSupersede cancels that job in any state. The new one starts when the old run and its OnTrash job have ended.
	// It needs a cluster of format 7.
	ConflictSupersede ConflictRule = "supersede"
)

// FailureRule is what happens to a job if one that it waits for is trashed.
type FailureRule string

// The rules for [AfterFailed].
const (
	FailureTrash FailureRule = "trash" // It is trashed too. This is the default.
	FailureRun   FailureRule = "run"   // It runs all the same.
	FailureWait  FailureRule = "wait"  // It waits for a restore.
)

func set(apply func(*jobFields)) Option { return Option{func(j *NewJob) { apply(&j.fields) }} }

// setLimit is set for a duration that is useless if it is very short.
func setLimit(name string, d time.Duration, apply func(f *jobFields, ms *int64)) Option {
	return Option{func(j *NewJob) {
		apply(&j.fields, pointer(wire.Milliseconds(d)))
		j.err = cmp.Or(j.err, checkUnit(name, d))
	}}
}

func checkUnit(name string, d time.Duration) error {
	if 0 < d && d < time.Millisecond {
		return invalid("%s is only %v; is a unit such as time.Second missing?", name, d)
	}
	return nil
}

func pointer[T any](value T) *T { return &value }

// Board names the job's board. Default: the client's, and for a child or follow-up its parent's.
func Board(name string) Option { return Option{func(j *NewJob) { j.board = name }} }

// UUID sets the job's id. Posting the same job with it again has no effect. Default: a random one.
func UUID(id string) Option { return set(func(f *jobFields) { f.UUID = strings.ToLower(id) }) }

// WithPriority sets the job's priority. Default: [Normal], and for a child its caller's; see [Inherit].
func WithPriority(priority Priority) Option { return set(func(f *jobFields) { f.Priority = priority }) }

// WithBook makes the job point to a logbook.
func WithBook(book Book) Option { return set(func(f *jobFields) { f.Book = &book }) }

// Tags sets up to 8 labels, for filters. See also [Inherit].
func Tags(tags ...string) Option { return set(func(f *jobFields) { f.Tags = slices.Clone(tags) }) }

// Group names the group whose limits apply to the job. See also [Inherit].
func Group(name string) Option { return set(func(f *jobFields) { f.Group = name }) }

// Inherit sets whether the job takes anything from the job that it comes from. Default: true. A cluster before format 7
// passes nothing on, and refuses false.
//
// A child takes its caller's priority, and on the same board its group, unless it has its own. A child, a follow-up and an
// [OnTrash] job also add that job's tags to their own, up to 8 in all.
func Inherit(isOn bool) Option {
	return set(func(f *jobFields) {
		if f.Inherit = nil; !isOn {
			f.Inherit = new(bool)
		}
	})
}

// Traceparent sets the job's W3C trace context, instead of [Config.Traceparent]. With "", the job is in no trace.
func Traceparent(value string) Option {
	return Option{func(j *NewJob) {
		j.fields.Traceparent = value
		j.hasTrace = true
	}}
}

// Delay sets how long after the post the job can first be claimed. A negative delay is none.
func Delay(d time.Duration) Option {
	return set(func(f *jobFields) { f.Delay, f.NotBefore = pointer(wire.Milliseconds(max(d, 0))), "" })
}

// NotBefore sets when the job can first be claimed. The zero time means no delay.
func NotBefore(t time.Time) Option {
	return set(func(f *jobFields) {
		f.Delay = nil
		f.NotBefore = ""
		if !t.IsZero() {
			f.NotBefore = wire.Timestamp(t)
		}
	})
}

// ExpiresAfter sets how long after the post an unfinished job goes to the trash.
func ExpiresAfter(d time.Duration) Option {
	return setLimit("ExpiresAfter", d, func(f *jobFields, ms *int64) { f.ExpiresAfter = ms })
}

// Lease sets how long a claim without a session lasts. It has no effect on a [Worker].
func Lease(d time.Duration) Option {
	return setLimit("Lease", d, func(f *jobFields, ms *int64) { f.Lease = ms })
}

// MaxRun sets how long a claim may last before the cluster ends it as a failure, whatever its worker does.
func MaxRun(d time.Duration) Option {
	return setLimit("MaxRun", d, func(f *jobFields, ms *int64) { f.MaxRun = ms })
}

// MaxFailures trashes the job after this many failures; 0 means no limit. Default: 20, which count from the job's last new step.
// Since the default's count can start again, set a limit if a handler must recognise its last attempt, or records a step in every
// attempt that fails. The worker warns when a job outlives its 20th failure.
func MaxFailures(count int) Option {
	return Option{func(j *NewJob) { j.fields.MaxFailures, j.hasDefaultLimit = count, false }}
}

// MaxLostClaims trashes the job after this many expired leases or sessions; 0 means no limit. Default: 16.
func MaxLostClaims(count int) Option { return set(func(f *jobFields) { f.MaxLostClaims = &count }) }

// Key prevents duplicates, since only one job of a board can hold a key. By default, it holds it until it has ended.
//
// Given to [NewTask], it is the same for all the task's jobs. Without [OnConflict], a post then fails with [ErrDuplicate] if the
// holder has other details, and a job with details can't be a child, a follow-up or in an outbox. The exception is a follow-up
// that takes over the running job's own key.
func Key(key string) Option {
	return Option{func(j *NewJob) { j.fields.Key, j.keyFrom, j.hasComputedKey, j.hasTaskKey = &key, nil, false, false }}
}

// KeyFrom computes each job's [Key] from its details, whose type must be the task's. For "", the job has no key, and the options
// for keys are ignored. A post's own Key wins.
func KeyFrom[D any](key func(details D) string) Option {
	return Option{func(j *NewJob) { j.fields.Key, j.keyFrom, j.hasTaskKey = nil, key, false }}
}

func keyUntil(end string) Option { return set(func(f *jobFields) { f.KeyUntil, f.KeyFor = end, nil }) }

// KeyUntilClaimed frees the key when the job is first claimed.
func KeyUntilClaimed() Option { return keyUntil("claimed") }

// KeyUntilEnded frees the key when the job is complete or trashed. This is the default.
func KeyUntilEnded() Option { return keyUntil("ended") }

// KeyUntil frees the key at a time, even if the job ends earlier.
func KeyUntil(t time.Time) Option { return keyUntil(wire.Timestamp(t)) }

// KeyFor frees the key this long after the post, even if the job ends earlier.
func KeyFor(d time.Duration) Option {
	return setLimit("KeyFor", d, func(f *jobFields, ms *int64) { f.KeyUntil, f.KeyFor = "", ms })
}

// OnConflict sets what the post does if another job holds the key.
func OnConflict(rule ConflictRule) Option { return set(func(f *jobFields) { f.OnConflict = rule }) }

// MaxDelay limits how long after its first post [ConflictReplace] and [ConflictExtendDelay] can delay the job.
func MaxDelay(d time.Duration) Option {
	return setLimit("MaxDelay", d, func(f *jobFields, ms *int64) { f.MaxDelay = ms })
}

// After names up to 64 jobs of the same board that must be complete first.
func After(uuids ...string) Option { return set(func(f *jobFields) { f.After = slices.Clone(uuids) }) }

// AfterGroup names a group that must have no unclaimed or claimed jobs first.
func AfterGroup(name string) Option { return set(func(f *jobFields) { f.AfterGroup = name }) }

// AfterFailed sets what happens to the job if one that it waits for is trashed.
func AfterFailed(rule FailureRule) Option { return set(func(f *jobFields) { f.AfterFailed = rule }) }

// OnTrash names a job that the cluster posts to the same board if this one is trashed, with this one as its parent.
// That job must not name another board, and its own trace, OnTrash and [KeyFrom] are ignored.
func OnTrash(job NewJob) Option {
	board := job.board
	job.board = ""
	job.fields.Traceparent = ""
	job.fields.OnTrash = nil
	if job.hasComputedKey {
		job.fields.Key = nil
	}
	return Option{func(j *NewJob) {
		j.fields.OnTrash = &job
		j.onTrashBoard = board
	}}
}

// Detach lets a child go on when the job that has called it is trashed. It has no effect on other jobs.
func Detach() Option { return Option{func(j *NewJob) { j.isDetached = true }} }
