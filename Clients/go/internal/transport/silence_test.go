package transport

import (
	"context"
	"net"
	"strings"
	"testing"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/expect"
)

func TestAnAttemptLastsWhileItsBytesFlowButNotIfTheyTrickle(t *testing.T) {
	began := time.Now()
	seconds := func(moment time.Time) int { return int(moment.Sub(began).Seconds()) }
	flowing := progress{began: began, wait: time.Second, limit: 3 * time.Second}
	trickling := flowing
	upload := progress{began: began, limit: 3 * time.Second, size: 4 << 20, backlog: 4 << 20}
	expect.Equal(t, seconds(upload.suspectFrom(time.Second, 0)), 21)
	upload.owesInterim = true
	expect.Equal(t, []int{seconds(flowing.suspectFrom(time.Second, 0)), seconds(flowing.deadline())}, []int{2, 4})
	for i := range time.Duration(31) {
		flowing.receive(250_000, began.Add(i*time.Second))
		trickling.receive(8, began.Add(i*time.Second))
	}
	expect.Equal(t, []int{seconds(flowing.suspectFrom(0, 0)), seconds(flowing.deadline())}, []int{33, 33})
	expect.Equal(t, seconds(trickling.deadline()), 3)
	expect.Equal(t, []int{seconds(upload.suspectFrom(time.Second, 0)), seconds(upload.deadline())}, []int{1, 3})
	upload.acceptedAt = began
	expect.Equal(t, []int{seconds(upload.suspectFrom(0, 0)), seconds(upload.suspectFrom(0, 8<<20))}, []int{20, 2})
	expect.Equal(t, seconds(upload.deadline()), 67)
}

func TestASickNodeIsAvoidedForAWhileUnlessTheOthersFail(t *testing.T) {
	n := newNodes([]string{"a", "b", "c"}, expect.Quiet)
	now := time.Now()
	a := n.all[0]
	b := n.all[1]
	c := n.all[2]
	a.id = "1"
	n.leader = "1"
	first := func(later time.Duration) string {
		chosen, _ := n.first(true, now.Add(later))
		return chosen.url
	}
	n.sick(a, now)
	expect.Equal(t, []string{first(time.Second), first(time.Minute)}, []string{"b", "a"})
	copies := []*node{n.forCopy([]*node{c}, now), n.forCopy([]*node{c, b}, now), n.forCopy([]*node{c, b, a}, now)}
	expect.Equal(t, copies, []*node{b, a, b})
	expect.Equal(t, []string{n.failed(b, now).url, n.failed(c, now).url, first(time.Second)}, []string{"c", "a", "a"})
}

func TestAHostIsReachedAtItsLastAddressWhileItsLookUpHangsOrFails(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	for _, hangs := range []bool{true, false} {
		life, end := context.WithCancel(context.Background())
		defer end()
		d := &dialer{life: life}
		d.Resolver = &net.Resolver{PreferGo: true, Dial: func(ctx context.Context, _, _ string) (net.Conn, error) {
			if hangs {
				<-ctx.Done()
			}
			return nil, net.ErrClosed
		}}
		d.known.Store("node.example:1", listener.Addr().String())
		connection, err := d.dial(context.Background(), "tcp", "node.example:1")
		if err != nil {
			t.Fatal(err)
		}
		connection.Close()
	}
}

func TestARedirectIsNamedWithoutASessionsToken(t *testing.T) {
	err := (&reply{status: 308, location: "https://x/v1/sessions/secret?next=secret"}).read("a", nil)
	expect.Equal(t, strings.Contains(err.Message, `"https://x/v1/sessions/<token>"`), true)
}

func TestTwoUploadsThatShareASlowLinkGetNoThird(t *testing.T) {
	began := time.Now()
	silent := progress{began: began, limit: 3 * time.Second, size: 900_000, backlog: 900_000}
	uploading := silent
	uploading.acceptedAt = began
	bothAtOneMegabit := began.Add(transferTime(2*uploading.size, 125_000))
	expect.Equal(t, uploading.nextCopyFrom(&uploading, time.Second).After(bothAtOneMegabit), true)
	expect.Equal(t, uploading.nextCopyFrom(&silent, time.Second), uploading.suspectFrom(time.Second, 0))
}
