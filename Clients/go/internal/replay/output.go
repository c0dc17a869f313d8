package replay

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"jobboard.example/jobboard.git/Clients/go/internal/jsontext"
)

// The code outside steps runs again in every run. What it emits is counted, so that a replay can skip the values that are final.

// maxCountsBytes limits the JSON of the counts, and countBytes is kept for each number with its punctuation.
const (
	maxCountsBytes = 16 << 10
	countBytes     = 12
)

// outputCounts counts values by series: a topic in one branch.
type outputCounts struct {
	// final is nil until it is read from the job's last mark.
	final, emitted map[string]int64
	bytes          int
}

func noOutputCounts() outputCounts {
	return outputCounts{final: map[string]int64{}, emitted: map[string]int64{}, bytes: len("{}")}
}

func countSize(series string) int { return len(jsontext.Must(series)) + countBytes }

func (c *Core) counts() *outputCounts {
	o := &c.output
	if o.final != nil {
		return o
	}
	*o = noOutputCounts()
	for _, step := range slices.Backward(c.claim.Steps) {
		if strings.HasPrefix(step.Name, outputMark) && step.State == "done" {
			var final map[string]int64
			// A mark that can't be read only makes values repeat.
			_ = json.Unmarshal(step.Value, &final)
			maps.Copy(o.final, final)
			break
		}
	}
	for series := range o.final {
		o.bytes += countSize(series)
	}
	return o
}

// FinalOutput returns how many values of each series the earlier runs have emitted for good.
func (c *Core) FinalOutput() map[string]int64 { return maps.Clone(c.counts().final) }

// CountOutput takes a value from outside steps, and reports whether it is new. It refuses a series that no mark has room for.
func (c *Core) CountOutput(series string) (isNew, hasRoom bool) {
	o := c.counts()
	if o.emitted[series] == 0 && o.final[series] == 0 {
		if o.bytes+countSize(series) > maxCountsBytes {
			return false, false
		}
		o.bytes += countSize(series)
	}
	o.emitted[series]++
	if isNew = o.emitted[series] > o.final[series]; isNew {
		c.journal.keepRoomForOutputMark(stepOverhead + len(outputMark) + countBytes + o.bytes)
	}
	return isNew, true
}

// HasCountedOutput reports whether the run has emitted outside steps since its last checkpoint.
func (c *Core) HasCountedOutput() bool { return len(c.output.emitted) > 0 }

// RestartOutputCounts is for a checkpoint, since the next run won't pass the code before it.
func (c *Core) RestartOutputCounts() { c.output = noOutputCounts() }

// keepRoomForOutputMark counts the mark that will follow the next record.
func (j *journal) keepRoomForOutputMark(size int) {
	if j.outputMarkBytes == 0 {
		j.count++
	}
	j.bytes += size - j.outputMarkBytes
	j.outputMarkBytes = size
}

// IsReplaying reports whether the run has neither asked for all the settled or attempted steps of its claim, nor begun new work.
// No run asks again for a step inside a finished one, so the steps that the handler's own branch has passed count as asked for.
func (c *Core) IsReplaying(handler *Branch) bool {
	j := c.journal
	for ; len(c.unreplayed) > 0; c.unreplayed = c.unreplayed[1:] {
		name := c.unreplayed[0]
		isPassed := handler.blocked == 0 && 0 < j.places[name] && j.places[name] <= handler.passed.place
		isUnasked := j.step(name).isSettled() && !j.used[name] && !IsInternal(name)
		if (isUnasked || j.isUnaskedAttempt(*j.step(name))) && !isPassed {
			return true
		}
	}
	return false
}

func (c *Core) noteNewWork(name string) {
	if !IsInternal(name) {
		c.unreplayed = nil
	}
}
