package datapath

import (
	"net/netip"
	"testing"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/must"
)

// TestReplicaJoinsOnce: lblcr does not add a server to a set that already has it. That can come up when an overburdened
// server is still the least loaded, because the one with spare capacity has many inactive connections.
func TestReplicaJoinsOnce(t *testing.T) {
	r := newRig(t, 64)
	must.NoError(t, r.table.AddService(with(ruleKey, "lblcr")))
	must.NoError(t, r.table.AddDestination(ruleKey, at("198.51.100.11:80")))
	must.NoError(t, r.table.AddDestination(ruleKey, at("198.51.100.10:80"))) // the first in the list

	_, service, err := r.table.find(ruleKey)
	must.NoError(t, err)

	list := r.table.list(service.Block)
	for i := range 4 {
		client := netip.AddrPortFrom(netip.MustParseAddr("203.0.113.7"), uint16(1024+i))
		if got, ok := r.connect(flow{lvs.TCP, client, ruleVIP}); !ok || got != ruleServer {
			t.Fatalf("connection %d went to %v (%t), want %v", i, got, ok, ruleServer)
		}

		r.table.destConns.at(list[0].slot()).Word = 2
		r.table.destConns.at(list[1].slot()).Word = 600 << 32
		r.table.markDirty(service.Id)
	}

	var key directorLocalityKey
	var set directorReplicas
	sets := r.objects.ReplicaSets.Iterate()
	if !sets.Next(&key, &set) || set.Size != 1 || set.Joined != 1 {
		t.Errorf("set of %d servers, %d have joined: want 1 and 1 (%v)", set.Size, set.Joined, sets.Err())
	}
}
