package jobboard

import (
	"cmp"
	"context"
	"log/slog"
	"strings"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/handling"
	"jobboard.example/jobboard.git/Clients/go/internal/jsontext"
	"jobboard.example/jobboard.git/Clients/go/internal/replay"
	"jobboard.example/jobboard.git/Clients/go/internal/transport"
	"jobboard.example/jobboard.git/Clients/go/internal/wire"
)

// Version is the library's version.
const Version = "0.7.0"

// Client posts and reads the jobs of a board. It is safe for concurrent use, and a program needs only one.
//
// Each call tries the cluster's nodes in turn, and its retries have no second effect. Its errors are of the type [*Error].
type Client struct {
	cluster *cluster
	board   string
	grace   time.Duration
}

// cluster is what the clients of all boards share.
type cluster struct {
	*transport.Cluster
	traceparent func(context.Context) string
	results     results
}

// NewClient checks the configuration and reads its files. It connects at the first call.
func NewClient(config Config) (*Client, error) {
	config = config.withDefaults()
	if config.Timeout < 0 {
		return nil, invalid("the timeout must not be negative; got %v", config.Timeout)
	}
	if err := cmp.Or(checkUnit("Timeout", config.Timeout), checkBoard(config.Board)); err != nil {
		return nil, err
	}
	credentials, err := transport.NewCredentials(config.Token, config.TokenFile, config.CAFile, config.Logger)
	if err != nil {
		return nil, err
	}
	urls, err := config.nodeURLs()
	if err != nil {
		return nil, err
	}
	settings := transport.Settings{
		URLs: urls, Timeout: config.Timeout, Log: config.Logger, UserAgent: "jobboard-go/" + Version,
		DecodeOutcomes: decodeOutcomes,
	}
	shared := &cluster{Cluster: transport.New(settings, credentials), traceparent: config.Traceparent}
	shared.results.watches = map[string]*watch{}
	return &Client{shared, config.Board, config.defaultGrace()}, nil
}

// Close ends the client's calls with [ErrClosed], waits for its goroutines and closes its connections.
// Stop its workers first: one that still runs is stopped without a grace period, and its claims are left to expire.
// The error is always nil.
func (c *Client) Close() error {
	c.cluster.Close()
	return nil
}

// Board returns the name of the client's board.
func (c *Client) Board() string { return c.board }

// Logger returns the client's logger.
func (c *Client) Logger() *slog.Logger { return c.cluster.Log }

// WithBoard returns a client for another board. The two share their connections, so closing either closes both.
func (c *Client) WithBoard(name string) *Client { return &Client{c.cluster, name, c.grace} }

// Posted identifies the job that a post has made or met.
type Posted struct {
	UUID      string // The job's id.
	Board     string // The job's board.
	Duplicate bool   // The job was there already, with the same UUID or key.
}

// Post posts up to 4,096 jobs, or 4 MiB, to one board: all or none. To make a job wait for an earlier one of the same
// call, give that one a [UUID]. A workflow can post and signal only inside a [Step].
func (c *Client) Post(ctx context.Context, jobs ...NewJob) ([]Posted, error) {
	return c.post(ctx, "", jobs)
}

// PostOnce is Post with an idempotency key of 1 to 128 visible ASCII characters. For about a day, another call with the
// same key and jobs gets the same answer and has no effect, also from another process. It doesn't use [Config.Traceparent],
// since a repeated call must send the same request.
func (c *Client) PostOnce(ctx context.Context, idempotencyKey string, jobs ...NewJob) ([]Posted, error) {
	if err := checkIdempotencyKey(idempotencyKey); err != nil {
		return nil, err
	}
	return c.post(ctx, idempotencyKey, jobs)
}

func checkIdempotencyKey(key string) error {
	if key == "" || strings.ContainsFunc(key, func(r rune) bool { return r <= ' ' || r > '~' }) {
		return invalid("an idempotency key must have 1 to 128 visible ASCII characters")
	}
	return nil
}

func (c *Client) post(ctx context.Context, key string, jobs []NewJob) ([]Posted, error) {
	if len(jobs) == 0 {
		return nil, nil
	}
	if err := handling.CheckPost(ctx); err != nil {
		return nil, err
	}
	for i := range jobs {
		if jobs[i].mayBeMerged() {
			return c.postUnmerged(ctx, key, jobs)
		}
	}
	posted, _, err := c.send(ctx, key, jobs)
	return posted, err
}

// send also returns the cluster's answer for each job.
func (c *Client) send(ctx context.Context, key string, jobs []NewJob) ([]Posted, []transport.PostedJob, error) {
	board := cmp.Or(jobs[0].board, c.board)
	trace := ""
	if key == "" {
		trace = c.cluster.trace(ctx)
	}
	var op transport.Operation
	posted := make([]Posted, len(jobs))
	for i := range jobs {
		job := &jobs[i]
		if other := cmp.Or(job.board, c.board); other != board {
			return nil, nil, invalid("the jobs of one post must be on one board, not on %s and %s", board, other)
		}
		if job.fields.UUID == "" && key == "" {
			posted[i].UUID = wire.NewUUID()
		}
		// A post that meets its key's holder leaves no trace of its UUID, so that can't identify a retry.
		if rule := cmp.Or(job.fields.OnConflict, ConflictSame); job.fields.Key != nil && rule != ConflictRefuse {
			op.PrefersKey = true
			op.NeedsKey = op.NeedsKey || rule != ConflictSame
		}
	}
	var err error
	if op.Body, err = postBody(jobs, posted, board, trace); err != nil {
		return nil, nil, err
	}
	if op.Outcome = c.cluster.Post(ctx, &op, key); op.Err != nil {
		return nil, nil, op.Err.Public()
	}
	// After a failure, an exchange that others share may still need it.
	postBuffers.Put(op.Body)
	if len(op.Posted) != len(jobs) {
		return nil, nil, wire.NewError(wire.BadAnswer, "a post was answered without its jobs").After(true).Public()
	}
	for i := range op.Posted {
		each := &op.Posted[i]
		// What our own earlier attempt has posted isn't a duplicate to the caller.
		posted[i] = Posted{each.UUID, board, each.Duplicate && each.UUID != posted[i].UUID}
		c.warnOfPost(each, posted[i].Duplicate)
	}
	return posted, op.Posted, nil
}

func (c *Client) warnOfPost(answer *transport.PostedJob, isDuplicate bool) {
	if isDuplicate && State(answer.State) == Trashed {
		c.Logger().Warn("nothing was posted: a cancelled or failed job has this uuid or key", "job", answer.UUID)
	}
	if answer.AfterUnknownGroup && !answer.Duplicate {
		c.Logger().Warn("a job doesn't wait, since its group is unknown", "job", answer.UUID, "group", answer.ParentGroup)
	}
}

var postBuffers transport.Buffers

// postBody gives each job without a UUID the one that it has in posted, if any.
func postBody(jobs []NewJob, posted []Posted, board, trace string) (body []byte, err error) {
	object := jsontext.Object(postBuffers.Get(jobs[0].room() + len(board) + len(trace) + 80))
	object = object.String("action", "post").String("board", board)
	if len(jobs) == 1 {
		object, err = jobs[0].addTo(object.Open("job"), board, posted[0].UUID, trace)
		return object.Close().End(), cmp.Or(err, checkBoard(board))
	}
	items := make([][]byte, len(jobs))
	for i := range jobs {
		item, err := jobs[i].addTo(make(jsontext.Object, 0, jobs[i].room()+len(trace)), board, posted[i].UUID, trace)
		if err != nil {
			return nil, err
		}
		items[i] = item.End()
	}
	return object.Array("jobs", items).End(), checkBoard(board)
}

func (c *cluster) trace(ctx context.Context) string {
	if c.traceparent != nil {
		if trace := c.traceparent(ctx); trace != "" {
			return trace
		}
	}
	if job := CurrentJob(ctx); job != nil {
		return job.Traceparent
	}
	return ""
}

// Signal sends a named value of up to 64 KiB to a job, which gets it from [WaitFor].
func (c *Client) Signal(ctx context.Context, uuid, name string, value any) error {
	if err := checkUUID(uuid); err != nil {
		return err
	}
	return c.signal(ctx, "uuid", uuid, name, value)
}

// SignalKey is Signal for the job that holds a [Key].
func (c *Client) SignalKey(ctx context.Context, key, name string, value any) error {
	if err := checkText("a key", key); err != nil {
		return err
	}
	return c.signal(ctx, "key", key, name, value)
}

func (c *Client) signal(ctx context.Context, by, job, name string, value any) error {
	body := jsontext.Object{}.String("action", "signal").String("board", c.board).String(by, job)
	body, err := c.withSignal(ctx, body, name, value)
	if err != nil {
		return err
	}
	return c.cluster.Share(ctx, &transport.Operation{Body: body.End(), NeedsKey: true}).Err.Public()
}

// withSignal adds a signal to a request, if it is valid and may be sent from this context.
func (c *Client) withSignal(ctx context.Context, body jsontext.Object, name string, value any) (jsontext.Object, error) {
	data, err := encodeValue(value, "the signal's value")
	if err = cmp.Or(err, checkName(name), checkBoard(c.board)); err != nil {
		return nil, err
	}
	return body.String("name", name).Raw("value", data), handling.CheckPost(ctx)
}

func checkName(name string) error {
	if err := replay.CheckName(name); err != nil {
		return invalid("%v", err)
	}
	return nil
}

func (c *Client) path() (string, error) { return "/v1/boards/" + c.board, checkBoard(c.board) }

func (c *Client) jobPath(uuid string) (string, error) {
	path, err := c.path()
	return path + "/jobs/" + strings.ToLower(uuid), cmp.Or(err, checkUUID(uuid))
}
