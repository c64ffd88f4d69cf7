package verdict

import (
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
