package jobboard

import (
	"context"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/expect"
)

// behindSmallProxy performs the operations at an address that answers 413, if isLost only after a 502.
func behindSmallProxy(t *testing.T, isLost bool, ops ...*operation) {
	var requests atomic.Int32
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if requests.Add(1) == 1 && isLost {
			w.WriteHeader(http.StatusBadGateway)
			return
		}
		w.WriteHeader(http.StatusRequestEntityTooLarge)
	}))
	defer proxy.Close()
	client, err := NewClient(Config{URLs: []string{proxy.URL}, Timeout: time.Minute})
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	exchange{cluster: client.cluster, end: time.Now().Add(time.Minute)}.perform(context.Background(), ops)
}

func TestAProxysRefusalLeavesTheOutcomeOfAnEarlierAttemptUnknown(t *testing.T) {
	op := &operation{body: []byte("{}")}
	behindSmallProxy(t, true, op)
	expect.Equal(t, []any{op.Err.Code, op.Err.Outcome}, []any{ErrTooLarge, OutcomeUnknown})
}

func TestAnExchangeThatAProxyRefusesIsSplitWithoutRepeatingWhatDoesHarmTwice(t *testing.T) {
	post := &operation{body: []byte("{}")}
	signal := &operation{body: []byte("{}"), needsKey: true}
	behindSmallProxy(t, true, post, signal)
	expect.Equal(t, []any{post.Err.Code, post.Err.Outcome}, []any{ErrTooLarge, OutcomeUnknown})
	expect.Equal(t, []any{signal.Err.Code, signal.Err.Outcome}, []any{ErrUnavailable, OutcomeUnknown})
}
