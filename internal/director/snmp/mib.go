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

// These are the roots of keepalived's MIB and its three parts, and of the standard MIBs for VRRP versions 2 and 3.
var (
	keepalivedOID = agentx.OID{1, 3, 6, 1, 4, 1, 9586, 100, 5}
	globalOID     = keepalivedOID.Child(1)
	vrrpOID       = keepalivedOID.Child(2)
	checkOID      = keepalivedOID.Child(3)
	rfc2787OID    = agentx.OID{1, 3, 6, 1, 2, 1, 68}
	rfc6527OID    = agentx.OID{1, 3, 6, 1, 2, 1, 207}
)

// An SNMP walk requests each value separately, so the tables are cached.
const (
	// tablesAge is how long the tables stay fresh, unless an event makes them stale earlier.
	tablesAge = time.Second

	// countersAge is how long the traffic counters stay fresh by default, as in keepalived.
	countersAge = 5 * time.Second

	// restFactor limits the CPU time that large tables cost. Even stale tables are used for this many times as long as
	// they took to build, up to countersAge.
	restFactor = 50
)

// A tableBuilder builds the tables of one subtree from the current configuration.
type tableBuilder func(*config.Config) []*agentx.Table

// mib returns the subtrees that the settings enable.
func (p *Part) mib(ctx context.Context, s *config.SNMP) agentx.MIB {
	var mib agentx.MIB

	if s.VRRP || s.Checker {
		build := func(c *config.Config) []*agentx.Table { return globalTables(c, p.sources.Version) }
		mib = append(mib, p.subtree(globalOID, "Keepalived", build))
	}

	if s.VRRP {
		mib = append(mib, p.subtree(vrrpOID, "KEEPALIVED-VRRP", p.vrrpBuilder((*routers).tables)))
	}
	if s.RFCv2 {
		mib = append(mib, p.subtree(rfc2787OID, "VRRP", p.vrrpBuilder((*routers).rfc2787)))
	}
	if s.RFCv3 {
		mib = append(mib, p.subtree(rfc6527OID, "VRRPV3", p.vrrpBuilder((*routers).rfc6527)))
	}

	if s.Checker {
		mib = append(mib, p.subtree(checkOID, "Healthchecker", p.checkerBuilder(ctx, s)))
	}

	return mib
}

// subtree returns a subtree with cached tables, and with keepalived's description of the named MIB module.
func (p *Part) subtree(oid agentx.OID, module string, build tableBuilder) agentx.Subtree {
	return agentx.Subtree{
		OID:         oid,
		Description: "The MIB module for " + module,
		Tables:      p.cached(build),
	}
}

// vrrpBuilder returns a builder that reads the state of the virtual routers, and passes it to tables.
func (p *Part) vrrpBuilder(tables func(*routers) []*agentx.Table) tableBuilder {
	return func(c *config.Config) []*agentx.Table {
		// With such a configuration, keepalived has no VRRP process that could answer.
		if len(c.VRRP.Instances) == 0 && len(c.VRRP.StaticAddresses) == 0 {
			return nil
		}

		return tables(p.readRouters(c))
	}
}

// checkerBuilder returns a builder for the tables of virtual and real servers.
func (p *Part) checkerBuilder(ctx context.Context, s *config.SNMP) tableBuilder {
	counters := &counterCache{read: p.sources.Services, age: cmp.Or(s.Refresh, countersAge)}

	return func(*config.Config) []*agentx.Table {
		// The pools return the configuration that matches their state. An error means that the director is stopping.
		c, running, err := p.sources.Pools(ctx)
		if err != nil || len(c.VirtualServers) == 0 {
			return nil
		}

		return checkTables(c, running, counters)
	}
}

// cached returns a function that calls build only if its last result is stale. The function is not safe for concurrent
// use.
func (p *Part) cached(build tableBuilder) func() []*agentx.Table {
	var (
		tables      []*agentx.Table
		builtAt     time.Time
		buildTime   time.Duration
		changesSeen int
	)

	return func() []*agentx.Table {
		c, _, changes := p.current()

		age := time.Since(builtAt)
		stale := changes != changesSeen || age >= tablesAge
		tooSoon := age < min(restFactor*buildTime, countersAge)
		if !stale || tooSoon {
			return tables
		}

		began := time.Now()
		tables = build(c)

		builtAt = time.Now()
		buildTime = time.Since(began)
		changesSeen = changes

		return tables
	}
}

// entry returns an empty table by its number in a subtree.
func entry(subtree agentx.OID, table ...uint32) *agentx.Table {
	return agentx.NewTable(slices.Concat(subtree, table, agentx.OID{1}))
}

// addEach adds a row for each item. A row's index is the index in the outer table, followed by the item's
// position, counted from 1.
func addEach[T any](t *agentx.Table, outer agentx.OID, items []T, row func(*T) agentx.Row) *agentx.Table {
	for i := range items {
		t.Add(outer.Child(uint32(i+1)), func() agentx.Row { return row(&items[i]) })
	}
	return t
}

// optional returns a string that is absent if it is empty.
func optional(s string) agentx.Value { return agentx.String(s).If(s != "") }

// command returns a script with its arguments, quoted as in keepalived.
func command(s *syntax.Script) agentx.Value { return optional(s.Quoted()) }

// program returns a script without its arguments. The value is absent if s is nil.
func program(s *syntax.Script) agentx.Value {
	if s == nil {
		return agentx.Value{}
	}
	return agentx.String(s.Command[0])
}

func seconds(d time.Duration) agentx.Value { return agentx.Gauge(d / time.Second) }

func microseconds(d time.Duration) agentx.Value { return agentx.Gauge(d.Microseconds()) }

// addressType returns an InetAddressType, whose ipv4(1) and ipv6(2) have the numbers of true and false.
// keepalived calls everything but IPv4 "ipv6".
func addressType(a netip.Addr) agentx.Value { return agentx.Truth(a.Is4()) }
