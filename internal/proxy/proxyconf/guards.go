package proxyconf

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/text/units"
)

var guardRows = slices.Concat(keyword.Table[block]{
	networksRow("allow", "Other clients get 403", func(b *block) *[]netip.Prefix { return &b.Guards.Allow }),
	networksRow("deny", "These clients get 403, even if `allow` has them. `all` is everyone", func(b *block) *[]netip.Prefix {
		return &b.Guards.Deny
	}),
	{Name: "limit", Values: "NUMBER/TIME [burst NUMBER] [queue NUMBER] [zone NAME] [once]", Help: "Each client's rate, such as 5/s or 100/10min. Requests above it get 429. `burst` is how many may come at once, by default the rate's NUMBER. With `queue`, that many more wait for their turn. Limits with the same zone and rate count together. `once` skips a request that a limit has counted before a reroute", Read: readLimit},
	{Name: "max_body", Values: "SIZE", Help: "Larger requests get 413. A block's size replaces the site's; of several blocks, the smallest counts", Read: readMaxBody},
	keyword.Of("exclusive", "[on|off]", "Keeps the block's guards away from the requests that an earlier block matches, as nginx's locations do", (*line).Switch,
		func(b *block) *bool { return &b.Guards.Exclusive }),
}, authRows)

// errTwice refuses a second guard of a kind. Other keywords only warn, and the last line counts.
var errTwice = errors.New("the block already has one: remove one of them")

func readLimit(b *block, l *line) (err error) {
	const usage = "a rate such as 5/s or 100/10min, and optionally burst NUMBER"
	words := l.Statement().Values()
	limit := &model.Limit{}
	if n := len(words); n%2 == 0 { // the other options are pairs
		words, limit.Once = cutLastWord(words, "once")
	}
	if n := len(words); n > 2 && words[n-2] == "zone" {
		words, limit.Zone = words[:n-2], words[n-1]
	}

	if n := len(words); n > 2 && words[n-2] == "queue" {
		if limit.Queue, err = number(words[n-1], 1, 1<<30, "a number"); err != nil {
			return err
		}
		words = words[:n-2]
	}

	if len(words) != 1 && (len(words) != 3 || words[1] != "burst") {
		return errors.New("expected " + usage)
	}
	if b.Guards.Limit != nil {
		return errTwice
	}

	count, period, _ := strings.Cut(words[0], "/")
	if period != "" && !strings.ContainsAny(period[:1], ".0123456789") {
		period = "1" + period
	}

	limit.Per, _ = units.ParseDuration(period)
	limit.Requests, err = number(count, 1, 1<<30, "")
	if err != nil || limit.Per == 0 {
		return fmt.Errorf("%q: expected %s", words[0], usage)
	}

	if len(words) == 3 {
		limit.Burst, err = number(words[2], 1, 1<<30, "a burst")
	}

	b.Guards.Limit = limit
	return err
}

func readMaxBody(b *block, l *line) (err error) {
	if b.Guards.MaxBody != 0 {
		return errTwice
	}

	b.Guards.MaxBody, err = l.Size()
	if err == nil && b.Guards.MaxBody == 0 {
		err = errors.New("expected a size above 0; without the line there is no limit")
	}

	return err
}
