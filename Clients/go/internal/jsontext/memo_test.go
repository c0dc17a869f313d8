package jsontext

import (
	"encoding/json"
	"testing"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/expect"
)

type embedded struct{ List []int }

type nested struct {
	embedded
	Any     any
	Map     map[string][1]*string
	Raw     json.RawMessage
	Time    time.Time
	Missing []int
}

func TestAMemoGivesEqualValuesThatShareNothing(t *testing.T) {
	data := []byte(`{"List":[1],"Any":[{"a":1},[]],"Map":{"a":["b"]},"Raw":[1],"Time":"2030-01-02T03:04:05Z"}`)
	var want nested
	expect.Equal(t, Decode(data, &want), nil)
	var memo Memo
	for range 3 {
		var got nested
		expect.Equal(t, memo.Decode(data, &got), nil)
		expect.Equal(t, got, want)
		got.List[0], got.Any.([]any)[0].(map[string]any)["a"], *got.Map["a"][0], got.Raw[1] = 2, 2, "c", '2'
		// It isn't read again.
		clear(data)
	}
}

// greedy takes the bytes away.
type greedy struct{ size int }

func (g *greedy) UnmarshalJSON(data []byte) error {
	g.size = len(data)
	clear(data)
	return nil
}

func TestAMemoDecodesAgainIfTheTargetMakesADifference(t *testing.T) {
	data := []byte(`{"a":1}`)
	var memo Memo
	empty, filled, own := map[string]int(nil), map[string]int{"b": 2}, greedy{}
	for _, target := range []any{&own, &empty, &filled} {
		expect.Equal(t, memo.Decode(data, target), nil)
	}
	expect.Equal(t, []any{own.size, empty, filled}, []any{7, map[string]int{"a": 1}, map[string]int{"a": 1, "b": 2}})
	expect.Equal(t, memo.Decode(data, new(string)) != nil, true)
}
