package jobboard

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// maxCalls are in flight at once, apart from waits, shared exchanges and a worker's claims and heartbeats.
const maxCalls = 64

// cluster is what the clients of all boards share.
type cluster struct {
	timeout     time.Duration
	log         *slog.Logger
	traceparent func(context.Context) string
	credentials *credentials
	nodes       *nodes
	// transport is used without an http.Client and has no Proxy, so neither a redirect nor HTTP_PROXY can divert a token.
	transport *http.Transport
	numbering numbering
	queue     queue
	// surveying admits one survey at a time.
	surveying chan struct{}
	results   results
	// calls admits maxCalls. isDown is set if the last of them found no node.
	calls  chan struct{}
	isDown atomic.Bool

	readPace, writePace sharedPace
	// uploading counts the bytes of the large bodies in flight, and uploadRate is the last one's, in bytes per second.
	uploading, uploadRate atomic.Int64
	// A proxy may ignore or refuse "Expect: 100-continue". These are set once it was met, and once it was refused.
	meetsExpect, refusesExpect atomic.Bool

	// markRefused is when a node last refused the mark of a default limit.
	markRefused atomic.Pointer[time.Time]

	// life ends when the client is closed. mu orders that with the start of work that Close waits for.
	life context.Context
	end  context.CancelCauseFunc
	mu   sync.RWMutex
	work sync.WaitGroup
}

func newCluster(config Config, urls []string, credentials *credentials) *cluster {
	c := &cluster{
		timeout: config.Timeout, log: config.Logger, traceparent: config.Traceparent, credentials: credentials,
		nodes: newNodes(urls, config.Logger), surveying: make(chan struct{}, 1),
		results: results{watches: map[string]*watch{}}, calls: make(chan struct{}, maxCalls),
	}
	c.life, c.end = context.WithCancelCause(context.Background())
	dialer := &dialer{Dialer: net.Dialer{Timeout: c.timeout}, credentials: credentials}
	c.transport = &http.Transport{
		DialContext:         dialer.dial,
		DialTLSContext:      dialer.dialTLS,
		DisableCompression:  true,
		MaxIdleConnsPerHost: 2 * maxCalls,
		IdleConnTimeout:     20 * time.Second,
		WriteBufferSize:     32 << 10,
	}
	return c
}

// enter begins work that close waits for, unless the client is closed. The caller ends it with c.work.Done.
func (c *cluster) enter() bool {
	c.mu.RLock()
	defer c.mu.RUnlock()
	if c.life.Err() != nil {
		return false
	}
	c.work.Add(1)
	return true
}

// join is enter for work with a context, which then also ends with the client.
func (c *cluster) join(ctx context.Context) (joined context.Context, leave func(), err *Error) {
	if !c.enter() {
		return nil, nil, interrupted(c.life)
	}
	joined, cancel := context.WithCancelCause(ctx)
	stop := context.AfterFunc(c.life, func() { cancel(ErrClosed) })
	return joined, func() { stop(); cancel(nil); c.work.Done() }, nil
}

// inTurn makes a call once fewer than maxCalls are in flight. Time in a queue that moves doesn't count towards its timeout.
func (c *cluster) inTurn(ctx context.Context, call func() *Error) *Error {
	since := time.Now()
	select {
	case c.calls <- struct{}{}:
		defer func() { <-c.calls }()
	case <-ctx.Done():
		return interrupted(ctx)
	}
	if c.isDown.Load() && time.Since(since) > c.timeout {
		return c.unsent()
	}
	err := call()
	if !err.has(ErrInterrupted) {
		c.isDown.Store(err.has(ErrUnavailable) && err.Reason != "archive")
	}
	return err
}

// call is send in its turn.
func (c *cluster) call(ctx context.Context, r *request) error {
	return c.inTurn(ctx, func() *Error { return c.send(ctx, r) }).orNil()
}

func (c *cluster) unsent() *Error {
	return newError(ErrUnavailable, "the call was not sent, since no node answered within %v", c.timeout)
}

func (c *cluster) close() {
	c.closeSequences()
	c.mu.Lock()
	c.end(ErrClosed)
	c.mu.Unlock()
	c.work.Wait()
	c.transport.CloseIdleConnections()
}

type reply struct {
	status                int
	body                  []byte
	history, node, leader string
	location              string
	isSick, isReplayed    bool
}

// release lets another answer use the body's memory. What was decoded from it has its own.
func (r *reply) release() {
	if len(r.body) <= maxKeptBuffer {
		answerBuffers.Put(bytes.NewBuffer(r.body[:0]))
	}
	r.body = nil
}

// sessionToken is in the path of a heartbeat. A redirect may repeat it there, or in the query of a login page.
var sessionToken = regexp.MustCompile(`/sessions/[^/?]+`)

const badCertificate = "certificate"

func noReply(cause error) *Error {
	var certificate *tls.CertificateVerificationError
	switch {
	case errors.As(cause, &certificate):
		err := newError(ErrUnavailable, "bad certificate: %v; is the CA file missing or wrong?", certificate.Err)
		err.Reason = badCertificate
		return err
	case errors.As(cause, &tls.RecordHeaderError{}):
		return newError(ErrUnavailable, "the answer is not TLS; is TLS turned on at this port?")
	case errors.Is(cause, context.DeadlineExceeded):
		return newError(ErrUnavailable, "timed out")
	}
	return newError(ErrUnavailable, "%v", cause)
}

// read decodes a successful answer into target, if there is one, and otherwise returns the error.
func (r *reply) read(url string, target any) *Error {
	var problem struct{ Error *Error }
	switch {
	case r.status/100 == 2:
		if r.status == http.StatusNoContent && target == nil {
			return nil
		}
		if target == nil {
			target = &struct{}{}
		}
		if decodeAnswer(r.body, target) == nil {
			return nil
		}
	case json.Unmarshal(r.body, &problem) == nil && problem.Error != nil && problem.Error.Code != "":
		return problem.Error
	case r.status == http.StatusGatewayTimeout:
		const text = "HTTP status 504 from a proxy; its node is silent, or its read timeout is too short"
		return newError(ErrUnavailable, text).after(true)
	case r.status == http.StatusRequestTimeout || r.status == http.StatusTooManyRequests || r.status >= 500:
		return newError(ErrUnavailable, "HTTP status %d from a proxy", r.status).after(true)
	case r.status == http.StatusRequestEntityTooLarge:
		err := newError(ErrTooLarge, "the request is too large for the proxy at %s", url)
		err.Reason = refusedByProxy
		return err
	case r.status/100 == 3 && r.location != "":
		const text = "%s redirects to %.200q with HTTP status %d; redirects are not followed, so correct the URL or the proxy"
		target, _, _ := strings.Cut(sessionToken.ReplaceAllString(r.location, "/sessions/<token>"), "?")
		return newError(ErrBadAnswer, text, url, target, r.status).after(true)
	case r.status == 401 || r.status == 403 || r.status == 404 || r.status == 405:
		const text = "a proxy or another server at %s has refused the request with HTTP status %d"
		return newError(ErrBadAnswer, text, url, r.status).after(true)
	}
	const text = "%s sent HTTP status %d without a jobboard answer; is it a node's HTTP port?"
	return newError(ErrBadAnswer, text, url, r.status).after(true)
}
