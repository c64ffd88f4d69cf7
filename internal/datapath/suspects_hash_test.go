package datapath

import (
	"net/netip"
	"testing"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/must"
)

// TestFailedServerHasNoBuckets: with quick_probe, a failed server keeps its connections, and no hash refuses its share.
func TestFailedServerHasNoBuckets(t *testing.T) {
	r := newRig(t, 4096)
	f := families[0]
	port := uint16(100)
	const fallback = lvs.QuickProbe | lvs.SchedFlag1
	for _, scheduler := range []string{"sh", "mh", "dh"} {
		for _, row := range []struct {
			was, flags lvs.ServiceFlags
			refuses    bool
		}{{0, lvs.QuickProbe, false}, {fallback, lvs.QuickProbe, false}, {fallback, fallback, false}, {lvs.QuickProbe, 0, true}} {
			port++
			key := f.service(lvs.TCP, port)
			r.addFullNAT(lvs.Service{ServiceKey: key, Scheduler: scheduler, Flags: row.was}, f.destination(port, lvs.DirectRoute, 1))
			must.NoError(t, r.table.AddDestination(key, lvs.Destination{Addr: netip.AddrPortFrom(f.host(3), port), Forwarding: lvs.DirectRoute, Weight: 1}))

			open := flow{lvs.TCP, netip.AddrPortFrom(f.client, 30000+port), key.Addr}
			next := flow{lvs.TCP, netip.AddrPortFrom(f.client, 40000+port), key.Addr}
			r.clientPackets(open, flagSYN, flagACK)

			failed := lvs.Destination{Addr: r.serverOfClient(open.from), Forwarding: lvs.DirectRoute, Failed: true}
			must.NoError(t, r.table.EditDestination(key, failed))
			must.NoError(t, r.table.EditService(lvs.Service{ServiceKey: key, Scheduler: scheduler, Flags: row.flags}))
			r.receive(r.front, next.frame(frontMAC, flagSYN))
			if got := r.serverOfClient(next.from); got == failed.Addr || got.IsValid() == row.refuses {
				t.Errorf("%s %+v: the next connection goes to %v", scheduler, row, got)
			}
			if verdict, _ := r.receive(r.front, open.frame(frontMAC, flagACK)); verdict != xdpRedirect {
				t.Errorf("%s %+v: the open connection gets the verdict %d", scheduler, row, verdict)
			}
		}
	}
}

// A fallback moves only the failed server's clients, so the table must stay as it is.
func TestFallbackKeepsBuckets(t *testing.T) {
	s := stagedService{desired: directorService{Scheduler: schedulerNumber("sh"), Flags: uint32(lvs.QuickProbe | lvs.SchedFlag1)}}
	if s.isUnhashed(&directorDest{Flags: destFailed}) {
		t.Error("the failed server loses its buckets")
	}
}
