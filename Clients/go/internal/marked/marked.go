// Package marked lets the outbox store that a job's limit of failures is the default, without adding to the public API.
package marked

// JSON is the MarshalJSON of a jobboard.NewJob with that mark, which older nodes refuse. The package jobboard sets it.
var JSON func(job any) ([]byte, error)
