package jobboard

import (
	"context"
	"net/http"
	"slices"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/jsontext"
)

const (
	exchangePath = "/v1/exchange"
	// An exchange takes no further operation beyond these. So it stays within the cluster's limits and what proxies accept.
	maxOperations    = 512
	maxExchangeBytes = 256 << 10
)

// operation is a post, claim, record, signal or ending. The cluster applies an exchange of them once, however often it is sent.
type operation struct {
	body []byte
	// needsKey is set if it does harm when it is applied twice.
	needsKey bool
	// prefersKey is set if it can succeed without an effect. The cluster keeps such an answer only under a key.
	prefersKey bool
	// handlesOverload is set if its sender has a better answer to `overloaded` than to send it again at once.
	handlesOverload bool
	// mayBeUnsupported is set if it needs a later format than exchanges do.
	mayBeUnsupported bool
	// wasRepeated is set if it may have taken effect in a way that the cluster wouldn't recognise.
	wasRepeated bool
	// settled, if set, is closed as soon as the outcome is final.
	settled chan struct{}
	outcome
}

func (op *operation) settle(result outcome) {
	op.outcome = result
	if result.Err != nil {
		op.Err = result.Err.after(op.wasRepeated)
	}
	if op.settled != nil {
		close(op.settled)
	}
}

// exchange is operations that travel together.
type exchange struct {
	cluster *cluster
	// who is for the operations that name none, and key is the caller's own idempotency key.
	who, key string
	end      time.Time
	// avoidsKey is set after `overloaded`, which may mean that the cluster has no room for keys.
	avoidsKey bool
}

// perform settles every operation. Those that are refused for now are sent again until x.end.
func (x exchange) perform(ctx context.Context, ops []*operation) {
	for round := 0; len(ops) > 0; round++ {
		outcomes, wasRepeated, err := x.send(ctx, ops)
		isTooNew := err.has(ErrUnsupported) && slices.ContainsFunc(ops, func(op *operation) bool { return op.mayBeUnsupported })
		if len(ops) > 1 && (isTooNew || err.has(ErrInvalidArgument, ErrTooLarge)) {
			// Every copy was refused, perhaps for a single operation.
			x.perform(ctx, ops[:len(ops)/2])
			x.perform(ctx, ops[len(ops)/2:])
			return
		}
		var again []*operation
		var pause time.Duration
		isLate := time.Now().Add(backoff(round)).After(x.end)
		for i, op := range ops {
			result := outcome{Err: err}
			if err == nil {
				result = outcomes[i]
			}
			refusal := result.Err
			op.wasRepeated = op.wasRepeated || wasRepeated || (refusal.isTransient() && refusal.mayHaveActed())
			isLeftOver := refusal != nil && refusal.Reason == "exchange_full"
			mayPass := err.has(ErrSessionExpired, ErrOverloaded) || (err == nil && refusal.isTransient() && !op.handlesOverload)
			// The caller's key is the same in every round.
			mayRepeat := !op.needsKey || !op.wasRepeated || x.key != ""
			if (isLeftOver || (mayPass && !isLate)) && mayRepeat {
				again = append(again, op)
				if !isLeftOver {
					pause = backoff(round)
					x.avoidsKey = x.avoidsKey || refusal.has(ErrOverloaded)
				}
				continue
			}
			if err.has(ErrSessionExpired) {
				result.Err = newError(ErrUnavailable, "the answer was lost, and the cluster can no longer repeat it")
			}
			op.settle(result)
		}
		ops = again
		if pause > 0 {
			sleep(ctx, pause)
		}
	}
}

// send makes one exchange. wasRepeated says that a copy may have had effects that the outcomes don't show.
func (x exchange) send(ctx context.Context, ops []*operation) (outcomes []outcome, wasRepeated bool, err *Error) {
	c := x.cluster
	size := 512
	bodies := make([][]byte, len(ops))
	for i, op := range ops {
		bodies[i] = op.body
		size += len(op.body) + 1
	}
	answer := exchangeAnswer{make([]outcome, 0, len(ops))}
	r := &request{method: http.MethodPost, path: exchangePath, key: x.key, answer: &answer, needsFormat4: true}
	r.limit = min(c.timeout/3, 3*time.Second)
	r.stopsIfOverloaded = !x.avoidsKey
	var s *sequence
	if x.key == "" && (x.avoidsKey || !slices.ContainsFunc(ops, func(op *operation) bool { return op.prefersKey })) {
		s = c.sequence(ctx, x.avoidsKey)
	}
	if s == nil && x.key == "" && (!x.avoidsKey || slices.ContainsFunc(ops, func(op *operation) bool { return op.needsKey })) {
		r.key = newKey()
	}
	r.makeBody = func(isRepeat bool) []byte {
		body := make(jsontext.Object, 0, size).String("who", x.who)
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
		return body.Array("operations", bodies).End()
	}
	sent := time.Now()
	r.timeout = max(x.end.Sub(sent), min(c.timeout, time.Second))
	err = c.send(ctx, r)
	mayBeOvertaken := r.hasLooseCopy && (s != nil || r.key != "") && mayHaveSkippedLog(answer.Outcomes)
	r.keepsRefusals = x.key == "" && len(r.doubtfulRefusals(answer.Outcomes)) > 0
	if err == nil && (mayBeOvertaken || r.keepsRefusals) {
		answer.Outcomes = nil
		err = c.send(ctx, r)
	}
	for _, refusal := range r.doubtfulRefusals(answer.Outcomes) {
		refusal.Outcome = OutcomeUnknown
	}
	if err == nil && len(answer.Outcomes) != len(ops) {
		err = newError(ErrBadAnswer, "an exchange was answered without its outcomes").after(true)
	}
	if s != nil {
		if err == nil && slices.ContainsFunc(answer.Outcomes, outcome.hadEffect) {
			s.usableUntil = sent.Add(s.TTL.Duration() / 2)
		}
		if err.has(ErrSessionExpired) {
			c.numbering.release(nil)
		} else {
			c.numbering.release(s)
		}
		if r.wasRepeated && err.has(ErrInvalidArgument) {
			// A session that has dropped the first copy's answer says this too, which is as bad as its end.
			err = newError(ErrSessionExpired, "%s", err.Message).after(true)
		}
	}
	if r.wasRepeated && err.isOfProxy() && len(ops) > 1 {
		// An earlier copy may have been applied, and the cluster wouldn't recognise the exchange in parts.
		err = newError(ErrSessionExpired, "%s", err.Message).after(true)
	}
	if err != nil {
		return nil, err.mayHaveActed(), err
	}
	return answer.Outcomes, r.wasRepeated && s == nil && r.key == "", nil
}

func (o outcome) hadEffect() bool {
	isEmptyClaim := o.Jobs != nil && len(o.Jobs) == 0
	isDuplicate := len(o.Posted) > 0 && o.Posted[0].Duplicate
	return o.Err == nil && !isEmptyClaim && !isDuplicate
}

// mayHaveSkippedLog allows for a success beside a refusal that had no effect either, such as a repeated consume.
func mayHaveSkippedLog(outcomes []outcome) bool {
	if slices.ContainsFunc(outcomes, func(o outcome) bool { return len(o.Jobs) > 0 }) {
		return false
	}
	hasRefusal := slices.ContainsFunc(outcomes, func(o outcome) bool { return o.Err != nil })
	return hasRefusal || !slices.ContainsFunc(outcomes, outcome.hadEffect)
}

// doubtfulRefusals are those that a late copy could contradict, since nothing shows that the key is used up.
func (r *request) doubtfulRefusals(outcomes []outcome) (refusals []*Error) {
	if r.key == "" || !r.wasRepeated || r.isReplayed {
		return nil
	}
	for _, each := range outcomes {
		if each.Err == nil && (each.Jobs == nil || len(each.Jobs) > 0) {
			// Any success uses up the key.
			return nil
		}
		if each.Err != nil && !each.Err.isLasting() {
			refusals = append(refusals, each.Err)
		}
	}
	return refusals
}

// fitting returns how many of the first items fit into one exchange: at least one.
func fitting[T any](items []T, size func(T) int) int {
	total := 0
	for i, item := range items {
		total += size(item)
		if i > 0 && (i == maxOperations || total > maxExchangeBytes) {
			return i
		}
	}
	return len(items)
}
