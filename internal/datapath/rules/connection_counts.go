package rules

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"slices"

	"github.com/drover-lvs/drover/internal/datapath/active"
	"github.com/drover-lvs/drover/internal/lvs"
)

// ConnectionCounts say which clients and servers have the most connections.
type ConnectionCounts struct {
	Total   int            `json:"total"`
	States  map[string]int `json:"states"`
	Clients []AddressCount `json:"clients"`
	Servers []AddressCount `json:"servers"`
	// By how much a client's or server's count can be too low. It is 0 up to 50,000 different addresses.
	Margin int `json:"margin"`
}

// An AddressCount is the number of connections of a client's address, or of a server's address and port.
type AddressCount struct {
	Address     string `json:"address"`
	Connections int    `json:"connections"`
}

// CountConnections counts the matching connections by state, client and server. It reads the table once, in bounded
// memory.
func CountConnections(ctx context.Context, f ConnectionFilter) (ConnectionCounts, error) {
	counts := ConnectionCounts{States: map[string]int{}}
	m, err := f.matcher()
	if err != nil {
		return counts, err
	}

	clients := newTally[netip.Addr]()
	servers := newTally[netip.AddrPort]()
	count := func(c lvs.Connection) bool {
		counts.Total++
		counts.States[stateOf(&c)]++
		clients.add(c.Client.Addr())
		servers.add(c.Destination)
		return true
	}

	err = active.With(false, func(t active.Table) (err error) {
		for next := uint32(0); ctx.Err() == nil; {
			next, err = m.scan(t, next, count)
			if err != nil || next == 0 {
				return err
			}
		}

		return ctx.Err()
	})

	counts.Clients = clients.top(m.limit)
	counts.Servers = servers.top(m.limit)
	counts.Margin = max(clients.margin, servers.margin)

	return counts, err
}

// tallySize is the most addresses that are counted at a time when finding the clients or servers
// with the most connections.
const tallySize = 50_000

type address[A any] interface {
	comparable
	fmt.Stringer
	Compare(A) int
}

// A tally finds the most frequent addresses with the Misra-Gries algorithm: when it is full, a new address
// decrements every count. After n additions, no count is too low by more than n/tallySize.
type tally[A address[A]] struct {
	counts map[A]int
	margin int // how often it was full
}

func newTally[A address[A]]() *tally[A] { return &tally[A]{counts: map[A]int{}} }

func (t *tally[A]) add(a A) {
	t.counts[a]++
	if len(t.counts) <= tallySize {
		return
	}

	t.margin++

	for a, n := range t.counts {
		if n == 1 {
			delete(t.counts, a)
		} else {
			t.counts[a] = n - 1
		}
	}
}

func (t *tally[A]) top(n int) []AddressCount {
	type entry struct {
		address A
		count   int
	}

	all := make([]entry, 0, len(t.counts))
	for a, count := range t.counts {
		all = append(all, entry{a, count})
	}

	slices.SortFunc(all, func(a, b entry) int { return cmp.Or(b.count-a.count, a.address.Compare(b.address)) })

	top := make([]AddressCount, min(n, len(all)))
	for i := range top {
		top[i] = AddressCount{all[i].address.String(), all[i].count}
	}

	return top
}
