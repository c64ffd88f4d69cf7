package rules

import (
	"cmp"
	"strconv"
	"strings"

	"github.com/drover-lvs/drover/internal/datapath/active"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/net/control"
)

// maxRate is the highest rate and burst that the data path can count.
const maxRate = 1_000_000

// A Limit says how many connections each source may open.
type Limit struct {
	Rate  uint32 `json:"rate" jsonschema:"maximum=1000000"`            // per second; 0: no limit
	Burst uint32 `json:"burst,omitempty" jsonschema:"maximum=1000000"` // at once; default: the rate
}

// ParseLimit parses --rate and --burst of "drover acl limit". The rate "off" means no limit, and a burst of 0 means the
// same as the rate.
func ParseLimit(rate string, burst uint32) (Limit, error) {
	if rate == "off" {
		return Limit{}, nil
	}

	n, err := strconv.ParseUint(strings.TrimSuffix(rate, "/s"), 10, 32)
	if err != nil || n == 0 || n > maxRate || burst > maxRate {
		return Limit{}, control.Invalid("rate", "--rate %q --burst %d: expected N/s and B up to 1,000,000, or --rate off", rate, burst)
	}

	return Limit{uint32(n), cmp.Or(burst, uint32(n))}, nil
}

// SetLimit sets the per-source rate limit on new connections, and returns it with the default burst filled in. Rate 0
// removes the limit.
func SetLimit(l Limit) (Limit, error) {
	switch {
	case l.Rate > maxRate:
		return l, control.Invalid("rate", "rate %d: expected 0 to %d", l.Rate, maxRate)
	case l.Burst > maxRate:
		return l, control.Invalid("burst", "burst %d: expected 0 to %d", l.Burst, maxRate)
	case l.Rate == 0 || l.Burst == 0:
		l.Burst = l.Rate
	}

	return l, active.With(true, func(t active.Table) error { return t.SetAccessLimit(lvs.AccessLimit(l)) })
}
