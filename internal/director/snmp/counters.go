package snmp

import (
	"cmp"
	"net/netip"
	"time"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/net/agentx"
)

// A counterCache holds the data path's counters. While they can't be read, rows lack them, because
// 0 would look like a reset.
type counterCache struct {
	read func() ([]lvs.ServiceState, error)
	age  time.Duration

	readAt   time.Time
	services map[lvs.ServiceKey]*lvs.Stats // nil after an error
	servers  map[serverKey]*lvs.Destination
}

type serverKey struct {
	service lvs.ServiceKey
	addr    netip.AddrPort
}

// keyOf leaves out the port with DR and TUN, where the data path has the service's.
func keyOf(service lvs.ServiceKey, d *lvs.Destination) serverKey {
	if !d.Forwarding.Translates() {
		return serverKey{service, netip.AddrPortFrom(d.Addr.Addr(), 0)}
	}
	return serverKey{service, d.Addr}
}

// refresh reads the counters if they are too old, and reports whether there are any.
func (c *counterCache) refresh() bool {
	if time.Since(c.readAt) < c.age {
		return c.services != nil
	}

	all, err := c.read()
	c.readAt = time.Now()
	c.services = nil
	c.servers = nil
	if err != nil {
		return false
	}

	c.services = map[lvs.ServiceKey]*lvs.Stats{}
	c.servers = map[serverKey]*lvs.Destination{}
	for i := range all {
		s := &all[i]
		c.services[s.ServiceKey] = &s.Stats
		for j := range s.Destinations {
			c.servers[keyOf(s.ServiceKey, &s.Destinations[j])] = &s.Destinations[j]
		}
	}

	return true
}

// traffic is lvs.Stats in the MIB's order: connections, packets in and out, bytes in and out, and
// then the rates of these five.
type traffic [10]uint64

func (t *traffic) add(s *lvs.Stats) {
	r := &s.Rate
	for i, n := range (traffic{s.Conns, s.InPkts, s.OutPkts, s.InBytes, s.OutBytes, r.CPS, r.InPPS, r.OutPPS, r.InBPS, r.OutBPS}) {
		t[i] += n
	}
}

// fill sets the runs of columns that virtual and real servers share: the connections; the other counters and the rates;
// 64-bit counters and the rates in halves; and 64-bit rates.
func (t *traffic) fill(connections, others, wide, wideRates agentx.Row) {
	connections[0] = agentx.Gauge(t[0])
	others[0] = agentx.Counter(t[1])
	others[1] = agentx.Counter(t[2])
	others[2] = agentx.Counter64(t[3])
	others[3] = agentx.Counter64(t[4])
	wide[0] = agentx.Counter64(t[0])
	wide[1] = agentx.Counter64(t[1])
	wide[2] = agentx.Counter64(t[2])
	for i, rate := range t[5:] {
		others[4+i] = agentx.Gauge(rate)
		wide[3+2*i] = agentx.Gauge(rate)
		wide[4+2*i] = agentx.Gauge(rate >> 32)
		wideRates[i] = agentx.Counter64(rate)
	}
}

// fillVirtual adds a virtual server's counters to its row. The counters of a group are the sums of its services.
func (c *counterCache) fillVirtual(row agentx.Row, v *config.VirtualServer) agentx.Row {
	if !c.refresh() {
		return row
	}

	var sum traffic
	for _, key := range v.Services {
		if s := c.services[key]; s != nil {
			sum.add(s)
		}
	}

	sum.fill(row[27:], row[28:], row[38:], row[74:])
	return row
}

// fillReal does the same for a real server.
func (c *counterCache) fillReal(row agentx.Row, v *config.VirtualServer, r *config.RealServer) agentx.Row {
	if !c.refresh() {
		return row
	}

	var sum traffic
	var open, inactive, persistent uint32
	for _, key := range v.Services {
		to := r.Destination
		if to.Addr.Port() == 0 && key.Mark == 0 { // in a group, it has each service's port
			to.Addr = netip.AddrPortFrom(to.Addr.Addr(), key.Addr.Port())
		}

		if d := cmp.Or(c.servers[keyOf(key, &r.Destination)], c.servers[keyOf(key, &to)]); d != nil {
			sum.add(&d.Stats)
			open += d.ActiveConns
			inactive += d.InactConns
			persistent += d.PersistConns
		}
	}

	row[15] = agentx.Gauge(open)
	row[16] = agentx.Gauge(inactive)
	row[17] = agentx.Gauge(persistent)
	sum.fill(row[14:], row[18:], row[27:], row[58:])

	return row
}
