package transport

import (
	"log/slog"
	"slices"
	"sync"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/history"
)

const (
	// An address is avoided when it has owed an answer for this long: in flight, and after its caller has given up.
	silentInFlight = 500 * time.Millisecond
	silentGivenUp  = 50 * time.Millisecond
	// cooldown is how long an address that has failed is not sought out as the leader, and a sick one is avoided.
	cooldown = 10 * time.Second
	// severalNodes is the id of an address that has answered for several, as a load balancer does.
	severalNodes = "*"
)

type node struct {
	url, id string
	// silentFrom is when it counts as silent, unless it answers.
	silentFrom       time.Time
	failedAt, sickAt time.Time
}

func (n *node) isSilent(now time.Time) bool {
	return !n.silentFrom.IsZero() && !now.Before(n.silentFrom)
}

func (n *node) isSick(now time.Time) bool { return now.Sub(n.sickAt) <= cooldown }

// nodes decides which address gets a request. It stays with one until that fails, and does no I/O.
type nodes struct {
	all []*node
	log *slog.Logger

	mu      sync.Mutex
	current *node
	leader  string
	pin     *history.Pin
	// nextInquiry is when doubtful addresses may be asked again.
	nextInquiry time.Time
	// lacksHistory is set once a request was served without one, as by an early release.
	lacksHistory bool
}

func newNodes(urls []string, log *slog.Logger) *nodes {
	n := &nodes{pin: history.NewPin(), log: log}
	for _, url := range urls {
		n.all = append(n.all, &node{url: url})
	}
	n.current = n.all[0]
	return n
}

func (n *nodes) needsSurvey() bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return len(n.all) > 1 && n.pin.History.Text == "" && !n.lacksHistory
}

// first returns where a call begins. A follower passes writes on to the leader, so going there saves a hop.
// It passes over silent addresses, since the caller may not outlast a timeout.
func (n *nodes) first(prefersLeader bool, now time.Time) (chosen *node, isShortcut bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, each := range n.all {
		if prefersLeader && n.leader != "" && each.id == n.leader && n.isFit(each, now) {
			return each, each != n.current
		}
	}
	if n.current.isSick(now) || n.current.isSilent(now) {
		if other := n.others(n.current, now)[0]; n.isFit(other, now) {
			n.current = other
		}
	}
	chosen = n.current
	for _, each := range n.all {
		isBetter := !each.isSilent(now) || each.silentFrom.Before(chosen.silentFrom)
		if chosen.isSilent(now) && isBetter && !n.pin.IsStranger(each.url) {
			chosen = each
		}
	}
	return chosen, false
}

func (n *nodes) isFit(each *node, now time.Time) bool {
	return !each.isSilent(now) && !each.isSick(now) && now.Sub(each.failedAt) > cooldown && !n.pin.IsStranger(each.url)
}

// others returns the addresses that follow one, with the fit ones first and itself last. The caller holds the lock.
func (n *nodes) others(from *node, now time.Time) []*node {
	var fit, unfit []*node
	i := slices.Index(n.all, from)
	for _, each := range slices.Concat(n.all[i+1:], n.all[:i]) {
		if n.isFit(each, now) {
			fit = append(fit, each)
		} else {
			unfit = append(unfit, each)
		}
	}
	return append(append(fit, unfit...), from)
}

// forCopy returns the address for the next copy of a silent attempt: the best of those that have got the fewest.
func (n *nodes) forCopy(tried []*node, now time.Time) *node {
	n.mu.Lock()
	defer n.mu.Unlock()
	counts := map[*node]int{}
	for _, each := range tried {
		counts[each]++
	}
	return slices.MinFunc(n.others(tried[0], now), func(a, b *node) int { return counts[a] - counts[b] })
}

// overtaken moves the client to the address whose copy was answered first.
func (n *nodes) overtaken(silent, winner *node, now time.Time) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if silent != winner {
		silent.failedAt = now
	}
	// The first attempt has ended later, and may have marked the same address.
	n.current = winner
	winner.silentFrom = time.Time{}
}

// doubtful returns addresses to ask who they are, since one may be the leader's although it has not answered before.
func (n *nodes) doubtful(now time.Time) (some []*node) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if now.Before(n.nextInquiry) || n.leader == "" {
		return nil
	}
	for _, each := range n.all {
		if each.id == n.leader && !each.isSilent(now) {
			return nil
		}
		if each.id == "" || each.id == n.leader {
			some = append(some, each)
		}
	}
	n.nextInquiry = now.Add(cooldown)
	return some
}

// begin notes that an answer is owed, and returns the header that keeps other clusters from acting.
func (n *nodes) begin(to *node, wait time.Duration, now time.Time) string {
	n.mu.Lock()
	defer n.mu.Unlock()
	if to.isSilent(now) {
		to.silentFrom = now
	} else if wait == 0 && to.silentFrom.IsZero() {
		to.silentFrom = now.Add(silentInFlight)
	}
	return n.pin.History.Text
}

// unanswered takes an attempt that has ended without an answer, which was due at `due`.
func (n *nodes) unanswered(from *node, due, now time.Time) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if now.Sub(due) > silentGivenUp {
		from.silentFrom = now
	} else if !from.isSilent(now) {
		from.silentFrom = time.Time{}
	}
}

// failed returns the address to try next.
func (n *nodes) failed(at *node, now time.Time) *node {
	n.mu.Lock()
	defer n.mu.Unlock()
	at.failedAt = now
	// Calls that fail at the same node must not skip one node each.
	if n.current == at {
		n.current = n.all[(slices.Index(n.all, at)+1)%len(n.all)]
		if other := n.others(at, now)[0]; n.current.isSick(now) && n.isFit(other, now) {
			n.current = other
		}
	}
	return n.current
}

// sick takes a node's word that others would serve better.
func (n *nodes) sick(from *node, now time.Time) {
	n.mu.Lock()
	defer n.mu.Unlock()
	from.sickAt = now
}

func (n *nodes) identify(from *node, r *reply) {
	n.mu.Lock()
	defer n.mu.Unlock()
	from.silentFrom = time.Time{}
	if from.id == "" {
		from.id = r.node
	} else if r.node != "" && r.node != from.id {
		from.id = severalNodes
	}
}

// meet takes an answer. It reports whether that may be our cluster's, and if not, whether the client might follow the other.
func (n *nodes) meet(from *node, r *reply) (isOurs, mayFollow bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	met, isNamed := history.Parse(r.history)
	if !isNamed {
		n.lacksHistory = n.lacksHistory || r.status < 300
		// Only our own cluster can say that the token is wrong.
		return r.status != 401 || n.pin.History.Text == "" || n.pin.IsMember(from.url), false
	}
	wasStranger := n.pin.IsStranger(from.url)
	if n.pin.Meet(from.url, met) {
		if r.leader != "" {
			n.leader = r.leader
		}
		return true, false
	}
	if !wasStranger {
		n.warnOf(from.url, met)
	}
	return false, n.pin.MayFollow(from.url, met)
}

// decide takes the answers of a survey, in the order of the addresses.
func (n *nodes) decide(observations []history.Observation) {
	n.mu.Lock()
	defer n.mu.Unlock()
	isFirst := n.pin.History.Text == ""
	url, hasMoved := n.pin.Decide(observations)
	if i := slices.IndexFunc(n.all, func(each *node) bool { return each.url == url }); i >= 0 {
		n.current = n.all[i]
	}
	if hasMoved {
		n.log.Warn("the cluster was restored or re-created; continuing with it", "url", url)
	}
	for _, each := range observations {
		if isFirst && n.pin.IsStranger(each.URL) {
			n.warnOf(each.URL, each.History)
		}
	}
}

func (n *nodes) warnOf(url string, other history.History) {
	if !n.pin.IsNewNode(url, other, time.Now()) {
		n.log.Warn("an address belongs to another cluster", "url", url, "theirs", other.Text, "ours", n.pin.History.Text)
	}
}
