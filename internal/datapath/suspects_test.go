package datapath

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"testing"
	"time"
	"unsafe"

	"github.com/cilium/ebpf/ringbuf"
	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/datapath/nexthop"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/must"
)

// wantsSuspects compares the reports since the last call with want.
func (r *rig) wantsSuspects(when string, want ...lvs.Suspect) {
	r.t.Helper()

	reader, err := ringbuf.NewReader(r.objects.Suspects)
	must.NoError(r.t, err)
	defer reader.Close()

	var got []lvs.Suspect
	for reader.AvailableBytes() > 0 {
		record, err := reader.Read()
		must.NoError(r.t, err)
		got = append(got, suspectFrom((*directorSuspect)(unsafe.Pointer(&record.RawSample[0]))))
	}

	if !slices.Equal(got, want) {
		r.t.Errorf("%s: reports %v, want %v", when, got, want)
	}
}

// wait lets time pass in the timer's usual steps.
func (r *rig) wait(milliseconds int) {
	for range milliseconds / 25 {
		r.turn(25)
	}
}

// TestUnansweredSYN: the last SYN before a pause is reported within 200 ms, even right after complete handshakes.
func TestUnansweredSYN(t *testing.T) {
	r := newRig(t, 4096)
	port := uint16(100)
	r.table.network = new(nexthop.Resolver)

	for _, f := range families {
		for _, way := range []lvs.Forwarding{lvs.DirectRoute, lvs.Tunnel, lvs.Masquerade, lvs.FullNAT} {
			for _, flags := range []lvs.ServiceFlags{0, lvs.QuickProbe, lvs.QuickProbe | lvs.Persistent} {
				r.subtest(t, fmt.Sprintf("%s %v %#x", f.name, way, flags), func(t *testing.T) {
					port++
					key := f.service(lvs.TCP, port)
					server := f.destination(port, way, 1)
					r.addService(key, server)
					must.NoError(t, r.table.EditService(lvs.Service{ServiceKey: key, Scheduler: "rr", Flags: flags, Timeout: time.Minute}))

					from := func(client uint16) flow { return flow{lvs.TCP, netip.AddrPortFrom(f.client, client), key.Addr} }
					send := func(f flow, flags ...byte) {
						for _, each := range flags {
							r.receive(r.front, f.frame(frontMAC, each))
						}
					}

					var want []lvs.Suspect
					if flags != 0 {
						want = []lvs.Suspect{{Service: key, Server: server.Addr}}
					}

					send(from(40000), flagSYN)
					r.wait(100)
					send(from(40000), flagACK)
					r.wait(200)
					r.wantsSuspects("a slow handshake")
					send(from(40001), flagSYN, flagACK)
					send(from(40002), flagSYN)
					r.wait(200)
					r.wantsSuspects("no answer", want...)
					r.wait(200)
					r.wantsSuspects("later")
					send(from(40002), flagSYN)
					r.wait(200)
					r.wantsSuspects("the repeated SYN", want...)
				})
			}
		}
	}
}

// TestSuspectsAreSampled: a second of SYNs without ACKs costs a few reports, and takes no server out.
func TestSuspectsAreSampled(t *testing.T) {
	r := newRig(t, 4096)
	f := families[0]
	key := f.service(lvs.TCP, routePort)
	server := f.destination(routePort, lvs.DirectRoute, 1)
	r.addFullNAT(lvs.Service{ServiceKey: key, Scheduler: "rr", Flags: lvs.QuickProbe}, server)

	for i := range uint16(400) {
		r.clientPackets(flow{lvs.TCP, netip.AddrPortFrom(f.client, 40000+i), key.Addr}, flagSYN)
		if i%10 == 9 {
			r.turn(25)
		}
	}

	if n := r.inLanes(); n < 300 {
		t.Errorf("%d of 400 SYNs took the short path", n)
	}

	var got []lvs.Suspect
	ctx, stop := context.WithCancel(t.Context())
	must.NoError(t, readSuspects(ctx, r.objects.Suspects, func(s lvs.Suspect) {
		got = append(got, s)
		if len(got) == 9 {
			stop()
		}
	}, func() bool { return false }))

	stop()
	if want := slices.Repeat([]lvs.Suspect{{Service: key, Server: server.Addr}}, 9); !slices.Equal(got, want) {
		t.Errorf("reports %v, want %v", got, want)
	}

	r.wantsSuspects("after those")
}

// TestRepeatedSYNLeaves: only a half-open connection leaves its server, and only one that is deleted or has failed.
func TestRepeatedSYNLeaves(t *testing.T) {
	r := newRig(t, 4096)
	port := uint16(100)
	r.table.network = new(nexthop.Resolver)
	r.tune("reschedule_conn", "0")

	for _, f := range families {
		for _, way := range []lvs.Forwarding{lvs.DirectRoute, lvs.Tunnel, lvs.Masquerade, lvs.FullNAT} {
			for _, flags := range []lvs.ServiceFlags{lvs.QuickProbe, lvs.QuickProbe | lvs.Persistent} {
				r.subtest(t, fmt.Sprintf("%s %v %#x", f.name, way, flags), func(t *testing.T) {
					got := map[string][2]bool{}
					for _, fate := range []string{"deleted", "failed", "weight 0"} {
						port++
						key := f.service(lvs.TCP, port)
						old := f.destination(port, way, 1)
						other := lvs.Destination{Addr: netip.AddrPortFrom(f.host(3), port), Forwarding: way, Weight: 1}

						r.addFullNAT(lvs.Service{ServiceKey: key, Scheduler: "rr", Flags: flags, Timeout: time.Minute}, old)
						open := flow{lvs.TCP, netip.AddrPortFrom(f.client, 30000+port), key.Addr}
						waiting := flow{lvs.TCP, netip.AddrPortFrom(f.client, 40000+port), key.Addr}
						r.receive(r.front, open.frame(frontMAC, flagSYN))
						r.receive(r.front, open.frame(frontMAC, flagACK))
						r.receive(r.front, waiting.frame(frontMAC, flagSYN))
						must.NoError(t, r.table.AddDestination(key, other))
						old.Weight = 0
						old.Failed = fate == "failed"
						if fate == "deleted" {
							must.NoError(t, r.table.DeleteDestination(key, old.Addr))
						} else {
							must.NoError(t, r.table.EditDestination(key, old))
						}

						moves := func(f flow) bool {
							verdict, _ := r.receive(r.front, f.frame(frontMAC, flagSYN))
							return verdict == xdpRedirect && r.serverOfClient(f.from) == other.Addr
						}

						got[fate] = [2]bool{moves(waiting), moves(open)}
					}

					want := map[string][2]bool{"deleted": {true, false}, "failed": {true, false}, "weight 0": {false, false}}
					if diff := cmp.Diff(want, got); diff != "" {
						t.Errorf("whether the half-open and the open connection move (-want +got):\n%s", diff)
					}
				})
			}
		}
	}
}

// TestUnansweredWithSecureTCP: that defence gives a DR connection another first state.
func TestUnansweredWithSecureTCP(t *testing.T) {
	r := newRig(t, 4096)
	f := families[0]
	key := f.service(lvs.TCP, routePort)
	server := f.destination(routePort, lvs.DirectRoute, 1)
	r.addFullNAT(lvs.Service{ServiceKey: key, Scheduler: "rr", Flags: lvs.QuickProbe}, server)
	r.tune("secure_tcp", "3")
	r.turn(1000)
	r.receive(r.front, f.request(lvs.TCP, routePort).frame(t))
	r.wait(200)
	r.wantsSuspects("no answer", lvs.Suspect{Service: key, Server: server.Addr})
}
