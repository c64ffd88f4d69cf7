package discovery

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/parts/discoverconf"
	"github.com/drover-lvs/drover/internal/daemon/status"
)

// Limits say which of the listed servers may enter a pool.
type Limits struct {
	Refuses func(netip.AddrPort) string // returns why a server is not allowed, or ""
	Max     int

	checks findings
}

// LimitsOf returns the limits of a discover block.
func LimitsOf(d *discoverconf.Discover) Limits { return Limits{Refuses: d.Refuses, Max: d.Max} }

// admit returns the listed servers sorted by address, with Refused set on those beyond the limits.
// The servers that the previous list has admitted come first, so a new one never pushes a working
// one out. Held and leaving servers don't count for Max, or they would keep their own replacements
// out.
func (l Limits) admit(listed, previous []Server) []Server {
	incumbent := make(map[key]bool, len(previous))
	for i := range previous {
		incumbent[keyOf(&previous[i])] = previous[i].Refused == ""
	}

	all := append([]Server{}, listed...)
	slices.SortFunc(all, byAddress)

	var old, fresh []*Server
	for i := range all {
		if incumbent[keyOf(&all[i])] {
			old = append(old, &all[i])
		} else {
			fresh = append(fresh, &all[i])
		}
	}

	bySince := func(a, b *Server) int { return a.Since.Compare(b.Since) }
	slices.SortStableFunc(old, bySince)
	slices.SortStableFunc(fresh, bySince)

	owners := make(map[netip.AddrPort]string, len(all))
	allowed := make([]*Server, 0, len(all))
	for _, s := range append(old, fresh...) {
		owner, taken := owners[s.Endpoint()]
		s.Refused = l.Refuses(s.Endpoint())
		switch {
		case s.Refused != "":
		case taken:
			s.Refused = owner + " has the same address"
		case !s.Held.IsZero(), leaves(*s):
			owners[s.Endpoint()] = s.By
		default:
			owners[s.Endpoint()] = s.By
			allowed = append(allowed, s)
		}
	}

	full := fmt.Sprintf("the discover block has its max of %d", l.Max)
	for _, s := range l.checks.beyond(l.Max, allowed, incumbent) {
		s.Refused = full
	}

	return all
}

// A key identifies a server from one list to the next.
type key struct {
	id       string
	endpoint netip.AddrPort
}

func keyOf(s *Server) key { return key{s.ID, s.Endpoint()} }

func byAddress(a, b Server) int {
	if order := a.Endpoint().Compare(b.Endpoint()); order != 0 {
		return order
	}
	return cmp.Compare(a.ID, b.ID)
}

// Merge returns the configuration of a file with the servers that a director has found, within that file's limits.
func Merge(file *config.Config, lists []status.Discovery) *config.Config {
	found := map[string][]config.Found{}
	for _, d := range discoverconf.Of(file) {
		if i := slices.IndexFunc(lists, func(f status.Discovery) bool { return f.Name == d.Name }); i >= 0 {
			l := List{Servers: LimitsOf(d).admit(lists[i].Servers, lists[i].Servers), Fallback: lists[i].Fallback}
			found[d.Name] = l.Found()
		}
	}

	return file.WithFound(found)
}
