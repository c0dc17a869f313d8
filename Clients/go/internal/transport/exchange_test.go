package transport

import (
	"context"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/expect"
	"jobboard.example/jobboard.git/Clients/go/internal/wire"
)

// behindSmallProxy performs the operations at an address that answers 413, if isLost only after a 502.
func behindSmallProxy(t *testing.T, isLost bool, ops ...*Operation) {
	var requests atomic.Int32
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if requests.Add(1) == 1 && isLost {
			w.WriteHeader(http.StatusBadGateway)
			return
		}
		w.WriteHeader(http.StatusRequestEntityTooLarge)
	}))
	defer proxy.Close()
	c := New(Settings{URLs: []string{proxy.URL}, Timeout: time.Minute, Log: expect.Quiet}, &Credentials{})
	defer c.Close()
	exchange{cluster: c, end: time.Now().Add(time.Minute)}.perform(context.Background(), ops)
}

func TestAProxysRefusalLeavesTheOutcomeOfAnEarlierAttemptUnknown(t *testing.T) {
	op := &Operation{Body: []byte("{}")}
	behindSmallProxy(t, true, op)
	expect.Equal(t, []any{op.Err.Code, op.Err.Outcome}, []any{wire.TooLarge, wire.OutcomeUnknown})
}

func TestAnExchangeThatAProxyRefusesIsSplitWithoutRepeatingWhatDoesHarmTwice(t *testing.T) {
	post := &Operation{Body: []byte("{}")}
	signal := &Operation{Body: []byte("{}"), NeedsKey: true}
	behindSmallProxy(t, true, post, signal)
	expect.Equal(t, []any{post.Err.Code, post.Err.Outcome}, []any{wire.TooLarge, wire.OutcomeUnknown})
	expect.Equal(t, []any{signal.Err.Code, signal.Err.Outcome}, []any{wire.Unavailable, wire.OutcomeUnknown})
}
