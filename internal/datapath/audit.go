package datapath

import (
	"cmp"
	"net/netip"

	"github.com/drover-lvs/drover/internal/lvs"
)

// A Drift is a real server whose connection counters disagree with the connection table.
type Drift struct {
	Service lvs.ServiceKey
	Server  netip.AddrPort
	Counted ConnCounts // what the counters say
	Found   ConnCounts // what the table has
}

// ConnCounts holds a real server's numbers of connections.
type ConnCounts struct {
	Active     uint32 `json:"active"`
	Inactive   uint32 `json:"inactive"`
	Persistent uint32 `json:"persistent"`
}

// AuditResult is the result of Table.Audit.
type AuditResult struct {
	Connections int // including persistence templates
	Servers     int // how many servers have connections or non-zero counters
	Drifts      []Drift
}

// auditTries is how many times Audit must find that a server's connection counters disagree with
// the connection table. A packet updates the two one after the other, so a single mismatch proves
// nothing.
const auditTries = 5

// Audit recounts each server's connections and compares the result with its counters. It reports a server only if all
// auditTries recounts differ by the same amount.
func (t *Table) Audit() (*AuditResult, error) {
	var suspects map[uint32]Drift
	var result AuditResult
	for try := range auditTries {
		counted := t.readConnCounts()
		found, n, err := t.recount()
		if err := cmp.Or(err, t.followGrowth()); err != nil {
			return nil, err
		}

		differ := map[uint32]Drift{}
		servers := 0
		for slot := uint32(1); slot < uint32(len(counted)); slot++ {
			if counted[slot] == (ConnCounts{}) && found[slot] == (ConnCounts{}) {
				continue
			}

			servers++
			if counted[slot] == found[slot] {
				continue
			}

			d := Drift{Counted: counted[slot], Found: found[slot]}
			if before, ok := suspects[slot]; try == 0 || ok && before.delta() == d.delta() {
				row := t.dests.at(slot)
				d.Service = keyFrom(directorServiceKey{
					Addr:     row.Vaddr,
					Port:     row.Vport,
					Protocol: row.Protocol,
					Family:   row.Family,
				})

				d.Server = addrPort(row.Addr, row.Port, row.RipFamily)
				differ[slot] = d
			}
		}

		suspects = differ
		result.Connections = n
		result.Servers = servers

		if len(suspects) == 0 {
			break
		}
	}

	for slot := uint32(1); slot <= t.control.at(0).LastDest; slot++ {
		if d, ok := suspects[slot]; ok {
			result.Drifts = append(result.Drifts, d)
		}
	}

	return &result, nil
}

// delta returns a server's connection counters minus the numbers found in the connection table, for
// active, inactive and persistent connections.
func (d Drift) delta() [3]int64 {
	return [3]int64{
		int64(d.Counted.Active) - int64(d.Found.Active), int64(d.Counted.Inactive) - int64(d.Found.Inactive),
		int64(d.Counted.Persistent) - int64(d.Found.Persistent),
	}
}

// readConnCounts returns the connection counters of all servers, indexed by slot.
func (t *Table) readConnCounts() []ConnCounts {
	all := make([]ConnCounts, t.control.at(0).LastDest+1)
	for slot := range all {
		all[slot] = t.connCounts(uint32(slot))
	}
	return all
}

// recount walks the connection table and counts each server's entries.
func (t *Table) recount() (found []ConnCounts, n int, err error) {
	found = make([]ConnCounts, t.destConns.len())
	err = t.eachConnection(func(_ *directorConn, entry connCopy, _ uint32) {
		if entry.Dest >= uint32(len(found)) {
			return
		}

		n++

		switch counts := &found[entry.Dest]; {
		case entry.Family&familyTemplate != 0:
			counts.Persistent++
		case entry.State&stateInactive != 0:
			counts.Inactive++
		default:
			counts.Active++
		}
	})

	return found, n, err
}
