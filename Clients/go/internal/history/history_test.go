package history

import (
	"testing"
	"time"
)

// name.began.mark.generation.configuration.voters
const ours, grown, restored, other, alone = "1.9.7.0.5.3", "1.9.7.0.8.5", "1.9.7.1.5.3", "1.10.8.0.5.3", "1.10.8.0.1.1"

func sightings(texts ...string) (all []Sighting) {
	for i, text := range texts {
		if h, ok := Parse(text); ok {
			all = append(all, Sighting{URL: string(rune('a' + i)), History: h})
		}
	}
	return all
}

func TestWhichClusterAClientUses(t *testing.T) {
	for name, each := range map[string]struct {
		before, now []Sighting
		want        string
	}{
		"the majority at first":         {nil, sightings(alone, ours, ours), ours},
		"its own after it has grown":    {sightings(ours), sightings(grown), grown},
		"its own while that is alive":   {sightings(ours, ours, ours), sightings(restored, ours, ours), ours},
		"a restore in its place":        {sightings(ours, ours, ours), sightings(restored, restored, ""), restored},
		"a new cluster in its place":    {sightings(ours, ours, ours), sightings(other, other, other), other},
		"no smaller one":                {sightings(ours, ours, ours), sightings(alone, "", ""), ours},
		"none at another address":       {sightings(ours), sightings("", other, other), ours},
		"no restore that ran beside it": {sightings(ours, ours, restored), sightings("", "", restored), ours},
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
	blank := sightings("1.0.0.0.0.3")[0].History
	young := time.UnixMilli(10)
	old := time.UnixMilli(5000)
	pin.Decide(sightings(ours))
	if !pin.IsNewNode("b", blank, young) || !pin.IsNewNode("a", blank, old) {
		t.Error("a node of a new cluster, or an emptied one, is taken for another cluster")
	}
	if pin.IsNewNode("b", blank, old) || pin.IsNewNode("a", sightings(other)[0].History, young) {
		t.Error("another cluster is taken for a new node")
	}
}

func TestASurveyIsSettledByAMajority(t *testing.T) {
	if !IsSettled(sightings(ours, ours), 1) || IsSettled(sightings(ours), 2) || IsSettled(sightings(ours, other), 1) {
		t.Fail()
	}
}
