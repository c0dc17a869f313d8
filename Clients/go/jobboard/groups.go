package jobboard

import (
	"cmp"
	"context"
	"time"

	"jobboard.example/jobboard.git/Clients/go/internal/jsontext"
	"jobboard.example/jobboard.git/Clients/go/internal/wire"
)

// GroupOrder says which of a group's jobs can be claimed.
type GroupOrder string

// The rules for [GroupPolicy.Order].
const (
	OrderReady GroupOrder = "ready" // Any that is ready.
	OrderFIFO  GroupOrder = "fifo"  // Only the oldest.
)

// NoJobs stands for a limit of 0 in a [GroupPolicy], where 0 means that the limit is not set.
const NoJobs = -1

// GroupPolicy limits each [Group] that matches its pattern.
type GroupPolicy struct {
	Pattern string     // A group's name, or a prefix followed by *.
	Running int        // The most claimed jobs, or [NoJobs].
	Rates   []Rate     // Up to three, which must all hold.
	Weight  int        // The group's share of claims, compared with other busy groups: 1 to 1,000.
	Order   GroupOrder // Which of its jobs can be claimed. Default: [OrderReady].
	MaxJobs int        // The most unclaimed and claimed jobs, or [NoJobs].
	// Together makes it a shared limit: Running and Rates bind all matching groups in sum, and with "*" the whole board.
	// It can have no other limits, and holds besides the pattern's ordinary policy. It needs a cluster of format 7.
	Together bool
	// Reset makes [Client.SetGroup] remove the limits that are not set here. Otherwise they stay as they are.
	Reset bool
}

// Rate allows Count claims in each period.
type Rate struct {
	Count int           // The claims in each period.
	Per   time.Duration // The period.
	Burst int           // Claims at once after a quiet time. Default: 1, or 50 ms worth if that is more.
}

type policyFields struct {
	Pattern  string       `json:"pattern"`
	Running  *int         `json:"running,omitempty"`
	Rates    []rateFields `json:"rates,omitempty"`
	Weight   int          `json:"weight,omitempty"`
	Order    GroupOrder   `json:"order,omitempty"`
	MaxJobs  *int         `json:"max_jobs,omitempty"`
	Reset    bool         `json:"reset,omitempty"`
	Together bool         `json:"together,omitempty"`
}

type rateFields struct {
	Count int          `json:"count"`
	Per   Milliseconds `json:"per_ms"`
	Burst int          `json:"burst,omitempty"`
}

func encodeLimit(limit int) *int {
	switch limit {
	case 0:
		return nil
	case NoJobs:
		return new(int)
	}
	return &limit
}

func decodeLimit(limit *int) int {
	if limit == nil {
		return 0
	}
	return cmp.Or(*limit, NoJobs)
}

// SetGroup creates or changes the policy with this pattern, or its shared limit. A policy that would take [OrderFIFO] from a
// group is refused unless it sets an Order.
func (c *Client) SetGroup(ctx context.Context, p GroupPolicy) error {
	fields := policyFields{
		Pattern: p.Pattern, Running: encodeLimit(p.Running), Weight: p.Weight, Order: p.Order, MaxJobs: encodeLimit(p.MaxJobs),
		Reset: p.Reset, Together: p.Together,
	}
	path, err := c.path()
	for _, rate := range p.Rates {
		fields.Rates = append(fields.Rates, rateFields{rate.Count, Milliseconds(wire.Milliseconds(rate.Per)), rate.Burst})
		err = cmp.Or(err, checkUnit("Per", rate.Per))
	}
	return c.change(ctx, path+"/groups/set", cmp.Or(err, checkText("a pattern", p.Pattern)), jsontext.Must(fields))
}

// GroupPolicies returns all the board's policies and shared limits.
func (c *Client) GroupPolicies(ctx context.Context) ([]GroupPolicy, error) {
	path, err := c.path()
	if err != nil {
		return nil, err
	}
	var answer struct {
		Policies []policyFields
		Count    int `json:"policy_count"`
	}
	err = c.cluster.get(ctx, path+"/groups", query{"limit": "1"}, 0, &answer)
	if err == nil && answer.Count > len(answer.Policies) {
		// Older clusters lack this route. The decoder would keep the fields of the items that it overwrites.
		answer.Policies = nil
		err = c.cluster.get(ctx, path+"/groups/policies", nil, 0, &answer)
	}
	if err != nil {
		return nil, err
	}
	var policies []GroupPolicy
	for _, f := range answer.Policies {
		p := GroupPolicy{
			Pattern: f.Pattern, Weight: f.Weight, Order: f.Order, Together: f.Together,
			Running: decodeLimit(f.Running), MaxJobs: decodeLimit(f.MaxJobs),
		}
		for _, rate := range f.Rates {
			p.Rates = append(p.Rates, Rate{rate.Count, rate.Per.Duration(), rate.Burst})
		}
		policies = append(policies, p)
	}
	return policies, nil
}

// DeleteGroup deletes the policy with this pattern, or fails with [ErrNotFound]. The jobs stay.
func (c *Client) DeleteGroup(ctx context.Context, pattern string) error {
	return c.deletePolicy(ctx, pattern, false)
}

// DeleteSharedLimit is [Client.DeleteGroup] for the policy that has [GroupPolicy.Together].
func (c *Client) DeleteSharedLimit(ctx context.Context, pattern string) error {
	return c.deletePolicy(ctx, pattern, true)
}

func (c *Client) deletePolicy(ctx context.Context, pattern string, isShared bool) error {
	body := jsontext.Object{}.String("pattern", pattern).Flag("together", isShared)
	path, err := c.path()
	return c.change(ctx, path+"/groups/delete", cmp.Or(err, checkText("a pattern", pattern)), body.End())
}

// GroupPauseOptions says why and for how long a group is paused.
type GroupPauseOptions struct {
	Reason string        // For the people who find the pause.
	Until  time.Time     // When the pause ends. Default: at [Client.ResumeGroup].
	For    time.Duration // How long the pause lasts, instead of Until.
}

// PauseGroup stops the claims of one group, which need not have jobs. Posts and running jobs go on. A second pause replaces the
// first. It needs a cluster of format 7.
func (c *Client) PauseGroup(ctx context.Context, group string, o GroupPauseOptions) error {
	body := withPauseTerms(jsontext.Object{}.AnyString("group", group), o.Reason, o.Until, o.For)
	path, err := c.path()
	return c.change(ctx, path+"/groups/pause", cmp.Or(err, checkText("a group", group), checkUnit("For", o.For)), body.End())
}

// ResumeGroup ends the pause of a group.
func (c *Client) ResumeGroup(ctx context.Context, group string) error {
	body := jsontext.Object{}.AnyString("group", group)
	path, err := c.path()
	return c.change(ctx, path+"/groups/resume", cmp.Or(err, checkText("a group", group)), body.End())
}
