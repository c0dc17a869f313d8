package jobboard

import (
	"strings"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/marked"
	"jobboard.example/jobboard.git/Clients/go/internal/wire"
)

const (
	// markKey says that a job's limit of failures is the default, which counts from the job's last new step.
	markKey = "max_failures_is_default"
	// unmarkedTime is how long a client leaves it out after a node has refused it.
	unmarkedTime = time.Minute
)

func init() {
	marked.JSON = func(job any) ([]byte, error) { return pointer(job.(NewJob)).marshal(true) }
}

// withMarks sends a request with new jobs, and again without their marks if the node is too old for them.
// isRepeatable says that it does no harm if an earlier copy was applied.
func (c *cluster) withMarks(isRepeatable bool, send func(isMarked bool) error) error {
	if refused := c.markRefused.Load(); refused != nil && time.Since(*refused) < unmarkedTime {
		return send(false)
	}
	err := send(true)
	if err == nil {
		return nil
	}
	refusal := kindOf(err)
	if !refusal.Has(wire.InvalidArgument) || !strings.HasSuffix(refusal.Key, markKey) {
		return err
	}
	c.markRefused.Store(pointer(time.Now()))
	if refusal.MayHaveActed() && !isRepeatable {
		return wire.NewError(wire.Unavailable, "the answer was lost, and an older node can't repeat it").After(true).Public()
	}
	return send(false)
}

// countedFailures returns the failures that count towards the job's limit and its backoff.
func (j *JobInfo) countedFailures() int {
	if j.MaxFailuresIsDefault {
		return j.Failures - j.OvercomeFailures
	}
	return j.Failures
}
