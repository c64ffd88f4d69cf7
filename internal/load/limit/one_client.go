package limit

import (
	"fmt"
	"net/http"

	"github.com/drover-lvs/drover/internal/load"
	"github.com/drover-lvs/drover/internal/load/site"
)

// rateLimit returns a bottleneck if the test has missed its target mainly by status 429, or nil.
func rateLimit(m *site.Measurement, t Target) *Bottleneck {
	limited := m.Statuses[http.StatusTooManyRequests]
	if 2*limited <= m.Failed || m.FailedShare() <= t.Errors {
		return nil
	}

	return &Bottleneck{
		Kind:      OnRateLimit,
		OneClient: true,
		Advice:    "Exempt this client from the rate limit, and measure again.",
		Text: fmt.Sprintf("A rate limit stopped the test: %s of the requests got status 429.",
			load.PercentText(float64(limited)/float64(m.Requests))),
	}
}

// allowForPinning corrects a bottleneck that may lie in the one web server that got all the load.
// Neither a lower weight nor another server would change that.
func allowForPinning(b *Bottleneck, m *site.Measurement) {
	if m.PinnedBy == "" {
		return
	}
	if b.Known() && b.Role != site.RoleWeb && b.Role != site.RoleBoth {
		return
	}

	b.OneClient = true
	b.Advice = "Only one server got the load. To measure the site, test from several clients at once, or without " + m.PinnedBy + "."
}
