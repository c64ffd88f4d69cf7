package datapath

import (
	"time"

	"github.com/drover-lvs/drover/internal/lvs"
)

// ServiceTimeouts returns a service's own timeouts, or lvs.ErrNoService.
func (t *Table) ServiceTimeouts(k lvs.ServiceKey) (lvs.ServiceTimeouts, error) {
	_, s, err := t.find(k)
	if err != nil || s.Timeouts == 0 {
		return lvs.ServiceTimeouts{}, err
	}
	return timeoutsFrom(*t.timeoutSets.at(s.Timeouts)), nil
}

// SetServiceTimeouts replaces a service's own timeouts, in whole seconds. Zero means the global timeout. A connection
// picks up the change with its next packet. The timeouts survive edits of the service, and are deleted with it. Errors:
// lvs.ErrNoService, lvs.ErrRange, and lvs.ErrMemory if too many different sets of timeouts exist.
func (t *Table) SetServiceTimeouts(k lvs.ServiceKey, to lvs.ServiceTimeouts) error {
	for _, d := range append(to.TCP[:], to.UDP) {
		if d < 0 || d/time.Second > maxTimeout {
			return lvs.ErrRange
		}
	}

	return t.change(func(tx *transaction) error {
		s, err := tx.find(k)
		if err != nil {
			return err
		}

		if _, err := tx.servers(s); err != nil {
			return err
		}

		row, err := tx.timeoutRow(to)
		if err != nil {
			return err
		}

		s.desired.Timeouts = row
		s.changed = true
		return nil
	})
}

// timeoutRow returns the row of the map timeout_sets that holds these per-service timeouts. If none
// does, it writes them to a free row. Services with equal timeouts share a row; row 0 means that a
// service has no timeouts of its own.
func (tx *transaction) timeoutRow(to lvs.ServiceTimeouts) (uint32, error) {
	if to == (lvs.ServiceTimeouts{}) {
		return 0, nil
	}

	if err := tx.findTimeoutRows(); err != nil {
		return 0, err
	}

	values := timeoutsOf(to)
	sets := tx.table.timeoutSets

	if row, found := tx.timeoutRows[values]; found {
		return row, nil
	}

	for row := uint32(1); row < uint32(sets.len()); row++ {
		if !tx.timeoutsTaken[row] {
			*sets.at(row) = values
			tx.timeoutRows[values] = row
			tx.timeoutsTaken[row] = true
			return row, nil
		}
	}

	return 0, lvs.ErrMemory
}

// findTimeoutRows finds out, once per transaction, which rows of the map timeout_sets the active services use and which
// timeouts each row holds. timeoutRow later adds the rows that it fills to the same lookup tables.
func (tx *transaction) findTimeoutRows() error {
	if tx.timeoutRows != nil {
		return nil
	}

	if err := tx.table.loadState(); err != nil {
		return err
	}

	tx.timeoutRows = map[directorTimeouts]uint32{}
	tx.timeoutsTaken = map[uint32]bool{}
	for _, s := range tx.table.stored {
		if s.Timeouts != 0 {
			tx.timeoutRows[*tx.table.timeoutSets.at(s.Timeouts)] = s.Timeouts
			tx.timeoutsTaken[s.Timeouts] = true
		}
	}

	return nil
}

// inheritTimeouts makes a server's row use the timeouts of its service.
func (d *directorDest) inheritTimeouts(s directorService) {
	d.Timeouts = s.Timeouts
	if s.Timeouts != 0 {
		d.Flags |= destTimeouts
	} else {
		d.Flags &^= destTimeouts
	}
}

func timeoutsOf(t lvs.ServiceTimeouts) directorTimeouts {
	row := directorTimeouts{Udp: uint32(t.UDP / time.Second)}
	for state, d := range t.TCP {
		row.Tcp[state] = uint32(d / time.Second)
	}
	return row
}

func timeoutsFrom(row directorTimeouts) lvs.ServiceTimeouts {
	t := lvs.ServiceTimeouts{UDP: time.Duration(row.Udp) * time.Second}
	for state := range t.TCP {
		t.TCP[state] = time.Duration(row.Tcp[state]) * time.Second
	}
	return t
}

// MaxTimeout is the longest timeout that a connection can have.
const MaxTimeout = maxTimeout * time.Second

// CommonTimeouts returns the global timeouts, which apply to services without their own.
func (t *Table) CommonTimeouts() lvs.ServiceTimeouts {
	c := t.control.at(0)
	return timeoutsFrom(directorTimeouts{Udp: c.Udp, Tcp: c.Tcp})
}
