package transport

import (
	"bytes"
	"context"
	"io"
	"net"
	"net/http"
	"net/http/httptrace"
	"net/textproto"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/wire"
)

const maxAnswerBytes = 256 << 20

// attempt is one HTTP request to one address.
type attempt struct {
	cluster *Cluster
	to      *node
	request *Request
	body    []byte
	// isCopy is set if it is sent beside an earlier attempt.
	isCopy bool
	// expects is set if it is sent with "Expect: 100-continue".
	expects bool
	ctx     context.Context
	cancel  context.CancelCauseFunc

	mu         sync.Mutex
	progress   progress
	timer      *time.Timer
	connection net.Conn

	// One of these is set when it has ended.
	reply *reply
	err   *wire.Error
	// wasResent is set if net/http has sent it twice, as it does with a key if a reused connection breaks.
	wasResent bool
}

// newAttempt gives the address `limit` to answer after the request's wait. A copy doesn't wait again.
func (c *Cluster) newAttempt(ctx context.Context, to *node, r *Request, limit time.Duration, isCopy bool) *attempt {
	a := &attempt{cluster: c, to: to, request: r, body: r.Body, isCopy: isCopy}
	if r.makeBody != nil {
		a.body = r.makeBody(isCopy || r.WasRepeated)
	}
	a.progress = progress{began: time.Now(), limit: limit, size: int64(len(a.body)), backlog: int64(len(a.body))}
	a.expects = len(a.body) > largeBody && !r.omitsExpect && !c.refusesExpect.Load()
	a.progress.owesInterim = a.expects && c.meetsExpect.Load()
	if !isCopy {
		a.progress.wait = r.Wait
		a.progress.overtime = r.Overtime
	}
	a.ctx, a.cancel = context.WithCancelCause(ctx)
	return a
}

// observe returns the progress so far.
func (a *attempt) observe() progress {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.progress.backlog = max(a.progress.backlog, a.cluster.uploading.Load())
	return a.progress
}

// note records progress, which moves the deadline.
func (a *attempt) note(change func(*progress)) {
	a.mu.Lock()
	defer a.mu.Unlock()
	change(&a.progress)
}

// noteSilence makes new connections prefer the other addresses that the node's name may have.
func (a *attempt) noteSilence() {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.connection != nil {
		a.cluster.dialer.noteSilence(a.connection)
	}
}

// expire ends the attempt at its deadline.
func (a *attempt) expire() {
	p := a.observe()
	a.mu.Lock()
	defer a.mu.Unlock()
	if rest := time.Until(p.deadline()); rest <= 0 {
		a.cancel(context.DeadlineExceeded)
	} else if a.timer != nil {
		// An upload's deadline comes closer again once its answer begins.
		a.timer.Reset(min(rest, p.limit))
	}
}

// perform sets the reply or the error.
func (a *attempt) perform(token string) {
	c := a.cluster
	p := a.observe()
	a.note(func(*progress) { a.timer = time.AfterFunc(p.wait+p.limit, a.expire) })
	defer a.cancel(nil)
	defer a.note(func(*progress) { a.timer.Stop(); a.timer = nil })
	var connections atomic.Int32
	trace := &httptrace.ClientTrace{GotConn: func(got httptrace.GotConnInfo) {
		connections.Add(1)
		a.note(func(*progress) { a.connection = got.Conn })
	}}
	if p.size > largeBody {
		trace.Got1xxResponse = func(int, textproto.MIMEHeader) error {
			c.meetsExpect.Store(true)
			a.note(func(p *progress) {
				if p.acceptedAt.IsZero() {
					p.acceptedAt = time.Now()
				}
			})
			return nil
		}
		if !a.isCopy {
			c.uploading.Add(p.size)
			defer c.uploading.Add(-p.size)
		}
	}
	outgoing, err := a.outgoing(httptrace.WithClientTrace(a.ctx, trace), token, p.wait)
	if err != nil {
		a.err = wire.NewError(wire.InvalidArgument, "a name in the request can't be part of a URL")
		return
	}
	if pinned := c.nodes.begin(a.to, p.wait, p.began); pinned != "" && !a.request.isSurvey {
		outgoing.Header["Jobboard-Cluster"] = []string{pinned}
	}
	a.reply, err = a.roundTrip(outgoing)
	a.wasResent = a.request.Key != "" && connections.Load() > 1
	now := time.Now()
	due := p.began.Add(p.wait)
	if err == nil {
		c.nodes.identify(a.to, a.reply)
		if a.reply.isSick {
			c.nodes.sick(a.to, now)
		}
		return
	}
	if context.Cause(a.ctx) == errOvertaken && a.isCopy {
		due = now
	}
	c.nodes.unanswered(a.to, due, now)
	if context.Cause(a.ctx) == context.DeadlineExceeded {
		a.noteSilence()
		err = context.DeadlineExceeded
	}
	a.err = noReply(err).After(connections.Load() > 0)
}

func (a *attempt) outgoing(ctx context.Context, token string, wait time.Duration) (*http.Request, error) {
	r := a.request
	target := a.to.url + a.request.Path
	if r.Method == http.MethodGet && wait > 0 {
		separator := "?"
		if strings.Contains(r.Path, "?") {
			separator = "&"
		}
		target += separator + "wait_ms=" + strconv.FormatInt(wire.Milliseconds(wait), 10)
	}
	outgoing, err := http.NewRequestWithContext(ctx, r.Method, target, bytes.NewReader(a.body))
	if err != nil {
		return nil, err
	}
	header := http.Header{"Accept": {"application/json"}, "User-Agent": {a.cluster.UserAgent}}
	if a.body != nil {
		header["Content-Type"] = []string{"application/json"}
		header["Jobboard-Steps"] = []string{"1"}
		// Both concern claims, and only a worker makes those.
		header["Jobboard-Steps-Version"] = []string{strconv.Itoa(wire.StepsVersion)}
	}
	if r.StepsCache != "" {
		header["Jobboard-Steps-Cache"] = []string{r.StepsCache}
	}
	if a.expects {
		header["Expect"] = []string{"100-continue"}
	}
	if token != "" {
		header["Authorization"] = []string{"Bearer " + token}
	}
	if r.Key != "" {
		header["Idempotency-Key"] = []string{r.Key}
	}
	if r.keepsRefusals {
		header["Jobboard-Keep-Refusals"] = []string{"1"}
	}
	if r.IsBrief {
		header["Prefer"] = []string{"return=minimal"}
	}
	outgoing.Header = header
	return outgoing, nil
}

// meter counts what is read as an attempt's progress.
type meter struct {
	io.Reader
	attempt *attempt
}

func (m meter) Read(buffer []byte) (int, error) {
	count, err := m.Reader.Read(buffer)
	m.attempt.note(func(p *progress) { p.receive(count, time.Now()) })
	return count, err
}

func (a *attempt) roundTrip(outgoing *http.Request) (*reply, error) {
	response, err := a.cluster.transport.RoundTrip(outgoing)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	if a.request.OnAnswer != nil {
		a.request.OnAnswer()
	}
	a.note(func(p *progress) { p.receive(0, time.Now()) })
	body := bytes.NewBuffer(answerBuffers.Get(int(min(max(response.ContentLength, 0), maxKeptBuffer)) + bytes.MinRead))
	if _, err := body.ReadFrom(io.LimitReader(meter{response.Body, a}, maxAnswerBytes)); err != nil {
		return nil, err
	}
	get := response.Header.Get
	return &reply{
		status: response.StatusCode, body: body.Bytes(), location: get("Location"), isSick: get("Jobboard-Sick") != "",
		history: get("Jobboard-Cluster"), node: get("Jobboard-Node"), leader: get("Jobboard-Leader"),
		isReplayed: get("Idempotency-Replayed") != "",
	}, nil
}

// refusal returns the error of an attempt that has ended, or nil if its status is that of a success.
func (a *attempt) refusal() *wire.Error {
	if a.reply == nil || a.reply.status/100 == 2 {
		return a.err
	}
	return a.reply.read(a.to.url, nil)
}
