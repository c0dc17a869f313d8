// Package wire has the facts of the cluster's HTTP API that several layers need.
package wire

import "time"

// MaxValueBytes limits the JSON of a job's details, a result or a step's value.
const MaxValueBytes = 1 << 20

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
