package datapath

import (
	"net/netip"
	"testing"

	"github.com/drover-lvs/drover/internal/lvs"
)

// After an upgrade, the programs meet the first release's blocks: groups of 16, and one round.
func TestLeastWithReleasedBlock(t *testing.T) {
	r := newRig(t, 1<<15)
	key := lvs.ServiceKey{Protocol: lvs.TCP, Addr: netip.MustParseAddrPort("192.0.2.100:80"), Family: lvs.IPv4}
	w := serviceTwin(r, t, lvs.Service{ServiceKey: key, Scheduler: "wlc"})
	for i := range 100 {
		w.add(t, int32(1+i%5))
	}

	var block uint32
	for _, s := range r.table.stored {
		block = s.Block
	}

	// The block gets seven groups.
	head := r.table.head(block)
	head.Step = 0
	head.Chunks = head.Table + 2

	for i, e := range r.table.list(block) {
		r.table.dests.at(e.slot()).Group = uint32(i / 16)
	}

	for i := range 400 {
		w.connect(t, netip.AddrFrom4([4]byte{203, 0, 113, byte(i)}))
	}

	if head.Servers != 100 {
		t.Fatalf("the block has %d servers, want 100", head.Servers)
	}
	if behind := r.table.blocks.at(block + head.Chunks).Word; behind != [chunkWords]uint64{} {
		t.Errorf("the chunk behind the block was written: %x", behind)
	}
}
