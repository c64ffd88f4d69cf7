package datapath

import (
	"net/netip"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/must"
)

// TestReschedule: a proxy reuses a port whose entry leads to a server that has left. With direct
// routing that entry is in FIN_WAIT, which conn_reuse_mode 1 leaves alone.
func TestReschedule(t *testing.T) {
	const dropped, old, other = 0, 1, 2
	for _, c := range []struct {
		name                     string
		udp, deleted, persistent bool // not deleted: weight 0
		tune, value              string
		want                     int
	}{
		{name: "deleted", deleted: true, want: other},
		{name: "deleted, persistent", deleted: true, persistent: true, want: other},
		{name: "deleted, UDP", deleted: true, udp: true, want: other},
		{name: "deleted, as ip_vs", deleted: true, tune: "reschedule_conn", value: "0", want: dropped},
		{name: "weight 0", want: other},
		{name: "weight 0, persistent", persistent: true, want: old},
		{name: "weight 0, template expires", persistent: true, tune: "expire_quiescent_template", value: "1", want: other},
		{name: "weight 0, UDP", udp: true, want: old},
		{name: "weight 0, as ip_vs", tune: "reschedule_conn", value: "0", want: old},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := newRig(t, 1<<10)
			if c.tune != "" {
				r.tune(c.tune, c.value)
			}

			key := lvs.ServiceKey{Protocol: lvs.TCP, Addr: netip.MustParseAddrPort("192.0.2.100:80"), Family: lvs.IPv4}
			if c.udp {
				key.Protocol = lvs.UDP
			}

			service := lvs.Service{ServiceKey: key, Scheduler: "rr"}
			if c.persistent {
				service.Flags = lvs.Persistent
				service.Timeout = time.Minute
			}

			servers := []netip.AddrPort{old: realServer(old, lvs.IPv4), other: realServer(other, lvs.IPv4)}
			server := func(n int, weight int32) lvs.Destination {
				return lvs.Destination{Addr: servers[n], Forwarding: lvs.DirectRoute, Weight: weight}
			}
			must.NoError(t, r.table.AddService(service))
			must.NoError(t, r.table.AddDestination(key, server(old, 1)))

			f := flow{key.Protocol, netip.MustParseAddrPort("203.0.113.9:40000"), key.Addr}
			r.clientPackets(f, flagSYN, flagACK, flagFIN|flagACK)

			must.NoError(t, r.table.AddDestination(key, server(other, 1)))
			if c.deleted {
				must.NoError(t, r.table.DeleteDestination(key, servers[old]))
			} else {
				must.NoError(t, r.table.EditDestination(key, server(old, 0)))
			}

			var got netip.AddrPort
			if verdict, _ := r.receive(r.front, f.frame(frontMAC, flagSYN)); verdict == xdpRedirect {
				got = r.serverOfClient(f.from)
			}
			if got.Addr() != servers[c.want].Addr() {
				t.Errorf("the client reaches %s, want %s", got, servers[c.want])
			}
			if wrong := r.auditCounts(); wrong != nil && !c.persistent { // it would count templates too
				t.Error(wrong)
			}
		})
	}
}

func (r *rig) serverOfClient(client netip.AddrPort) netip.AddrPort {
	all, err := r.table.Connections()
	must.NoError(r.t, err)

	for _, c := range all {
		if c.Client == client {
			return c.Destination
		}
	}

	return netip.AddrPort{}
}
