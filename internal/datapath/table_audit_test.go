package datapath

import (
	"fmt"
	"net/netip"
	"sync/atomic"
	"testing"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/must"
)

// expireAll lets every connection run out, rest and be freed.
func (r *rig) expireAll() {
	r.t.Helper()

	for range 8 {
		r.endPass(1_000_000)
		if r.pool().Live == 0 {
			return
		}
	}

	r.t.Fatalf("entries that are never freed: %+v", r.pool())
}

// endPass moves the clock on, and turns the timer until its pass over the table ends.
func (r *rig) endPass(milliseconds uint32) {
	r.t.Helper()

	for r.turn(milliseconds); ; r.turn(0) {
		var s directorSweep
		must.NoError(r.t, r.objects.Sweeps.Lookup(uint32(0), &s))
		if s.Cursor == 0 {
			return
		}
	}
}

// emptyTrash lets the time of the trash pass for those deleted servers that have no connections.
func (r *rig) emptyTrash() {
	for _, slot := range r.table.trash.slots {
		r.table.dests.at(slot).Removed -= trashTime
	}
	r.table.expireTrash()
}

// pool returns the table's counts, without the CPUs' credits.
func (r *rig) pool() directorPool {
	r.t.Helper()

	var p directorPool
	must.NoError(r.t, r.objects.Pool.Lookup(uint32(0), &p))
	credit, err := totalCredit(r.objects.Credits)
	must.NoError(r.t, err)
	p.Live -= uint64(credit.Live)
	p.HalfOpen -= credit.HalfOpen

	return p
}

// audit lists the inconsistencies found in an idle connection table.
type audit []string

func (a *audit) addf(format string, args ...any) { *a = append(*a, fmt.Sprintf(format, args...)) }

// auditCounts recounts the connections of every server, the deleted ones too, and looks for two live
// entries of one key.
func (r *rig) auditCounts() (wrong audit) {
	r.t.Helper()

	conns, err := mapArray[directorConn](r.objects.Conns)
	must.NoError(r.t, err)
	defer conns.close() //nolint:errcheck // only read

	var lastSlot uint32 // the highest with a connection
	recount := map[uint32]uint64{}
	seen := map[flow]bool{}
	for i := range conns.elements {
		c, live := r.table.readConn(conns.at(uint32(i)), uint32(i))
		if !live {
			continue
		}

		change := uint64(1)
		if c.State&stateInactive != 0 {
			change = 1 << 32
		}

		recount[c.Dest] += change
		lastSlot = max(lastSlot, c.Dest)

		key := flow{
			lvs.Protocol(c.Protocol),
			addrPort(c.Client, c.Cport, c.Family), addrPort(c.Vaddr, c.Vport, c.Family),
		}
		if seen[key] {
			wrong.addf("two entries of %v", key)
		}

		seen[key] = true
	}

	counts := r.table.destConns.first(r.table.destConns.len())
	for slot := range counts {
		counted := atomic.LoadUint64(&counts[slot].Word)
		if counted == 0 && uint32(slot) > lastSlot {
			continue
		}

		if (counted != 0 || recount[uint32(slot)] != 0) && r.table.dests.at(uint32(slot)).Busy != 0 { // CPUs may have tallies, even all of it
			n := r.table.connCounts(uint32(slot))
			counted = uint64(n.Inactive)<<32 | uint64(n.Active)
		}
		if want := recount[uint32(slot)]; counted != want {
			wrong.addf("server %v (slot %d): counted %d active, %d inactive; there are %d and %d", r.serverAt(uint32(slot)),
				slot, uint32(counted), counted>>32, uint32(want), want>>32)
		}
	}

	audited, err := r.table.Audit()
	must.NoError(r.t, err)

	for _, d := range audited.Drifts {
		wrong.addf("audit: %+v", d)
	}

	return wrong
}

// TestAudit: Audit finds and names a counter that is off by one, and finds nothing if all are right.
func TestAudit(t *testing.T) {
	r := newRig(t, 1<<12)
	s := crewServices()[0]
	r.serve(s, "rr")

	const opened = 30
	for i := range opened {
		r.follow(flow{lvs.TCP, clientOf(lvs.IPv4, 0, uint16(1024+i)), s.key.Addr}, flagSYN)
	}

	audited, err := r.table.Audit()
	must.NoError(t, err)
	if audited.Connections != opened || audited.Servers != len(r.listing()[0].Destinations) || audited.Drifts != nil {
		t.Errorf("%+v, want %d connections and no drift", audited, opened)
	}

	_, row, err := r.table.find(s.key)
	must.NoError(t, err)
	slot := r.table.list(row.Block)[1].slot()
	atomic.AddUint64(&r.table.destConns.at(slot).Word, 1)
	audited, err = r.table.Audit()
	must.NoError(t, err)
	if len(audited.Drifts) != 1 || audited.Drifts[0].Service != s.key || audited.Drifts[0].Server != r.serverAt(slot) ||
		audited.Drifts[0].delta() != [3]int64{1, 0, 0} {
		t.Errorf("one connection too many is counted: %+v", audited.Drifts)
	}
}

func (r *rig) serverAt(slot uint32) netip.AddrPort {
	d := r.table.dests.at(slot)
	return addrPort(d.Addr, d.Port, d.Family)
}

// auditEmpty looks at a table that all connections have left: no entry, tag or slot is taken, and no spill is counted.
func (r *rig) auditEmpty() (wrong audit) {
	r.t.Helper()

	conns, err := mapEntries(&r.objects.directorMaps)
	must.NoError(r.t, err)
	defer conns.close() //nolint:errcheck // only read

	if pool := r.pool(); pool.Live != 0 || pool.HalfOpen != 0 {
		wrong.addf("the pool counts %+v", pool)
	}

	for i, c := range conns.elements {
		if life := lifeOf(c.State); life != directorLifeLIFE_FREE {
			wrong.addf("entry %d has life %d", i, life)
		}
	}

	const forever = 0xff * oneSpill // the set of a NAT server
	for i, word := range conns.sets.elements {
		if word != 0 && word != forever {
			wrong.addf("set %d: %#x", i, word)
		}
	}

	return append(wrong, r.auditBuckets()...)
}

func (r *rig) auditBuckets() (wrong audit) {
	r.t.Helper()

	buckets, err := mapArray[directorBucket](r.objects.Buckets)
	must.NoError(r.t, err)
	defer buckets.close() //nolint:errcheck // only read

	for i, b := range buckets.elements {
		for j, word := range b.Slot {
			if word != 0 {
				wrong.addf("bucket %d, slot %d: %#x", i, j, word)
			}
		}
	}

	return wrong
}
