package discovery

import (
	"cmp"
	"fmt"
	"net/netip"
	"strings"
	"time"
	"unicode"

	"github.com/drover-lvs/drover/internal/text/charset"
	"github.com/drover-lvs/drover/internal/text/input"
)

const (
	// MaxListed is the most servers that a source may list, refused ones included.
	MaxListed = 20_000
	// MaxSkipped is how many lines of Listing.Skipped the status shows. It only counts the others,
	// so they may be empty.
	MaxSkipped = 10
	maxName    = 64 // characters
	maxWeight  = 65535
)

// tidy turns what a source has yielded into records like the agents': one for each address and
// port, with an ID, and with Since from the previous list. A port other than 0 replaces the
// registry's.
func tidy(l Listing, port uint16, previous []Server, now time.Time) Listing {
	known := make(map[netip.AddrPort]*Server, len(previous))
	for i := range previous {
		known[previous[i].Endpoint()] = &previous[i]
	}

	servers := make([]Server, 0, len(l.Servers))
	index := make(map[netip.AddrPort]int, len(l.Servers))
	for i := range l.Servers {
		listed := &l.Servers[i]
		s := Server{
			Address: listed.Address.Unmap().WithZone(""),
			Port:    cmp.Or(port, listed.Port),
			Backup:  listed.Backup,
			Since:   now,
		}

		s.HasWeight = listed.HasWeight
		if s.HasWeight {
			s.Weight = min(max(listed.Weight, 0), maxWeight)
		}

		s.ID = s.Where()
		if known[s.Endpoint()] != nil {
			s.Since = known[s.Endpoint()].Since
		}

		s.By = cmp.Or(fmt.Sprintf("%.*s", maxName, printable(listed.By)), s.ID)
		if at, twice := index[s.Endpoint()]; !twice {
			index[s.Endpoint()] = len(servers)
			servers = append(servers, s)
		} else if l.prefers(&s, &servers[at]) {
			servers[at] = s
		}
	}

	l.Servers = servers
	return l
}

// prefers reports whether the record s counts instead of another of the same server, whatever their order in the list.
func (l *Listing) prefers(s, other *Server) bool {
	if l.DrainWins && s.Drained() != other.Drained() {
		return s.Drained()
	}
	return cmp.Or(rankOf(other)-rankOf(s), cmp.Compare(s.Weight, other.Weight), cmp.Compare(other.By, s.By)) > 0
}

// printable returns a registry's text as one line of limited length, without control characters.
func printable(text string) string {
	return strings.Map(func(c rune) rune {
		if !unicode.IsPrint(c) {
			return '?'
		}
		return c
	}, charset.Readable(input.Clip(text)))
}
