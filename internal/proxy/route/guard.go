package route

import (
	"fmt"
	"net/netip"

	"go4.org/netipx"

	"github.com/drover-lvs/drover/internal/proxy/model"
)

// A Limit is the rate limit of one block.
type Limit struct {
	model.Limit
	// Key is unique in its table, unless the limit has a zone. It stays the same over a reload that
	// leaves the block's conditions and limit alone.
	Key string
}

// A guard is a compiled model.Guards.
type guard struct {
	allow, deny *netipx.IPSet // nil if not set
	limits      []*Limit      // none or one
	maxBody     int64
	auth        *model.Guards // nil if it does not ask who the client is
}

// limitKeys counts the uses of each key, to tell equal blocks apart.
type limitKeys map[string]int

// compileGuard compiles the guards of a rule, or of the site if r is nil. It returns nil if there are none.
func compileGuard(from *model.Guards, s *Site, r *model.Rule, keys limitKeys) *guard {
	asks := from.BasicAuth != nil || from.AuthRequest != nil
	if len(from.Allow)+len(from.Deny) == 0 && from.Limit == nil && from.MaxBody == 0 && !asks {
		return nil
	}

	g := &guard{maxBody: from.MaxBody}
	if asks {
		g.auth = from
	}
	if len(from.Allow) > 0 {
		g.allow = networkSet(from.Allow)
	}
	if len(from.Deny) > 0 {
		g.deny = networkSet(from.Deny)
	}

	if from.Limit != nil {
		key := fmt.Sprint(s.Name, " ", *from.Limit)
		if r != nil {
			key += " " + Describe(r.When)
		}

		keys[key]++
		key = fmt.Sprint(key, " ", keys[key])
		if from.Limit.Zone != "" {
			key = fmt.Sprint("zone ", from.Limit.Zone, " ", from.Limit.Requests, "/", from.Limit.Per)
		}

		g.limits = []*Limit{{Limit: *from.Limit, Key: key}}
	}

	return g
}

func networkSet(networks []netip.Prefix) *netipx.IPSet {
	var b netipx.IPSetBuilder
	for _, n := range networks {
		if n.Addr().Is4In6() && n.Bits() >= 96 {
			n = netip.PrefixFrom(n.Addr().Unmap(), n.Bits()-96)
		}
		b.AddPrefix(n)
	}

	set, _ := b.IPSet() // it skips an invalid prefix, which contains no address
	return set
}

// refuses reports whether the guard's networks keep a client out.
func (g *guard) refuses(client netip.Addr) bool {
	if g.allow != nil && !g.allow.Contains(client) {
		return true
	}
	return g.deny != nil && g.deny.Contains(client)
}

// apply adds the guard's networks, authentication and rate limit to a match.
func (g *guard) apply(m *Match, client netip.Addr) {
	m.Forbidden = m.Forbidden || g.refuses(client)
	if g.auth != nil {
		m.Auth = append(m.Auth, g.auth)
	}

	if m.Limits == nil {
		m.Limits = g.limits // it has no spare capacity, so a second limit copies it
	} else {
		m.Limits = append(m.Limits, g.limits...)
	}
}

// smaller returns the stricter of two size limits, where 0 means none.
func smaller(a, b int64) int64 {
	if a == 0 || b != 0 && b < a {
		return b
	}
	return a
}
