package datapath

import "github.com/drover-lvs/drover/internal/lvs/schedule"

// A cursorTracker works out how a transaction's changes move the round-robin cursor of rr or wrr. It applies them one
// by one, as ip_vs does, while the programs keep advancing the stored cursor.
type cursorTracker struct {
	fresh  bool           // the service has just got this scheduler: reset the cursor
	moved  []uint32       // rr: maps each old cursor value (1 + position) to its new value
	passes []schedule.WRR // wrr: step and maximum after each change
}

// newCursorTracker returns a tracker of the round-robin cursor for a service that has the given
// number of servers before the transaction.
func newCursorTracker(servers int) cursorTracker {
	w := cursorTracker{moved: make([]uint32, 1+servers)}
	for i := range w.moved {
		w.moved[i] = uint32(i)
	}
	return w
}

// inserted records that a server was added at the head of the list, which shifts the round-robin
// cursor by one position. A cursor that is before the first server stays there.
func (w *cursorTracker) inserted() {
	for i, at := range w.moved {
		if at > 0 {
			w.moved[i] = at + 1
		}
	}
}

// deleted records that the server at a position in the list was removed. A round-robin cursor that
// points to it moves to the previous server.
func (w *cursorTracker) deleted(position int) {
	for i, at := range w.moved {
		if at > uint32(position) {
			w.moved[i] = at - 1
		}
	}
}

// reweighted records wrr's step and maximum weight after a change to a service's servers, so that
// the scheduler's cursor can be adjusted at the commit. weights holds the servers' weights after
// that change.
func (w *cursorTracker) reweighted(weights []int32) {
	var pass schedule.WRR
	pass.Step, pass.Maximum = schedule.WRRParameters(weights)
	w.passes = append(w.passes, pass)
}

// cursor converts a service's stored round-robin cursor (weight << 32 | 1 + position) to its value
// in the server list that the transaction produces. For schedulers other than rr and wrr, it stays
// the same, or is 0 if the scheduler is new.
func (w *cursorTracker) cursor(scheduler string, stored uint64) uint64 {
	if w.fresh {
		stored = 0
	}

	switch scheduler {
	case "rr":
		if at := int(uint32(stored)); !w.fresh && at < len(w.moved) {
			return 1<<32 | uint64(w.moved[at])
		}
		return 1 << 32
	case "wrr":
		now := schedule.WRR{Current: int32(stored >> 32)}
		for _, pass := range w.passes {
			now = now.Adjusted(pass.Step, pass.Maximum)
		}
		return uint64(uint32(now.Current)) << 32
	}

	return stored
}
