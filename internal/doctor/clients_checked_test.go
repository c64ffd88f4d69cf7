package doctor

import (
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/must"
)

// A countedTable is a connection table that counts its readers.
type countedTable struct {
	Source
	entries []lvs.Connection
	reads   int
}

func (c *countedTable) Connections(yield func(lvs.Connection) bool) error {
	c.reads++
	for i := range c.entries {
		if !yield(c.entries[i]) {
			break
		}
	}

	return nil
}

// pollClients lets a watch see that each of the services has got a number of packets. The first has a client_check,
// which 192.0.2.11 sends.
func pollClients(w *clientWatch, table Source, second int, packets uint64, services ...string) (status.Bases, status.Clients) {
	f := &Facts{At: time.Unix(int64(second), 0)}
	for _, text := range services {
		var s lvs.ServiceState
		s.ServiceKey = must.Get(lvs.ParseServiceKey(text))
		s.Stats.InPkts = packets
		f.Services = append(f.Services, s)
	}

	check := &config.ClientCheck{Services: []lvs.ServiceKey{f.Services[0].ServiceKey}}
	f.Config = &config.Config{VirtualServers: []config.VirtualServer{{ClientCheck: check}}}
	f.Senders = map[netip.Addr]bool{netip.MustParseAddr("192.0.2.11"): true}

	return w.update(f, table)
}

func entryFrom(client string, protocol lvs.Protocol, idle time.Duration) lvs.Connection {
	return lvs.Connection{
		Protocol: protocol,
		Client:   netip.AddrPortFrom(netip.MustParseAddr(client), 40000),
		Virtual:  netip.MustParseAddrPort("192.0.2.100:53"),
		State:    lvs.StateEstablished,
		Expires:  lvs.DefaultTimeouts.TCP - idle,
	}
}

func TestClientChecksAreNoClients(t *testing.T) {
	const sender, client = "192.0.2.11", "203.0.113.10"
	for name, row := range map[string]struct {
		service string
		entry   lvs.Connection
		want    status.Basis
	}{
		"a check by TCP":         {"tcp/192.0.2.100:53", entryFrom(sender, lvs.TCP, 0), status.BasisNothing},
		"a check by UDP":         {"udp/192.0.2.100:53", entryFrom(sender, lvs.UDP, 0), status.BasisNothing},
		"a client by TCP":        {"tcp/192.0.2.100:53", entryFrom(client, lvs.TCP, 0), status.BasisPackets},
		"a client by UDP":        {"udp/192.0.2.100:53", entryFrom(client, lvs.UDP, 0), status.BasisPackets},
		"a service of all ports": {"tcp/192.0.2.100:0", entryFrom(client, lvs.TCP, 0), status.BasisPackets},
		"another protocol's":     {"udp/192.0.2.100:53", entryFrom(client, lvs.TCP, 0), status.BasisNothing},
		"a client long idle":     {"tcp/192.0.2.100:53", entryFrom(client, lvs.TCP, 6*time.Minute), status.BasisNothing},
	} {
		var w clientWatch
		table := &countedTable{entries: []lvs.Connection{row.entry}}
		pollClients(&w, table, 0, 0, row.service)

		bases, sum := pollClients(&w, table, 1, 5, row.service)
		if bases[row.service] != row.want || (sum == status.ClientsSeen) != (row.want == status.BasisPackets) {
			t.Errorf("%s: got %v and %q, want %q", name, bases, sum, row.want)
		}
	}
}

func TestSearchForClientsReadsOnlyTheStartOfTheTable(t *testing.T) {
	const service = "tcp/192.0.2.100:53"
	for checks, want := range map[int]status.Basis{sampleSize - 1: status.BasisPackets, sampleSize: status.BasisNothing} {
		table := &countedTable{entries: slices.Repeat([]lvs.Connection{entryFrom("192.0.2.11", lvs.TCP, 0)}, checks)}
		table.entries = append(table.entries, entryFrom("203.0.113.10", lvs.TCP, 0))

		var w clientWatch
		pollClients(&w, table, 0, 0, service)

		if bases, _ := pollClients(&w, table, 1, 5, service); bases[service] != want {
			t.Errorf("a client behind %d checks: got %q, want %q", checks, bases[service], want)
		}
	}
}

func TestEachServiceHasItsOwnBasis(t *testing.T) {
	const checked, database, viaVIP = "tcp/192.0.2.100:53", "tcp/192.0.2.100:3306", "mark/1073741825"
	var w clientWatch
	table := &countedTable{}
	pollClients(&w, table, 0, 0, checked, database, viaVIP)

	// The senders may be the database's clients. The mark carries only health checks.
	got, _ := pollClients(&w, table, 1, 5, checked, database, viaVIP)
	if diff := cmp.Diff(status.Bases{checked: status.BasisNothing, database: status.BasisPackets}, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestSearchForClientsIsRare(t *testing.T) {
	for client, want := range map[string]int{"192.0.2.11": 24, "203.0.113.10": 2} {
		var w clientWatch
		table := &countedTable{entries: []lvs.Connection{entryFrom(client, lvs.TCP, 0)}}
		for second := range 120 {
			pollClients(&w, table, second, uint64(second), "tcp/192.0.2.100:53")
		}

		if table.reads != want {
			t.Errorf("with packets from %s: %d reads in two minutes, want %d", client, table.reads, want)
		}
	}
}
