package upstream

import (
	"context"
	"errors"
	"maps"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

const (
	resolveEvery    = 5 * time.Second
	firstLookup     = 2 * time.Second // a start or reload waits this long for new names
	laterLookup     = 15 * time.Second
	parallelLookups = 32
)

// A name is a DNS name that stands for servers.
type name struct {
	addrs []netip.Addr // of the last lookup that succeeded, sorted
	err   error        // of the last lookup
	since time.Time    // when lookups began to fail
}

// An answer is the result of a lookup.
type answer struct {
	addrs []netip.Addr
	err   error
}

// hostNames returns the DNS names in the pools.
func hostNames(pools []model.Pool) map[string]bool {
	hosts := map[string]bool{}
	for i := range pools {
		for _, block := range blocks(&pools[i]) {
			if _, err := netip.ParseAddr(block.Host); err != nil && block.Socket == "" {
				hosts[block.Host] = true
			}
		}
	}

	return hosts
}

// addresses returns the addresses that a server's Host stands for. The caller holds s.mu.
func (s *Set) addresses(host string) []netip.Addr {
	if n := s.names[host]; n != nil {
		return n.addrs
	}

	if ip, err := netip.ParseAddr(host); err == nil {
		return []netip.Addr{ip.Unmap()}
	}

	return nil
}

// unknown returns the hosts that have no address yet.
func (s *Set) unknown(hosts map[string]bool) []string {
	s.mu.Lock()
	defer s.mu.Unlock()

	return slices.DeleteFunc(slices.Collect(maps.Keys(hosts)), func(host string) bool {
		return len(s.addresses(host)) > 0
	})
}

// lookUp resolves the hosts in parallel. Unless ctx has a deadline, it takes firstLookup at most.
func (s *Set) lookUp(ctx context.Context, hosts []string) map[string]answer {
	if _, ok := ctx.Deadline(); !ok {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, firstLookup)
		defer cancel()
	}

	var mu sync.Mutex // protects found
	found := map[string]answer{}
	var lookups errgroup.Group
	lookups.SetLimit(parallelLookups)

	for _, host := range hosts {
		lookups.Go(func() error {
			a := tidy(s.options.Lookup(ctx, host))
			mu.Lock()
			defer mu.Unlock()
			found[host] = a
			return nil
		})
	}

	_ = lookups.Wait() // the errors are in found
	return found
}

func tidy(addrs []netip.Addr, err error) answer {
	if dns, ok := errors.AsType[*net.DNSError](err); ok {
		err = errors.New(dns.Err) // the rest repeats the name
	}
	if err == nil && len(addrs) == 0 {
		err = errors.New("the name has no address")
	}

	var sorted []netip.Addr
	for _, ip := range addrs {
		sorted = append(sorted, ip.Unmap())
	}

	slices.SortFunc(sorted, netip.Addr.Compare)
	return answer{slices.Compact(sorted), err}
}

// keepNames forgets all names but the given hosts, and records the answers. The caller holds s.mu.
func (s *Set) keepNames(hosts map[string]bool, found map[string]answer) {
	maps.DeleteFunc(s.names, func(host string, _ *name) bool { return !hosts[host] })
	for host := range hosts {
		if s.names[host] == nil {
			s.names[host] = &name{}
		}
	}

	s.record(found)
}

// record stores answers, and reports whether any addresses have changed. A failed lookup keeps the last addresses.
func (s *Set) record(found map[string]answer) (changed bool) {
	for host, a := range found {
		n := s.names[host]
		if n == nil {
			continue // a reload has removed it
		}

		moved := a.err == nil && !slices.Equal(n.addrs, a.addrs)
		if moved {
			n.addrs = a.addrs
			changed = true
		}

		toggled := (a.err == nil) != (n.err == nil)
		n.err = a.err

		if toggled {
			n.since = time.Now()
		}
		if moved || toggled {
			s.emitName(host, n)
		}
	}

	return changed
}

// resolve looks up all names at intervals, until ctx ends.
func (s *Set) resolve(ctx context.Context) {
	for sleep.For(ctx, resolveEvery) == nil {
		s.mu.Lock()
		hosts := slices.Collect(maps.Keys(s.names))
		s.mu.Unlock()

		limited, cancel := context.WithTimeout(ctx, laterLookup)
		found := s.lookUp(limited, hosts)
		cancel()

		s.mu.Lock()
		if ctx.Err() == nil && s.record(found) {
			s.rebuild()
		}
		s.mu.Unlock()
	}
}
