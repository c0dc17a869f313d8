package transport

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"sync"
	"testing"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/expect"
	"jobboard.example/jobboard.git/Clients/go/internal/wire"
)

func TestEachCallGetsItsOwnOutcomeWhileOthersGiveUp(t *testing.T) {
	// The operations are written as outcomes, and come back as they are.
	echo := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var body struct{ Operations json.RawMessage }
		if json.NewDecoder(r.Body).Decode(&body) == nil {
			_, _ = w.Write(body.Operations)
		}
	}))
	defer echo.Close()
	decode := func(data []byte) (outcomes []Outcome, err error) {
		err = json.Unmarshal(data, &outcomes)
		return outcomes, err
	}
	c := New(Settings{URLs: []string{echo.URL}, Timeout: time.Minute, Log: expect.Quiet, DecodeOutcomes: decode}, &Credentials{})
	defer c.Close()
	var callers sync.WaitGroup
	for caller := range 32 {
		callers.Add(1)
		go func() {
			defer callers.Done()
			for round := range 50 {
				number := 100*caller + round
				givesUp := (caller+round)%4 == 0
				ctx, cancel := context.WithCancel(context.Background())
				if givesUp {
					go cancel()
				}
				got := c.Share(ctx, &Operation{Body: fmt.Appendf(nil, `{"lost_signals":%d}`, number), PrefersKey: true})
				cancel()
				if !(givesUp && got.Err.Has(wire.Interrupted)) && (got.Err != nil || got.LostSignals != number) {
					t.Error(number, got.LostSignals, got.Err)
				}
			}
		}()
	}
	callers.Wait()
}
