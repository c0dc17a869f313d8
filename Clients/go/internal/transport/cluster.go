// Package transport gets a request to a cluster and its answer back. It chooses among the nodes, sends copies while one is
// silent, and lets concurrent operations share an exchange. Its retries have no second effect.
package transport

import (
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

	"jobboard.example/jobboard.git/Clients/go/internal/wire"
)

// maxCalls are in flight at once, apart from waits, shared exchanges and a worker's claims and heartbeats.
const maxCalls = 64

// Settings is what a [Cluster] is made with.
type Settings struct {
	URLs      []string
	Timeout   time.Duration
	Log       *slog.Logger
	UserAgent string
	// DecodeOutcomes reads the answer to an exchange.
	DecodeOutcomes func(data []byte) ([]Outcome, error)
}

// Cluster has the connections to one cluster, and what is known of its nodes.
type Cluster struct {
	Settings
	credentials *Credentials
	nodes       *nodes
	// transport is used without an http.Client and has no Proxy, so neither a redirect nor HTTP_PROXY can divert a token.
	transport *http.Transport
	dialer    *dialer
	numbering numbering
	queue     queue
	// surveying admits one survey at a time.
	surveying chan struct{}
	// calls admits maxCalls. isDown is set if the last of them found no node.
	calls  chan struct{}
	isDown atomic.Bool

	readPace, writePace sharedPace
	// uploading counts the bytes of the large bodies in flight, and uploadRate is the last one's, in bytes per second.
	uploading, uploadRate atomic.Int64
	// A proxy may ignore or refuse "Expect: 100-continue". These are set once it was met, and once it was refused.
	meetsExpect, refusesExpect atomic.Bool

	// Life ends when the client is closed. mu orders that with the start of work that Close waits for.
	Life context.Context
	end  context.CancelCauseFunc
	mu   sync.RWMutex
	work sync.WaitGroup
}

// New connects at the first request.
func New(settings Settings, credentials *Credentials) *Cluster {
	c := &Cluster{
		Settings: settings, credentials: credentials, nodes: newNodes(settings.URLs, settings.Log),
		surveying: make(chan struct{}, 1), calls: make(chan struct{}, maxCalls),
	}
	c.Life, c.end = context.WithCancelCause(context.Background())
	c.dialer = &dialer{Dialer: net.Dialer{Timeout: c.Timeout}, credentials: credentials, life: c.Life}
	c.transport = &http.Transport{
		DialContext:         c.dialer.dial,
		DialTLSContext:      c.dialer.dialTLS,
		DisableCompression:  true,
		MaxIdleConnsPerHost: 2 * maxCalls,
		IdleConnTimeout:     20 * time.Second,
		WriteBufferSize:     32 << 10,
	}
	return c
}

// Enter begins work that Close waits for, unless the client is closed. The caller ends it with Leave.
func (c *Cluster) Enter() bool {
	c.mu.RLock()
	defer c.mu.RUnlock()
	if c.Life.Err() != nil {
		return false
	}
	c.work.Add(1)
	return true
}

// Leave ends what Enter has begun.
func (c *Cluster) Leave() { c.work.Done() }

// HasToken reports whether requests carry one.
func (c *Cluster) HasToken() bool { return c.credentials.token.get() != "" }

// join is Enter for work with a context, which then also ends with the client.
func (c *Cluster) join(ctx context.Context) (joined context.Context, leave func(), err *wire.Error) {
	if !c.Enter() {
		return nil, nil, wire.Interruption(c.Life)
	}
	joined, cancel := context.WithCancelCause(ctx)
	stop := context.AfterFunc(c.Life, func() { cancel(wire.ErrClosed) })
	return joined, func() { stop(); cancel(nil); c.work.Done() }, nil
}

type withoutWrites struct{}

// WithoutWrites returns a context with which only reads are sent.
func WithoutWrites(ctx context.Context) context.Context {
	return context.WithValue(ctx, withoutWrites{}, true)
}

func checkWrite(ctx context.Context) *wire.Error {
	if ctx.Value(withoutWrites{}) == nil {
		return nil
	}
	return wire.NewError(wire.Forbidden, "a handler can't write while its jobs are being checked")
}

// inTurn makes a call once fewer than maxCalls are in flight. Time in a queue that moves doesn't count towards its timeout.
func (c *Cluster) inTurn(ctx context.Context, call func() *wire.Error) *wire.Error {
	since := time.Now()
	select {
	case c.calls <- struct{}{}:
		defer func() { <-c.calls }()
	case <-ctx.Done():
		return wire.Interruption(ctx)
	}
	if c.isDown.Load() && time.Since(since) > c.Timeout {
		return c.unsent()
	}
	err := call()
	if !err.Has(wire.Interrupted) {
		c.isDown.Store(err.Has(wire.Unavailable) && err.Reason != "archive")
	}
	return err
}

// Call is Send in its turn.
func (c *Cluster) Call(ctx context.Context, r *Request) error {
	return c.inTurn(ctx, func() *wire.Error { return c.Send(ctx, r) }).Public()
}

func (c *Cluster) unsent() *wire.Error {
	return wire.NewError(wire.Unavailable, "the call was not sent, since no node answered within %v", c.Timeout)
}

func (c *Cluster) Close() {
	c.closeSequences()
	c.mu.Lock()
	c.end(wire.ErrClosed)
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
	answerBuffers.Put(r.body)
	r.body = nil
}

// sessionToken is in the path of a heartbeat. A redirect may repeat it there, or in the query of a login page.
var sessionToken = regexp.MustCompile(`/sessions/[^/?]+`)

func noReply(cause error) *wire.Error {
	var certificate *tls.CertificateVerificationError
	switch {
	case errors.As(cause, &certificate):
		err := wire.NewError(wire.Unavailable, "bad certificate: %v; is the CA file missing or wrong?", certificate.Err)
		err.Reason = wire.BadCertificate
		return err
	case errors.As(cause, &tls.RecordHeaderError{}):
		return wire.NewError(wire.Unavailable, "the answer is not TLS; is TLS turned on at this port?")
	case errors.Is(cause, context.DeadlineExceeded):
		return wire.NewError(wire.Unavailable, "timed out")
	}
	return wire.NewError(wire.Unavailable, "%v", cause)
}

// read decodes a successful answer into target, if there is one, and otherwise returns the error.
func (r *reply) read(url string, target any) *wire.Error {
	var problem struct{ Error *wire.Error }
	switch {
	case r.status/100 == 2:
		if r.status == http.StatusNoContent && target == nil {
			return nil
		}
		if target == nil {
			target = &struct{}{}
		}
		decode, isFunction := target.(func([]byte) error)
		if !isFunction {
			decode = func(data []byte) error { return json.Unmarshal(data, target) }
		}
		if decode(r.body) == nil {
			return nil
		}
	case json.Unmarshal(r.body, &problem) == nil && problem.Error != nil && problem.Error.Code != "":
		return problem.Error
	case r.status == http.StatusGatewayTimeout:
		const text = "HTTP status 504 from a proxy; its node is silent, or its read timeout is too short"
		return wire.NewError(wire.Unavailable, text).After(true)
	case r.status == http.StatusRequestTimeout || r.status == http.StatusTooManyRequests || r.status >= 500:
		return wire.NewError(wire.Unavailable, "HTTP status %d from a proxy", r.status).After(true)
	case r.status == http.StatusRequestEntityTooLarge:
		err := wire.NewError(wire.TooLarge, "the request is too large for the proxy at %s", url)
		err.Reason = wire.RefusedByProxy
		return err
	case r.status/100 == 3 && r.location != "":
		const text = "%s redirects to %.200q with HTTP status %d; redirects are not followed, so correct the URL or the proxy"
		target, _, _ := strings.Cut(sessionToken.ReplaceAllString(r.location, "/sessions/<token>"), "?")
		return wire.NewError(wire.BadAnswer, text, url, target, r.status).After(true)
	case r.status == 401 || r.status == 403 || r.status == 404 || r.status == 405:
		const text = "a proxy or another server at %s has refused the request with HTTP status %d"
		return wire.NewError(wire.BadAnswer, text, url, r.status).After(true)
	}
	const text = "%s sent HTTP status %d without a jobboard answer; is it a node's HTTP port?"
	return wire.NewError(wire.BadAnswer, text, url, r.status).After(true)
}
