package history

import (
	"testing"
	"time"
)

// name.began.mark.generation.configuration.voters
const ours, grown, restored, other, alone = "1.9.7.0.5.3", "1.9.7.0.8.5", "1.9.7.1.5.3", "1.10.8.0.5.3", "1.10.8.0.1.1"

func observations(texts ...string) (all []Observation) {
	for i, text := range texts {
		if h, ok := Parse(text); ok {
			all = append(all, Observation{URL: string(rune('a' + i)), History: h})
		}
	}
	return all
}

func TestWhichClusterAClientUses(t *testing.T) {
	for name, each := range map[string]struct {
		before, now []Observation
		want        string
	}{
		"the majority at first":         {nil, observations(alone, ours, ours), ours},
		"its own after it has grown":    {observations(ours), observations(grown), grown},
		"its own while that is alive":   {observations(ours, ours, ours), observations(restored, ours, ours), ours},
		"a restore in its place":        {observations(ours, ours, ours), observations(restored, restored, ""), restored},
		"a new cluster in its place":    {observations(ours, ours, ours), observations(other, other, other), other},
		"no smaller one":                {observations(ours, ours, ours), observations(alone, "", ""), ours},
		"none at another address":       {observations(ours), observations("", other, other), ours},
		"no restore that ran beside it": {observations(ours, ours, restored), observations("", "", restored), ours},
	} {
		pin := NewPin()
		pin.Decide(each.before)
		pin.Decide(each.now)
		if pin.History.Text != each.want {
			t.Errorf("%s: got %s", name, pin.History.Text)
		}
	}
}

func TestANodeWithoutAHistoryIsNoOtherCluster(t *testing.T) {
	pin := NewPin()
	blank := observations("1.0.0.0.0.3")[0].History
	young := time.UnixMilli(10)
	old := time.UnixMilli(5000)
	pin.Decide(observations(ours))
	if !pin.IsNewNode("b", blank, young) || !pin.IsNewNode("a", blank, old) {
		t.Error("a node of a new cluster, or an emptied one, is taken for another cluster")
	}
	if pin.IsNewNode("b", blank, old) || pin.IsNewNode("a", observations(other)[0].History, young) {
		t.Error("another cluster is taken for a new node")
	}
}

func TestASurveyIsSettledByAMajority(t *testing.T) {
	if !IsSettled(observations(ours, ours), 1) || IsSettled(observations(ours), 2) || IsSettled(observations(ours, other), 1) {
		t.Fail()
	}
}
