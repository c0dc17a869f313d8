package transport

import (
	"context"
	"encoding/json"
	"net/http"
	"slices"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/jsontext"
	"jobboard.example/jobboard.git/Clients/go/internal/wire"
)

const ExchangePath = "/v1/exchange"

// Operation is a post, claim, record, signal or ending. The cluster applies an exchange of them once, however often it is sent.
type Operation struct {
	Body []byte
	// NeedsKey is set if it does harm when it is applied twice.
	NeedsKey bool
	// PrefersKey is set if it can succeed without an effect. The cluster keeps such an answer only under a key.
	PrefersKey bool
	// HandlesOverload is set if its sender has a better answer to `overloaded` than to send it again at once.
	HandlesOverload bool
	// WasRepeated is set if it may have taken effect in a way that the cluster wouldn't recognise.
	wasRepeated bool
	// settled, if set, gets a value as soon as the outcome is final. From then on, the operation may be reused.
	settled chan struct{}
	Outcome
}

// Outcome is the answer to an operation.
type Outcome struct {
	Err    *wire.Error `json:"error"`
	Posted []PostedJob `json:"posted"`
	// Jobs is nil except for a claim. Its items are of the type that Settings.DecodeOutcomes gives them.
	Jobs []any `json:"-"`
	// LostSignals is set for a consume.
	LostSignals int `json:"lost_signals"`
}

// PostedJob is a job that a post has made or met.
type PostedJob struct {
	UUID              string `json:"uuid"`
	State             string `json:"state"`
	Duplicate         bool   `json:"duplicate"`
	ParentGroup       string `json:"parent_group"`
	AfterUnknownGroup bool   `json:"after_unknown_group"`
	// Details are those of a duplicate, unless it is partial or gone.
	Details       json.RawMessage
	Partial, Gone bool
}

func (op *Operation) settle(result Outcome) {
	op.Outcome = result
	if result.Err != nil {
		op.Err = result.Err.Explained().After(op.wasRepeated)
	}
	if op.settled != nil {
		op.settled <- struct{}{}
	}
}

// exchange is operations that travel together.
type exchange struct {
	cluster *Cluster
	// who is for the operations that name none, and key is the caller's own idempotency key.
	who, key string
	// stepsCache is that of [Request].
	stepsCache string
	end        time.Time
	// avoidsKey is set after `overloaded`, which may mean that the cluster has no room for keys.
	avoidsKey bool
}

// Perform sends operations in an exchange of their own, until the end. who is for the operations that name none.
func (c *Cluster) Perform(ctx context.Context, who, stepsCache string, end time.Time, ops []*Operation) {
	exchange{cluster: c, who: who, stepsCache: stepsCache, end: end}.perform(ctx, ops)
}

// perform settles every operation. Those that are refused for now are sent again until x.end.
// It reports whether the cluster has given any of them a final answer.
func (x exchange) perform(ctx context.Context, ops []*Operation) (isAnswered bool) {
	for round := 0; len(ops) > 0; round++ {
		outcomes, wasRepeated, err := x.send(ctx, ops)
		if len(ops) > 1 && err.Has(wire.InvalidArgument, wire.TooLarge) {
			// Every copy was refused, perhaps for a single operation.
			isAnswered = x.perform(ctx, ops[:len(ops)/2]) || isAnswered
			return x.perform(ctx, ops[len(ops)/2:]) || isAnswered
		}
		var again []*Operation
		var pause time.Duration
		isLate := time.Now().Add(Backoff(round)).After(x.end)
		for i, op := range ops {
			result := Outcome{Err: err}
			if err == nil {
				result = outcomes[i]
			}
			refusal := result.Err
			op.wasRepeated = op.wasRepeated || wasRepeated || (refusal.IsTransient() && refusal.MayHaveActed())
			isLeftOver := refusal != nil && refusal.Reason == "exchange_full"
			isRefusedForNow := err == nil && refusal.IsTransient() && !op.HandlesOverload
			mayPass := isRefusedForNow || err.Has(wire.SessionExpired, wire.Overloaded)
			// The caller's key is the same in every round.
			mayRepeat := !op.NeedsKey || !op.wasRepeated || x.key != ""
			if (isLeftOver || (mayPass && !isLate)) && mayRepeat {
				again = append(again, op)
				if !isLeftOver {
					pause = Backoff(round)
					x.avoidsKey = x.avoidsKey || refusal.Has(wire.Overloaded)
				}
				continue
			}
			if err.Has(wire.SessionExpired) {
				result.Err = wire.NewError(wire.Unavailable, "the answer was lost, and the cluster can no longer repeat it")
			}
			isAnswered = isAnswered || (!result.Err.IsTransient() && !result.Err.Has(wire.Interrupted))
			op.settle(result)
		}
		ops = again
		if pause > 0 {
			Sleep(ctx, pause)
		}
	}
	return isAnswered
}

// send makes one exchange. WasRepeated says that a copy may have had effects that the outcomes don't show.
func (x exchange) send(ctx context.Context, ops []*Operation) (outcomes []Outcome, wasRepeated bool, err *wire.Error) {
	c := x.cluster
	size := 512
	bodies := make([][]byte, len(ops))
	for i, op := range ops {
		bodies[i] = op.Body
		size += len(op.Body) + 1
	}
	decode := func(data []byte) (problem error) {
		outcomes, problem = c.DecodeOutcomes(data)
		return problem
	}
	r := &Request{Method: http.MethodPost, Path: ExchangePath, Key: x.key, Answer: decode, MayLackRoute: true}
	r.Limit = min(c.Timeout/3, 3*time.Second)
	r.StepsCache = x.stepsCache
	r.stopsIfOverloaded = !x.avoidsKey
	var s *sequence
	if x.key == "" && (x.avoidsKey || !slices.ContainsFunc(ops, func(op *Operation) bool { return op.PrefersKey })) {
		s = c.sequence(ctx, x.avoidsKey)
	}
	if s == nil && x.key == "" && (!x.avoidsKey || slices.ContainsFunc(ops, func(op *Operation) bool { return op.NeedsKey })) {
		r.Key = NewKey()
	}
	var made [][]byte
	r.makeBody = func(isRepeat bool) []byte {
		body := jsontext.Object(exchangeBuffers.Get(size)).String("who", x.who)
		if s != nil {
			// A number whose copy was refused for certain may stay refused.
			retry := "true"
			if !isRepeat {
				s.number++
				retry = "false"
			}
			numbers := jsontext.Object{}.String("session", s.Token).Int("number", s.number).Int("acknowledged", s.number-1)
			body = body.Raw("sequence", numbers.Raw("retry", []byte(retry)).End())
		}
		made = append(made, body.Array("operations", bodies).End())
		return made[len(made)-1]
	}
	sent := time.Now()
	r.Timeout = max(x.end.Sub(sent), min(c.Timeout, time.Second))
	err = c.Send(ctx, r)
	mayBeOvertaken := r.hasLooseCopy && (s != nil || r.Key != "") && mayHaveSkippedLog(outcomes)
	r.keepsRefusals = x.key == "" && len(r.doubtfulRefusals(outcomes)) > 0
	if err == nil && (mayBeOvertaken || r.keepsRefusals) {
		outcomes = nil
		err = c.Send(ctx, r)
	}
	for _, refusal := range r.doubtfulRefusals(outcomes) {
		refusal.Outcome = wire.OutcomeUnknown
	}
	if err == nil && len(outcomes) != len(ops) {
		err = wire.NewError(wire.BadAnswer, "an exchange was answered without its outcomes").After(true)
	}
	if s != nil {
		if err == nil && slices.ContainsFunc(outcomes, Outcome.hadEffect) {
			s.usableUntil = sent.Add(time.Duration(s.TTL) * time.Millisecond / 2)
		}
		if err.Has(wire.SessionExpired) {
			c.numbering.release(nil)
		} else {
			c.numbering.release(s)
		}
		if r.WasRepeated && err.Has(wire.InvalidArgument) {
			// A session that has dropped the first copy's answer says this too, which is as bad as its end.
			err = wire.NewError(wire.SessionExpired, "%s", err.Message).After(true)
		}
	}
	if r.WasRepeated && err.IsOfProxy() && len(ops) > 1 {
		// An earlier copy may have been applied, and the cluster wouldn't recognise the exchange in parts.
		err = wire.NewError(wire.SessionExpired, "%s", err.Message).After(true)
	}
	if err != nil {
		return nil, err.MayHaveActed(), err
	}
	// The node has read all that it has answered, but net/http may still be writing the body of any other attempt.
	if len(made) == 1 && !r.WasRepeated {
		exchangeBuffers.Put(made[0])
	}
	return outcomes, r.WasRepeated && s == nil && r.Key == "", nil
}

func (o Outcome) hadEffect() bool {
	isEmptyClaim := o.Jobs != nil && len(o.Jobs) == 0
	isDuplicate := len(o.Posted) > 0 && o.Posted[0].Duplicate
	return o.Err == nil && !isEmptyClaim && !isDuplicate
}

// mayHaveSkippedLog allows for a success beside a refusal that had no effect either, such as a repeated consume.
func mayHaveSkippedLog(outcomes []Outcome) bool {
	if slices.ContainsFunc(outcomes, func(o Outcome) bool { return len(o.Jobs) > 0 }) {
		return false
	}
	hasRefusal := slices.ContainsFunc(outcomes, func(o Outcome) bool { return o.Err != nil })
	return hasRefusal || !slices.ContainsFunc(outcomes, Outcome.hadEffect)
}

// doubtfulRefusals are those that a late copy could contradict, since nothing shows that the key is used up.
func (r *Request) doubtfulRefusals(outcomes []Outcome) (refusals []*wire.Error) {
	if r.Key == "" || !r.WasRepeated || r.isReplayed {
		return nil
	}
	for _, each := range outcomes {
		if each.Err == nil && (each.Jobs == nil || len(each.Jobs) > 0) {
			// Any success uses up the key.
			return nil
		}
		if each.Err != nil && !each.Err.IsLasting() {
			refusals = append(refusals, each.Err)
		}
	}
	return refusals
}

// NewKey returns an idempotency key. Its prefix makes the cluster keep it apart from users' keys, whose time it would shorten.
func NewKey() string { return "auto-" + wire.NewUUID() }

// Post performs a post. It takes the caller's idempotency key, if any.
func (c *Cluster) Post(ctx context.Context, op *Operation, key string) Outcome {
	if key == "" {
		return c.Share(ctx, op)
	}
	alone := &Operation{Body: op.Body, NeedsKey: true}
	alone.Err = c.inTurn(ctx, func() *wire.Error {
		exchange{cluster: c, key: key, end: time.Now().Add(c.Timeout)}.perform(ctx, []*Operation{alone})
		return alone.Err
	})
	return alone.Outcome
}
