package verdict

import (
	"net/netip"
	"testing"

	"github.com/drover-lvs/drover/internal/daemon/status"
)

func TestOnlyVirtualServersLackClients(t *testing.T) {
	s := &status.Snapshot{Clients: status.ClientsNone}
	if got := Of(s).Clients; got != "" {
		t.Errorf("without a virtual server: got %q", got)
	}

	s.VirtualServers = make([]status.VirtualStatus, 1)
	if Of(s).Clients != status.ClientsNone {
		t.Errorf("with one: got %q", Of(s).Clients)
	}
}

func TestPeerWithoutClients(t *testing.T) {
	for _, row := range []struct {
		ours, theirs status.Clients
		want         status.Level
	}{
		{status.ClientsSeen, status.ClientsNone, status.Warning},
		{status.ClientsSeen, status.ClientsSeen, status.Critical},
		{status.ClientsNone, status.ClientsNone, status.Critical},
	} {
		j := &judge{Snapshot: &status.Snapshot{Clients: row.ours}, seen: map[identity]bool{}}
		j.adopt(&status.Peer{Clients: row.theirs, Problems: []status.Problem{{Code: "service_down"}}})
		if j.problems[0].Level != row.want {
			t.Errorf("%+v: got %s", row, j.problems[0].Level)
		}
	}
}

func TestVerdictCountsBases(t *testing.T) {
	s := &status.Snapshot{VirtualServers: []status.VirtualStatus{
		{Service: []string{"tcp/192.0.2.1:80", "tcp/192.0.2.1:443"}},
		{Service: []string{"udp/192.0.2.1:53", "mark/1", "tcp/192.0.2.2:80", "tcp/192.0.2.3:80"}},
	}}
	if got := Of(s).RestsOn; got != (status.BasisCounts{}) {
		t.Errorf("before the first look: got %+v", got)
	}

	s.RestsOn = status.Bases{
		"tcp/192.0.2.1:80":  status.BasisRequest,
		"tcp/192.0.2.1:443": status.BasisPackets, // its check is not sent
		"udp/192.0.2.1:53":  status.BasisPackets,
		"mark/1":            status.BasisPackets,
		"tcp/192.0.2.2:80":  status.BasisStandby,
		"tcp/192.0.2.9:80":  status.BasisPackets, // ipvsadm has made it
	}
	s.ClientChecks = []status.ClientCheck{
		{Service: netip.MustParseAddrPort("192.0.2.1:80")},
		{Service: netip.MustParseAddrPort("192.0.2.1:443")},
	}

	want := status.BasisCounts{Request: 1, Packets: 3, Nothing: 1, Standby: 1, Unchecked: 2}
	if got := Of(s).RestsOn; got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}
