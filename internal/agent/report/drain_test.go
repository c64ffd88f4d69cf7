package report

import (
	"fmt"
	"net/netip"
	"testing"

	"github.com/drover-lvs/drover/internal/agent/wire"
)

// TestDrainCopies: a BACKUP's copies hold a drain up, unless a director that forwards their connections has reported.
func TestDrainCopies(t *testing.T) {
	const server = "192.0.2.11"
	web := netip.MustParseAddr("192.0.2.100")

	type master struct {
		polls, id string
		forwards  netip.Addr
	}

	for name, c := range map[string]struct {
		masters []master
		want    int
	}{
		"no MASTER polls":    {nil, 7},
		"the MASTER reports": {[]master{{server, "this", web}}, 2},
		"two MASTERs":        {[]master{{server, "this", web}, {server, "this", web}}, 2},
		"another VIP":        {[]master{{server, "this", web.Next()}}, 7},
		"another address":    {[]master{{"192.0.2.12", "this", web}}, 7},
		"an earlier drain":   {[]master{{server, "earlier", web}}, 7},
	} {
		d := drain{id: "this"}
		d.receive(route{"backup", server}, wire.Question{Drain: &wire.DrainProgress{ID: "this", Connections: 7, Copies: map[netip.Addr]int{web: 5}}})

		for i, m := range c.masters {
			d.receive(route{fmt.Sprint("master", i), m.polls}, wire.Question{Drain: &wire.DrainProgress{ID: m.id, Forwards: []netip.Addr{m.forwards}}})
		}

		for range 2 { // reading the status must not change it
			if got := d.status().Directors[0].Drain.Connections; got != c.want {
				t.Errorf("%s: %d connections, want %d", name, got, c.want)
			}
		}
	}
}

func TestCopiesAfterTheMasterHasLeft(t *testing.T) {
	web := netip.MustParseAddr("192.0.2.100")
	master := route{"master", "192.0.2.11"}
	for open, want := range map[int]int{0: 0, 1: 5} {
		d := drain{id: "this"}
		d.receive(route{"backup", master.to}, wire.Question{Drain: &wire.DrainProgress{ID: "this", Connections: 5, Copies: map[netip.Addr]int{web: 5}}})
		d.receive(master, wire.Question{Drain: &wire.DrainProgress{ID: "this", Connections: open, Forwards: []netip.Addr{web}}})
		delete(d.askers, master)
		if got := d.status().Directors[0].Drain.Connections; got != want {
			t.Errorf("it left with %d connections: %d count, want %d", open, got, want)
		}
	}
}
