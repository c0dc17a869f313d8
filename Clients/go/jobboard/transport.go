package jobboard

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptrace"
	"sync"
	"sync/atomic"
	"time"
)

const mostAnswerBytes = 256 << 20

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
	}
	c.life, c.end = context.WithCancelCause(context.Background())
	dialer := &net.Dialer{Timeout: c.timeout}
	c.transport = &http.Transport{
		DialContext: dialer.DialContext,
		DialTLSContext: func(ctx context.Context, network, address string) (net.Conn, error) {
			secure := tls.Dialer{NetDialer: dialer, Config: &tls.Config{RootCAs: credentials.authorities.get()}}
			return secure.DialContext(ctx, network, address)
		},
		DisableCompression:  true,
		MaxIdleConnsPerHost: 64,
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
}

// attempt sends a request to one address, which has `limit` to answer after any wait that the request asks for.
func (c *cluster) attempt(ctx context.Context, to *node, r *request, token string, limit time.Duration) (*reply, *Error) {
	began := time.Now()
	ctx, cancel := context.WithTimeout(ctx, r.wait+limit)
	defer cancel()
	var connections atomic.Int32
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{GotConn: func(httptrace.GotConnInfo) { connections.Add(1) }})
	body := r.body
	if r.makeBody != nil {
		body = r.makeBody()
	}
	outgoing, err := http.NewRequestWithContext(ctx, r.method, to.url+r.path, bytes.NewReader(body))
	if err != nil {
		return nil, invalid("a name in the request can't be part of a URL")
	}
	outgoing.Header = http.Header{"Accept": {"application/json"}, "User-Agent": {"jobboard-go/" + Version}}
	set := func(name, value string) {
		if value != "" {
			outgoing.Header[name] = []string{value}
		}
	}
	if body != nil {
		set("Content-Type", "application/json")
		set("Jobboard-Steps", "1")
	}
	if token != "" {
		set("Authorization", "Bearer "+token)
	}
	set("Idempotency-Key", r.key)
	if pinned := c.nodes.begin(to, r.wait, began); !r.isSurvey {
		set("Jobboard-Cluster", pinned)
	}
	answer, err := c.roundTrip(outgoing)
	// If a reused connection breaks, net/http sends a request with a key again, although the first copy may have arrived.
	r.wasRepeated = r.wasRepeated || (r.key != "" && connections.Load() > 1)
	if err != nil {
		c.nodes.unanswered(to, began.Add(r.wait), time.Now())
		return nil, noReply(err).after(connections.Load() > 0)
	}
	c.nodes.identify(to, answer)
	return answer, nil
}

func (c *cluster) roundTrip(outgoing *http.Request) (*reply, error) {
	response, err := c.transport.RoundTrip(outgoing)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	body := bytes.NewBuffer(make([]byte, 0, min(max(response.ContentLength, 0), 4<<20)+bytes.MinRead))
	if _, err := body.ReadFrom(io.LimitReader(response.Body, mostAnswerBytes)); err != nil {
		return nil, err
	}
	get := response.Header.Get
	return &reply{response.StatusCode, body.Bytes(), get("Jobboard-Cluster"), get("Jobboard-Node"), get("Jobboard-Leader")}, nil
}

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
	case r.status == http.StatusRequestTimeout || r.status == http.StatusTooManyRequests || r.status >= 500:
		return newError(ErrUnavailable, "HTTP status %d from a proxy", r.status).after(true)
	case r.status == http.StatusRequestEntityTooLarge:
		return newError(ErrTooLarge, "the request is too large for the proxy at %s", url)
	}
	const text = "%s sent HTTP status %d without a jobboard answer; is it a node's HTTP port?"
	return newError(ErrBadAnswer, text, url, r.status).after(true)
}
