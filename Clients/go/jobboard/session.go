package jobboard

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/jsontext"
	"jobboard.example/jobboard.git/Clients/go/internal/transport"
	"jobboard.example/jobboard.git/Clients/go/internal/wire"
	"jobboard.example/jobboard.git/Clients/go/internal/worker"
)

const (
	// checkInterval is the pace of heartbeats while there are claims, so that a handler soon learns of a cancel.
	checkInterval = time.Second
	// strayTime is how long the answer to a claim may take before it counts as lost.
	strayTime = 4 * time.Second
)

// session owns a worker's claims. When the cluster's session ends, the next claim opens another.
type session struct {
	cluster *cluster
	config  *WorkerConfig
	current atomic.Pointer[ledger]

	// Only open writes these, and one call of it runs at a time. who is final once a session has been opened.
	who                      string
	hasStarted, isRegistered bool

	mu sync.Mutex
	// unclosed has the tokens of sessions that were given up, and may still own claims.
	unclosed []string
}

// open returns a live session.
func (s *session) open(ctx context.Context) (*ledger, *wire.Error) {
	if s.who == "" {
		if err := s.findName(ctx); err != nil {
			return nil, err
		}
	}
	l := s.live()
	if l == nil {
		var answer struct{ Token string }
		sent := time.Now()
		body := jsontext.Object{}.String("who", s.who).Int("ttl_ms", wire.Milliseconds(s.config.TTL)).End()
		r := &transport.Request{Method: http.MethodPost, Path: "/v1/sessions", Body: body, Answer: &answer}
		if err := s.cluster.Send(ctx, r); err != nil {
			return nil, err
		}
		l = newLedger(answer.Token, sent.Add(s.config.TTL))
		s.hasStarted, s.isRegistered = true, false
		s.current.Store(l)
	}
	if !s.isRegistered {
		if err := s.register(ctx, l); err != nil {
			s.notice(l, err)
			return nil, err
		}
		s.isRegistered = true
	}
	return l, nil
}

func (s *session) findName(ctx context.Context) *wire.Error {
	var caller struct {
		Prefix string `json:"who_prefix"`
	}
	s.who = s.config.Who
	if s.who == "" {
		if s.cluster.HasToken() {
			r := &transport.Request{Method: http.MethodGet, Path: "/v1/whoami", Answer: &caller}
			if err := s.cluster.Send(ctx, r); err != nil {
				return err
			}
		}
		host, _ := os.Hostname()
		s.who = caller.Prefix + strings.TrimPrefix(fmt.Sprintf("%s:%d", host, os.Getpid()), caller.Prefix)
	}
	return nil
}

func (s *session) boards() []string { return slices.Sorted(maps.Keys(s.config.Boards)) }

// register lists the worker for operators.
func (s *session) register(ctx context.Context, l *ledger) *wire.Error {
	host, _ := os.Hostname()
	details := map[string]any{"host": host, "pid": os.Getpid(), "boards": s.boards(), "concurrency": s.config.Concurrency}
	body := jsontext.Object{}.String("session", l.token).Raw("details", jsontext.Must(details))
	if len(s.config.Boards) == 1 {
		body = body.String("board", s.boards()[0])
	}
	path := "/v1/entities/worker/" + url.PathEscape(s.who)
	return s.cluster.Send(ctx, &transport.Request{Method: http.MethodPut, Path: path, Body: body.End()})
}

// live returns the current session, or nil.
func (s *session) live() *ledger {
	l := s.current.Load()
	if l != nil && l.timeLeft(time.Now()) <= 0 {
		s.end(l, "no heartbeat was answered in time")
		return nil
	}
	return l
}

// notice takes the error of a request that has named the session.
func (s *session) notice(l *ledger, err *wire.Error) {
	if err.Has(wire.SessionExpired) {
		s.end(l, err.Message)
	}
}

func (s *session) end(l *ledger, reason string) {
	s.current.CompareAndSwap(l, nil)
	lost, isFirst := l.end()
	if !isFirst {
		return
	}
	s.mu.Lock()
	// Older ones have long expired.
	s.unclosed = append(s.unclosed[max(len(s.unclosed)-7, 0):], l.token)
	s.mu.Unlock()
	if reason != "" {
		s.cluster.Log.Warn("the worker's session has ended", "who", s.who, "reason", reason, "claims", len(lost))
	}
	for _, r := range lost {
		r.cancel(ErrClaimLost)
	}
}

// keep sends heartbeats until ctx ends.
func (s *session) keep(ctx context.Context) {
	quarter := s.config.TTL / 4
	interval := min(quarter, checkInterval)
	var woke time.Time
	sent := time.Now()
	for transport.Sleep(ctx, max(interval-time.Since(woke), interval/10)) {
		woke = time.Now()
		if l := s.live(); l != nil && (l.needsCheck() || woke.Sub(sent)+interval > quarter) {
			sent = woke
			if beat, _ := s.beat(ctx, l); beat != nil {
				s.abandon(ctx, l.takeStrays(beat, time.Now(), min(quarter, strayTime)))
			}
		}
		s.closeUnclosed(ctx, quarter)
	}
}

// recover abandons at once what a claim without an answer may have got, so that the next claim can have it.
func (s *session) recover(ctx context.Context, l *ledger) *wire.Error {
	beat, err := s.beat(ctx, l)
	if beat != nil {
		s.abandon(ctx, l.takeStrays(beat, time.Now(), 0))
	}
	return err
}

// abandon leaves what it has no time for to a later heartbeat.
func (s *session) abandon(ctx context.Context, strays []*worker.Ending) {
	var ops []*transport.Operation
	for _, stray := range strays[:min(len(strays), wire.MaxOperations)] {
		ops = append(ops, &transport.Operation{Body: stray.Body})
	}
	end := time.Now().Add(s.config.TTL / 4)
	ctx, cancel := context.WithDeadline(ctx, end)
	defer cancel()
	s.cluster.Perform(ctx, s.who, "", end, ops)
}

// beat sends a heartbeat, and stops the handlers whose claims it lacks. It returns the answer, if there is one.
func (s *session) beat(ctx context.Context, l *ledger) (*heartbeat, *wire.Error) {
	// The heartbeat may be older than any claim that is not known yet.
	known := l.known()
	sent := time.Now()
	ttl := s.config.TTL
	answer := &heartbeat{}
	r := &transport.Request{Method: http.MethodPut, Path: "/v1/sessions/" + l.token, Answer: answer}
	r.Limit = min(ttl/4, 3*time.Second)
	// Short, so that `sent` stays close to the attempt that is answered.
	r.Timeout = max(min(l.timeLeft(sent), ttl/2), time.Millisecond)
	err := s.cluster.Send(ctx, r)
	if err.Has(wire.SessionExpired) || err.IsDenied() {
		s.end(l, err.Message)
	}
	if s.live() != l || err != nil {
		return nil, err
	}
	l.renew(sent.Add(ttl))
	for _, fence := range answer.Fences {
		delete(known, fence)
	}
	for _, lost := range known {
		lost.cancel(ErrClaimLost)
	}
	return answer, nil
}

// close abandons all claims, which doesn't count as a failure. If no node answers, the session expires instead.
func (s *session) close(ctx context.Context) {
	if l := s.current.Load(); l != nil {
		s.end(l, "")
	}
	s.closeUnclosed(ctx, min(s.cluster.Timeout, worker.LastReports))
}

func (s *session) closeUnclosed(ctx context.Context, timeout time.Duration) {
	s.mu.Lock()
	tokens := slices.Clone(s.unclosed)
	s.mu.Unlock()
	for _, token := range slices.Backward(tokens) {
		err := s.cluster.Send(ctx, &transport.Request{Method: http.MethodDelete, Path: "/v1/sessions/" + token, Timeout: timeout})
		if err.IsTransient() || err.Has(wire.Interrupted) {
			return
		}
		s.mu.Lock()
		s.unclosed = slices.DeleteFunc(s.unclosed, func(each string) bool { return each == token })
		s.mu.Unlock()
	}
}
