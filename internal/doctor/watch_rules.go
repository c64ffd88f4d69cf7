package doctor

import (
	"context"
	"fmt"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/lvs/firewall"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

const (
	rulesInterval  = 3 * time.Second // the least time between two comparisons of netfilter with the services
	legacyInterval = time.Minute     // between two reads of iptables-legacy, which signals no changes
	rulesShare     = 50              // a comparison is followed by a pause of this many times its duration
)

// A ruleCache keeps netfilter's rules for a Watch, because reading them runs several programs.
type ruleCache struct {
	generation func() firewall.Generation
	read       func(context.Context) (*firewall.Ruleset, error)

	seen         firewall.Generation
	readAt, next time.Time
	ruleset      *firewall.Ruleset
	bypassed     []status.Problem
	err          error
	failures     int // consecutive reads
}

// update adds the rules, and the problems that follow from them, to the facts. It returns an error if the last two
// reads have failed: one may time out on a busy host.
func (c *ruleCache) update(ctx context.Context, f *Facts) error {
	if began := time.Now(); sleep.Elapsed(c.next, began, 0) {
		g := c.generation()
		rereadDue := (g.Legacy || c.err != nil) && began.Sub(c.readAt) > legacyInterval
		switch {
		case g.Empty:
			c.seen = g
			c.ruleset = nil
			c.err = nil
			c.failures = 0

		case g != c.seen || c.readAt.IsZero() || c.failures == 1 || rereadDue:
			c.seen = g
			c.readAt = began
			c.ruleset, c.err = c.read(ctx)
			if c.err != nil {
				c.err = fmt.Errorf("read netfilter's rules: %w", c.err)
				c.failures++
			} else {
				c.failures = 0
			}
		}

		f.Firewall = c.ruleset
		c.bypassed = Bypassed(f)
		c.next = began.Add(min(max(rulesInterval, rulesShare*time.Since(began)), 5*time.Minute))
	}

	f.Firewall = c.ruleset
	f.bypassed = c.bypassed

	if c.failures < 2 {
		return nil
	}

	return c.err
}
