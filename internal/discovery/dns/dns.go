// Package dns lists the servers that the A, AAAA or SRV records of a name point to.
package dns

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"net/netip"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/miekg/dns"
	"golang.org/x/sync/errgroup"

	"github.com/drover-lvs/drover/internal/config/parts/discoverconf"
	"github.com/drover-lvs/drover/internal/discovery"
)

const (
	leastPause      = time.Second // for a TTL of 0, and after an error
	longestTTL      = time.Hour
	parallelLookups = 16
)

type registry struct{ discoverconf.DNSSource }

// New returns the registry of a name.
func New(settings discoverconf.DNSSource) discovery.Registry { return registry{settings} }

// Watch asks again when the first record expires, or after the interval.
func (r registry) Watch(ctx context.Context, _ string) iter.Seq[discovery.Listing] {
	var earlier samples
	return discovery.Poll(ctx, func() (*discovery.Listing, time.Duration) {
		l, ttl, err := r.list(ctx)
		if err != nil {
			l = discovery.Failed(err)
			ttl = 0
		} else {
			l = earlier.complete(l, time.Now(), ttl)
		}

		return &l, min(max(ttl, leastPause), r.Interval)
	})
}

func (r registry) list(ctx context.Context) (l discovery.Listing, ttl time.Duration, err error) {
	res, err := newResolver(r.Servers, max(r.Interval, longestTTL))
	if err != nil {
		return l, 0, err
	}

	if slices.Contains(r.Types, "SRV") {
		l, err = r.services(ctx, res)
		return l, res.ttl, err
	}

	addresses, err := res.addresses(ctx, r.Name, r.Types, nil)
	for _, a := range addresses {
		l.Servers = append(l.Servers, discovery.Server{Address: a})
	}

	return l, res.ttl, err
}

// services returns a server for each address of each target (RFC 2782). Those above the lowest priority are backups.
func (r registry) services(ctx context.Context, res *resolver) (l discovery.Listing, _ error) {
	reply, err := res.query(ctx, r.Name, "SRV")
	if err != nil {
		return l, err
	}

	var records []*dns.SRV
	for _, rr := range res.answers(reply.Answer, r.Name) {
		if srv, ok := rr.(*dns.SRV); ok && srv.Target != "." { // "." says that there is no such service
			records = append(records, srv)
		}
	}

	if len(records) == 0 {
		return l, nil
	}

	addresses := make([][]netip.Addr, len(records))
	failures := make([]error, len(records))
	var lookups errgroup.Group
	lookups.SetLimit(parallelLookups)

	var total atomic.Int64 // each of thousands of targets can have thousands of addresses
	for i, srv := range records {
		lookups.Go(func() error {
			if total.Load() <= discovery.MaxRecords {
				addresses[i], failures[i] = res.addresses(ctx, srv.Target, r.Families, reply.Extra)
				total.Add(int64(len(addresses[i])))
			}
			return nil
		})
	}

	_ = lookups.Wait() // the errors are in failures
	if total.Load() > discovery.MaxRecords {
		return l, fmt.Errorf("%s: %w", r.Name, discovery.ErrTooMany)
	}

	lowest := slices.MinFunc(records, func(a, b *dns.SRV) int { return int(a.Priority) - int(b.Priority) }).Priority
	for i, srv := range records {
		switch err := failures[i]; {
		case errors.Is(err, errSilent): // that says nothing about the target
			return l, err
		case err != nil:
			l.Skipped = append(l.Skipped, err.Error())
		case len(addresses[i]) == 0:
			l.Skipped = append(l.Skipped, fmt.Sprintf("%s has no %s record",
				srv.Target, strings.Join(r.Families, " or ")))
		}

		for _, a := range addresses[i] {
			l.Servers = append(l.Servers, discovery.Server{
				Address: a,
				Port:    srv.Port,
				By:      strings.TrimSuffix(srv.Target, "."),
				Backup:  srv.Priority > lowest,
				Weight:  int32(srv.Weight), HasWeight: srv.Weight > 0, // 0 means no preference, and drains nothing
			})
		}
	}

	return l, nil
}
