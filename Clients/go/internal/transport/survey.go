package transport

import (
	"context"
	"net/http"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/history"
)

// surveyTime is how long the addresses get to say which cluster they belong to.
const surveyTime = time.Second

// ask returns nil if the address doesn't say in time who it is.
func (c *Cluster) ask(ctx context.Context, to *node, token string) *reply {
	// A secure node names its history only to a caller that it knows, and every token may use this route.
	a := c.newAttempt(ctx, to, &Request{Method: http.MethodGet, Path: "/v1/whoami", isSurvey: true}, surveyTime, false)
	a.perform(token)
	return a.reply
}

// findLeader looks for the leader's address in the background, if that is due. The caller has entered.
func (c *Cluster) findLeader(token string) {
	for _, each := range c.nodes.doubtful(time.Now()) {
		c.work.Add(1)
		go func() {
			defer c.work.Done()
			if answer := c.ask(c.Life, each, token); answer != nil {
				c.nodes.meet(each, answer)
			}
		}()
	}
}

// survey asks all addresses which cluster they belong to, and picks one. Calls that need it together share one survey.
func (c *Cluster) survey(ctx context.Context, isNeeded func() bool) {
	if !isNeeded() {
		return
	}
	select {
	case c.surveying <- struct{}{}:
		defer func() { <-c.surveying }()
	case <-ctx.Done():
		return
	}
	if !isNeeded() {
		return
	}
	asking, cancel := context.WithCancel(ctx)
	defer cancel()
	type result struct {
		index       int
		observation history.Observation
	}
	all := c.nodes.all
	token := c.credentials.token.get()
	results := make(chan result)
	for index, each := range all {
		go func() {
			observation := history.Observation{URL: each.url}
			if answer := c.ask(asking, each, token); answer != nil {
				observation.History, _ = history.Parse(answer.history)
				observation.HasLeader = answer.leader != ""
			}
			results <- result{index, observation}
		}()
	}
	byIndex := make([]history.Observation, len(all))
	began := time.Now()
	isSettled := false
	var observations []history.Observation
	for missing := len(all) - 1; missing >= 0; missing-- {
		got := <-results
		byIndex[got.index] = got.observation
		observations = nil
		for _, each := range byIndex {
			if each.History.Text != "" {
				observations = append(observations, each)
			}
		}
		if !isSettled && history.IsSettled(observations, missing) {
			// The others get as long again, so that a silent node doesn't use up a short deadline.
			isSettled = true
			timer := time.AfterFunc(max(time.Since(began), 2*silentGivenUp), cancel)
			defer timer.Stop()
		}
	}
	if ctx.Err() == nil || isSettled {
		c.nodes.decide(observations)
	}
}
