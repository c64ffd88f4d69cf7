package datapath

import (
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/must"
)

// newECMPScene has an ECMP service with three servers by direct routing.
func newECMPScene(t *testing.T, f family, scheduler string, flags lvs.ServiceFlags) *persistScene {
	t.Helper()
	p := &persistScene{rig: newRig(t, 4096), family: f, ports: 1024}
	p.service = lvs.Service{ServiceKey: f.service(lvs.TCP, 80), Scheduler: scheduler, Flags: flags | lvs.ECMP, Timeout: time.Minute}
	p.refill(p.routed(0, 1), p.routed(1, 1), p.routed(2, 1))
	return p
}

func (p *persistScene) routed(n int, weight int32) lvs.Destination {
	d := p.server(n)
	d.Forwarding = lvs.DirectRoute
	d.Weight = weight
	return d
}

// refill makes the service anew, as another director has it. A server that is listed again is edited.
func (p *persistScene) refill(servers ...lvs.Destination) {
	p.expireAll()
	must.NoError(p.t, p.table.Flush())
	must.NoError(p.t, p.table.AddService(p.service))

	for i, d := range servers {
		if slices.ContainsFunc(servers[:i], func(earlier lvs.Destination) bool { return earlier.Addr == d.Addr }) {
			must.NoError(p.t, p.table.EditDestination(p.service.ServiceKey, d))
		} else {
			must.NoError(p.t, p.table.AddDestination(p.service.ServiceKey, d))
		}
	}
}

func (p *persistScene) flowOf(client int) flow {
	return flow{lvs.TCP, netip.AddrPortFrom(p.client(client), clientPort), p.service.Addr}
}

// routeOf sends a packet, and returns the last byte of the MAC that it leaves for, or 0 if it is not forwarded.
func (p *persistScene) routeOf(frame []byte) byte {
	if verdict, out := p.receive(p.front, frame); verdict == xdpRedirect && out[4] == serverMAC(0)[4] {
		return out[5]
	}
	return 0
}

func (p *persistScene) routes(flags byte) (servers []byte) {
	for client := range 200 {
		servers = append(servers, p.routeOf(p.flowOf(client+1).frame(frontMAC, flags)))
	}
	return servers
}

// TestECMPForgetsHistory: the choice depends neither on the order in which servers came, nor on
// their earlier weights. A server of weight 0 costs no client its connection.
func TestECMPForgetsHistory(t *testing.T) {
	for _, scheduler := range []string{"mh", "sh", "dh", "fo"} {
		t.Run(scheduler, func(t *testing.T) {
			p := newECMPScene(t, families[0], scheduler, 0)
			p.refill(p.routed(0, 10), p.routed(1, 0), p.routed(2, 10), p.routed(3, 7))
			want := p.routes(flagSYN)
			p.refill(p.routed(2, 3), p.routed(3, 7), p.routed(1, 10), p.routed(0, 10), p.routed(1, 0), p.routed(2, 10))
			if diff := cmp.Diff(want, p.routes(flagSYN)); diff != "" || slices.Contains(want, 0) {
				t.Errorf("servers %v; after another history (-want +got):\n%s", want, diff)
			}
		})
	}
}

// TestECMPUnknownPackets: mh sends a packet without a connection where its SYN would have gone.
// Other schedulers drop it, whatever sloppy_tcp says.
func TestECMPUnknownPackets(t *testing.T) {
	for _, f := range families {
		t.Run(f.name, func(t *testing.T) {
			p := newECMPScene(t, f, "mh", lvs.SchedFlag2)
			want := p.routes(flagSYN)
			p.expireAll()

			errors := func() (servers []byte) {
				for client := range want {
					request := f.request(lvs.TCP, 80)
					request.from = p.flowOf(client + 1).from
					e := f.tooBig
					e.source = routerMAC
					e.destination = frontMAC
					e.hops = 50
					e.from = f.router
					e.to = f.vip
					e.mtu = 1280
					e.quote = f.quoteOf(t, turned(request), 8)
					servers = append(servers, p.routeOf(e.frame(t)))
				}

				return servers
			}

			dropped := map[string]uint64{"drop await": uint64(len(want))}
			if diff := cmp.Diff(want, errors()); diff != "" {
				t.Errorf("ICMP errors (-want +got):\n%s", diff)
			}

			p.counted(dropped, func() { p.routes(flagRST) }) // so the errors have made no entries
			if diff := cmp.Diff(want, p.routes(flagACK)); diff != "" {
				t.Errorf("ACKs (-want +got):\n%s", diff)
			}

			p.service.Scheduler = "wlc"
			p.refill(p.routed(0, 1))
			p.tune("sloppy_tcp", "1")
			p.counted(dropped, func() { p.routes(flagACK) })
			p.counted(dropped, func() { errors() })
		})
	}
}

// TestECMPHashesNetworks: clients that share a template hash alike, so it does not matter which of them a director sees
// first.
func TestECMPHashesNetworks(t *testing.T) {
	for _, f := range families {
		for _, scheduler := range []string{"mh", "sh"} {
			t.Run(f.name+" "+scheduler, func(t *testing.T) {
				p := newECMPScene(t, f, scheduler, lvs.Persistent|lvs.SchedFlag2)
				p.service.Netmask = netip.MustParseAddr("255.255.255.0")
				p.service.PrefixLen = 64
				must.NoError(t, p.table.EditService(p.service))

				var servers []byte
				for client := range 12 {
					servers = append(servers, p.routeOf(p.flowOf(client+1).frame(frontMAC, flagSYN)))
					p.expireAll()
				}

				if servers[0] == 0 || len(slices.Compact(slices.Clone(servers))) != 1 {
					t.Errorf("one network's clients reach %v", servers)
				}
			})
		}
	}
}
