package transport

import (
	"strconv"
	"testing"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/expect"
)

func TestCallsBeginAtTheLeaderUnlessItIsSilentOrHasFailed(t *testing.T) {
	n := newNodes([]string{"a", "b", "c"}, expect.Quiet)
	now := time.Now()
	for i, each := range n.all {
		answer := &reply{status: 200, history: "1.2.3.0.5.3", node: strconv.Itoa(i), leader: "2"}
		n.identify(each, answer)
		n.meet(each, answer)
	}
	first := func(prefersLeader bool, later time.Duration) string {
		chosen, _ := n.first(prefersLeader, now.Add(later))
		return chosen.url
	}
	expect.Equal(t, []string{first(true, 0), first(false, 0)}, []string{"c", "a"})
	n.begin(n.all[2], 0, now)
	expect.Equal(t, []string{first(true, time.Millisecond), first(true, time.Second)}, []string{"c", "a"})
	n.unanswered(n.all[0], now, now.Add(time.Second))
	expect.Equal(t, first(true, time.Second), "b")
	n.identify(n.all[2], &reply{node: "2"})
	n.failed(n.all[2], now)
	expect.Equal(t, []string{first(true, time.Second), first(true, time.Minute)}, []string{"b", "c"})
}

func TestOnlyABusyClientOpensASequenceAndARefusalStopsIt(t *testing.T) {
	var n numbering
	now := time.Now()
	opened := 0
	for i := 1; i <= busyExchanges+1; i++ {
		if _, shouldOpen := n.take(false, now); shouldOpen {
			opened = i
		}
	}
	expect.Equal(t, opened, busyExchanges+1)
	n.release(&sequence{usableUntil: now.Add(time.Second)})
	n.refused(now)
	s, shouldOpen := n.take(true, now.Add(2*time.Second))
	expect.Equal(t, []any{s == nil, shouldOpen, n.open}, []any{true, false, 0})
}
