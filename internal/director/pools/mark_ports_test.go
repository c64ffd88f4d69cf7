package pools

import (
	"net/netip"
	"testing"
	"testing/synctest"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/lvs"
)

var mark9 = lvs.ServiceKey{Mark: 9, Family: lvs.IPv4}

func markGroup(servers ...int) config.VirtualServer {
	vs := virtual(1, servers...)
	vs.Group = "G"
	vs.Services = append([]lvs.ServiceKey{mark9}, vs.Services...)
	return vs
}

// TestMarkPorts: a start, a reload and a restart replace no server of a group's fwmark.
func TestMarkPorts(t *testing.T) {
	t.Parallel()

	for _, c := range []struct{ name, left, want string }{
		{"an empty table", "", "0"},
		{"keepalived's table", "198.51.100.11:0", "0"},
		{"the table of 0.3.0", "198.51.100.11:80", "80"},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := newScene(t, markGroup(11))
			s.inherits = c.left != ""
			if s.inherits {
				left := lvs.ServiceState{Service: lvs.Service{ServiceKey: mark9, Scheduler: "wrr"}}
				left.Destinations = []lvs.Destination{{Addr: netip.MustParseAddrPort(c.left), Weight: 1, Forwarding: lvs.DirectRoute}}
				s.table.services = []lvs.ServiceState{left}
			}

			want := mark9.String() + " wrr: 198.51.100.11:" + c.want + "=1\nTCP 192.0.2.1:80 wrr: 198.51.100.11:80=1"
			s.run()
			s.wants(c.name, want)
			s.reload(markGroup(11))
			s.wants(c.name+", reloaded", want)
			s.end()
			s.inherits = false // as with BPF, where only the state file says what the table has
			s.run()
			defer s.end()

			s.wants(c.name+", restarted", want)
			snapshot, err := s.daemon.Snapshot(t.Context())
			v := snapshot.VirtualServers[0]
			if err != nil || v.Servers[0].Weight != 1 || v.FilePorts != (c.want == "80") {
				t.Errorf("%s: status %+v, %v", c.name, v, err)
			}

			s.report("100.11", false)
			s.wants(c.name+", down", mark9.String()+" wrr:\nTCP 192.0.2.1:80 wrr:")
		})
	}
}

func TestDropMarkPorts(t *testing.T) {
	t.Parallel()

	server := func(addr string, weight int32, by lvs.Forwarding) lvs.Destination {
		return lvs.Destination{Addr: netip.MustParseAddrPort(addr), Weight: weight, Forwarding: by}
	}
	table := fakeTable{services: []lvs.ServiceState{{Service: lvs.Service{ServiceKey: mark9}, Destinations: []lvs.Destination{
		server("198.51.100.11:80", 0, lvs.DirectRoute), server("198.51.100.11:81", 3, lvs.Tunnel), server("198.51.100.11:82", 2, lvs.DirectRoute),
		server("198.51.100.12:80", 1, lvs.Masquerade),
	}}}}

	newPoolState(new(markGroup())).dropMarkPorts(table.services)
	if got, want := table.String(), mark9.String()+" : 198.51.100.12:80=1 198.51.100.11:0=3"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
