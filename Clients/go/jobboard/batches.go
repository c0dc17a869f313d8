package jobboard

import (
	"cmp"
	"slices"
	"strings"

	"jobboard.example/jobboard.git/Clients/go/internal/jsontext"
)

// newStep is a step on its way to the cluster.
type newStep struct {
	name, kind, signal string
	deadline           deadline
	body               []byte
	// board is set for a child, and race names the race that it is in.
	board, race string
}

func stepBody(name, kind string) jsontext.Object {
	return jsontext.Object(nil).String("name", name).String("kind", kind)
}

// stepBatches splits steps into requests, of which there is at least one. Each race has its own. Of the other steps, the
// children come first, board by board.
func stepBatches(steps []newStep) [][]newStep {
	steps = slices.Clone(steps)
	slices.SortStableFunc(steps, func(a, b newStep) int {
		if cmp.Or(a.race, b.race) != "" {
			return strings.Compare(b.race, a.race)
		}
		return strings.Compare(b.board, a.board)
	})
	batches := [][]newStep{nil}
	size := 0
	for _, step := range steps {
		if last := batches[len(batches)-1]; len(last) > 0 {
			isOtherBoard := step.board != "" && step.board != last[0].board
			isFull := len(last) == maxStepsAtOnce || size+len(step.body) > maxValueBytes
			if step.race != last[0].race || (step.race == "" && (isOtherBoard || isFull)) {
				batches = append(batches, nil)
				size = 0
			}
		}
		batches[len(batches)-1] = append(batches[len(batches)-1], step)
		size += len(step.body)
	}
	return batches
}

// withSteps adds a batch to a record.
func withSteps(body jsontext.Object, job *JobInfo, steps []newStep) jsontext.Object {
	items := make([][]byte, len(steps))
	var board, race string
	for i, step := range steps {
		items[i] = step.body
		board = cmp.Or(board, step.board)
		race = step.race
	}
	if board != job.Board {
		body = body.String("child_board", board)
	}
	return body.Flag("first", race != "").Array("steps", items)
}
