package snmp

import (
	"cmp"
	"context"
	"net/netip"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/net/agentx"
)

var (
	keepalivedOID = agentx.OID{1, 3, 6, 1, 4, 1, 9586, 100, 5}
	globalOID     = keepalivedOID.Child(1)
	vrrpOID       = keepalivedOID.Child(2)
	checkOID      = keepalivedOID.Child(3)
	rfc2787OID    = agentx.OID{1, 3, 6, 1, 2, 1, 68}
	rfc6527OID    = agentx.OID{1, 3, 6, 1, 2, 1, 207}
)

// A walk asks for each value separately, so tables are kept for a while. An event makes them stale at once.
const (
	tablesAge   = time.Second
	countersAge = 5 * time.Second // keepalived's
	restFactor  = 50              // large tables are kept this many times as long as they took to build
)

// mib returns the subtrees that the settings ask for, under keepalived's descriptions.
func (p *Part) mib(ctx context.Context, s *config.SNMP) (mib agentx.MIB) {
	add := func(wanted bool, oid agentx.OID, name string, tables func(*config.Config) []*agentx.Table) {
		if wanted {
			mib = append(mib, agentx.Subtree{
				OID:         oid,
				Description: "The MIB module for " + name,
				Tables:      p.cached(tables),
			})
		}
	}

	ofVRRP := func(tables func(*routers) []*agentx.Table) func(*config.Config) []*agentx.Table {
		return func(c *config.Config) []*agentx.Table {
			if len(c.VRRP.Instances)+len(c.VRRP.StaticAddresses) == 0 { // keepalived would have no VRRP process
				return nil
			}
			return tables(p.readRouters(c))
		}
	}

	counters := &counterCache{read: p.sources.Services, age: cmp.Or(s.Refresh, countersAge)}
	add(s.VRRP || s.Checker, globalOID, "Keepalived", func(c *config.Config) []*agentx.Table {
		return globalTables(c, p.sources.Version)
	})
	add(s.VRRP, vrrpOID, "KEEPALIVED-VRRP", ofVRRP((*routers).tables))
	add(s.RFCv2, rfc2787OID, "VRRP", ofVRRP((*routers).rfc2787))
	add(s.RFCv3, rfc6527OID, "VRRPV3", ofVRRP((*routers).rfc6527))

	add(s.Checker, checkOID, "Healthchecker", func(*config.Config) []*agentx.Table {
		c, running, err := p.sources.Pools(ctx)
		if err != nil || len(c.VirtualServers) == 0 { // an error means that the director is stopping
			return nil
		}
		return checkTables(c, running, counters)
	})

	return mib
}

// cached returns a function that calls build only if its last result is stale. It is for one goroutine.
func (p *Part) cached(build func(*config.Config) []*agentx.Table) func() []*agentx.Table {
	var (
		tables []*agentx.Table
		built  time.Time
		took   time.Duration
		seen   int
	)

	return func() []*agentx.Table {
		c, _, changes := p.current()
		if time.Since(built) >= min(restFactor*took, countersAge) &&
			(changes != seen || time.Since(built) >= tablesAge) {
			began := time.Now()
			tables = build(c)
			built = time.Now()
			took = time.Since(began)
			seen = changes
		}

		return tables
	}
}

// entry returns an empty table by its number in a subtree.
func entry(subtree agentx.OID, table ...uint32) *agentx.Table {
	return agentx.NewTable(slices.Concat(subtree, table, agentx.OID{1}))
}

// addEach adds a row for each item. Its index is the outer table's, and then its position from 1.
func addEach[T any](t *agentx.Table, outer agentx.OID, items []T, row func(*T) agentx.Row) *agentx.Table {
	for i := range items {
		t.Add(outer.Child(uint32(i+1)), func() agentx.Row { return row(&items[i]) })
	}
	return t
}

// optional returns a string that is absent if it is empty.
func optional(s string) agentx.Value { return agentx.String(s).If(s != "") }

func command(s *syntax.Script) agentx.Value { return optional(s.Quoted()) }

func program(s *syntax.Script) agentx.Value {
	if s == nil {
		return agentx.Value{}
	}
	return agentx.String(s.Command[0])
}

func seconds(d time.Duration) agentx.Value { return agentx.Gauge(d / time.Second) }

func microseconds(d time.Duration) agentx.Value { return agentx.Gauge(d.Microseconds()) }

// addressType returns an InetAddressType. keepalived calls everything but IPv4 "ipv6".
func addressType(a netip.Addr) agentx.Value { return agentx.Truth(a.Is4()) }
