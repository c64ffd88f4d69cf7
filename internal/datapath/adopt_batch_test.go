package datapath

import (
	"net/netip"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/must"
)

// TestAdoptBatches: each connection gets its own result, and a later report wins, wherever a batch ends.
func TestAdoptBatches(t *testing.T) {
	r := newScene(t)
	m := r.mirror()
	r.openConnection(families[0], lvs.TCP, routePort)

	open := m.changes(t, true)[0]
	r.expireAll()
	closed, serverless := open, open
	closed.State = lvs.StateFinWait
	closed.Inactive = true
	serverless.Destination = netip.MustParseAddrPort("198.51.100.251:80")

	type fate struct {
		State lvs.State
		Waits bool
	}

	stories := []struct {
		reports []lvs.SyncedConnection
		adopted int
		want    fate
	}{
		{[]lvs.SyncedConnection{open, closed}, 2, fate{lvs.StateFinWait, false}},
		{[]lvs.SyncedConnection{serverless}, 0, fate{0, true}},
		{[]lvs.SyncedConnection{serverless, open}, 1, fate{lvs.StateEstablished, false}},
		{[]lvs.SyncedConnection{open, serverless}, 1, fate{lvs.StateEstablished, true}},
	}

	var reports []lvs.SyncedConnection
	want := map[uint16]fate{}
	adopted := 0
	for i := range 2 * adoptBatch {
		story := stories[i%len(stories)]
		port := uint16(1024 + i)
		for _, c := range story.reports {
			c.Client = netip.AddrPortFrom(c.Client.Addr(), port)
			reports = append(reports, c)
		}

		want[port] = story.want
		adopted += story.adopted
	}

	if n, err := m.Adopt(reports); n != adopted || err != nil {
		t.Errorf("adopted %d, %v; want %d", n, err, adopted)
	}

	got := map[uint16]fate{}
	for _, c := range must.Get(r.table.Connections()) {
		got[c.Client.Port()] = fate{State: c.State}
	}

	for key := range m.pending {
		got[key.client.Port()] = fate{got[key.client.Port()].State, true}
	}

	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("by the client's port (-want +got):\n%s", diff)
	}

	m.adopt = must.Get(m.adopt.Clone())
	must.NoError(t, m.adopt.Close())
	if n, err := m.Adopt(reports); n != 0 || err == nil {
		t.Errorf("without the program: adopted %d, %v", n, err)
	}
}
