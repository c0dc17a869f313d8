// Package wire has the facts of the cluster's HTTP API that several layers need.
package wire

import (
	"crypto/rand"
	"encoding/hex"
	"time"
)

// MaxValueBytes limits the JSON of a job's details, a result or a step's value.
const MaxValueBytes = 1 << 20

// MaxMessageBytes limits the JSON of an emitted value or an answer.
const MaxMessageBytes = 64 << 10

// MaxDepth limits the levels of arrays and objects in a value.
const MaxDepth = 128

// LongestDuration limits a delay or any other duration of a job: a century.
const LongestDuration = 3_155_760_000 * time.Second

// Milliseconds rounds away from zero, so that a short delay is not dropped and a negative one is refused.
func Milliseconds(d time.Duration) int64 {
	switch rest := d % time.Millisecond; {
	case rest > 0:
		return d.Milliseconds() + 1
	case rest < 0:
		return d.Milliseconds() - 1
	}
	return d.Milliseconds()
}

// Timestamp spells a time as the cluster does.
func Timestamp(t time.Time) string { return t.UTC().Format("2006-01-02T15:04:05.000Z") }

// An exchange takes no further operation beyond these. So it stays within the cluster's limits and what proxies accept.
const (
	MaxOperations    = 512
	maxExchangeBytes = 256 << 10
)

// Fitting returns how many of the first items fit into one exchange: at least one.
func Fitting[T any](items []T, size func(T) int) int {
	total := 0
	for i, item := range items {
		total += size(item)
		if i > 0 && (i == MaxOperations || total > maxExchangeBytes) {
			return i
		}
	}
	return len(items)
}

// NewUUID returns a random one.
func NewUUID() string {
	var id [16]byte
	if _, err := rand.Read(id[:]); err != nil {
		panic(err)
	}
	id[6] = id[6]&0x0f | 0x40
	id[8] = id[8]&0x3f | 0x80
	text := hex.EncodeToString(id[:])
	return text[:8] + "-" + text[8:12] + "-" + text[12:16] + "-" + text[16:20] + "-" + text[20:]
}

// A checkpoint with the first key is an envelope, which all libraries share. Any other is the handler's value alone.
const (
	StepsKey    = "$steps"
	ErrorsKey   = "$errors"
	UnstoredKey = "$unstored"
	ValueKey    = "$checkpoint"
	OutcomeKey  = "$outcome"
	MisfitKey   = "$misfit"
)

// StepsVersion is what a worker claims with. A job that comes with a lower one is from a cluster that lacks attempts and holds.
const StepsVersion = 3
