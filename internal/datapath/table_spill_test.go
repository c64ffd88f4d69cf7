package datapath

import (
	"fmt"
	"slices"
	"testing"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/must"
)

// bothWays checks that a NAT connection to stateServer forwards the client's packet, and the reply from its VIP.
func (r *rig) bothWays(f flow) {
	r.t.Helper()
	r.follow(f, flagACK)
	_, out := r.receive(r.back, flow{f.protocol, stateServer, f.from}.frame(backMAC, flagACK))
	if got, _ := flowOf(out); got != (flow{f.protocol, f.to, f.from}) {
		r.t.Fatalf("the reply of %v became %v", f, got)
	}
}

// TestOnePortToManyVIPs: these connections have one home and one tag, and more spill than a set can count. The newest
// gets the replies, with a tag or without.
func TestOnePortToManyVIPs(t *testing.T) {
	r := newRig(t, 1024)
	var flows []flow
	for i := range 300 {
		key, _ := r.stateService(fmt.Sprint("192.0.2.101:", 100+i), lvs.TCP, lvs.Masquerade)
		flows = append(flows, flow{lvs.TCP, clientOf(lvs.IPv4, 0, 2000), key.Addr})
		r.follow(flows[i], flagSYN)
		r.bothWays(flows[i])
	}

	r.reset(flows[0])
	r.endPass(10_000)
	r.endPass(0)
	r.endPass(1000) // its home is free again
	r.follow(flows[0], flagSYN)
	r.bothWays(flows[0])

	for _, f := range flows {
		r.follow(f, flagACK)
	}

	r.auditToTheEnd()
}

// TestInheritedTable: until their timer runs, the programs use free list and buckets as an older version does. Then the
// sets take over, and every connection is found at each step. The last set is short.
func TestInheritedTable(t *testing.T) {
	const capacity, old = 3001, 500
	r := newRig(t, capacity)
	client := fullService(r, lvs.Masquerade)
	conns, err := mapEntries(&r.objects.directorMaps)
	must.NoError(t, err)
	defer conns.close() //nolint:errcheck // the memory goes with the maps

	for i := range uint32(2 * old) {
		conns.at(i + 1).Dest = i
	}

	must.NoError(t, r.objects.Pool.Put(uint32(0), directorPool{Head: 2 * old, Fresh: 2 * old}))
	must.NoError(t, inheritEntries(&r.objects.directorMaps))

	sets := slices.Clone(conns.sets.elements)
	r.handshakes(client, 0, old)

	for i, word := range conns.sets.elements {
		if word%oneSpill != sets[i]%oneSpill {
			t.Fatalf("set %d has changed beside the older version: %#x", i, word)
		}
		conns.sets.elements[i] = sets[i] // which marks no server's set
	}

	if head := uint32(r.pool().Head); head != old {
		t.Errorf("the free list begins at %d, want %d", head, old)
	}

	open := old
	for r.room().Unsettled > 0 && open < 2*old {
		r.turn(1)
		r.handshakes(client, open, open+20)
		open += 20
		r.table.control.at(0).ColdTable = uint32(open / 20 % 2) // both ways of likely_conn

		for i := range open {
			r.bothWays(client(i))
		}
	}

	if room := r.room(); room != (directorRoom{}) {
		t.Errorf("the takeover does not end: %+v", room)
	}

	r.handshakes(client, open, capacity-1)
	r.auditToTheEnd()
}
