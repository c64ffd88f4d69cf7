package replica

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/agent/filesync/disk"
	"github.com/drover-lvs/drover/internal/agent/filesync/watch"
)

// An Expiry is what a server of a shared tree keeps in place of the tombstones that it has dropped.
// Servers drop them in numbered rounds: first all prepare, and then all drop. One that has missed a
// round may still have the deleted files.
type Expiry struct {
	Prepared int64  `json:"prepared,omitempty"` // the last round whose deletions this server has
	Dropped  int64  `json:"dropped,omitempty"`  // the last round whose tombstones are gone
	Seen     Vector `json:"seen,omitempty"`     // the union of their vectors
	Version  int64  `json:"version,omitempty"`  // their highest version; before 0.5.0, it could be in the future
	Partial  bool   `json:"partial,omitempty"`  // this server has yet to fetch files, so a name that it lacks proves nothing
}

// Missed reports whether the server with e may have files whose tombstones the other has dropped.
func (e Expiry) Missed(other Expiry) bool { return e.Prepared < other.Dropped }

func (e Expiry) add(other Expiry) Expiry {
	e.Dropped = max(e.Dropped, other.Dropped)
	e.Seen = e.Seen.union(other.Seen)
	e.Version = max(e.Version, other.Version)
	return e
}

// outdates reports whether a dropped tombstone may have beaten our record. theirs is the record of the server with e.
func (e Expiry) outdates(ours, theirs Record) bool {
	seen := e.Seen.covers(cmp.Or(ours.Edit, ours.Write))
	if theirs == (Record{}) {
		return seen || ours.Found && ours.Version <= min(e.Version, time.UnixMilli(e.Dropped+1).UnixNano())
	}
	// The name was used again after its tombstone was dropped.
	return seen && !theirs.SameData(ours.Entry) && !theirs.Seen.covers(ours.Write) && !ours.Seen.covers(theirs.Write)
}

// Expiry returns what this server knows of dropped tombstones.
func (r *Replica) Expiry() Expiry { return *r.expiry.Load() }

// NextRound returns the round that drops these tombstones. Its field Prepared is the round before.
func (r *Replica) NextRound(tombstones []Offer) Expiry {
	e := r.Expiry()
	e.Prepared, e.Dropped = e.Dropped, max(e.Prepared+1, r.now().UnixMilli())
	for _, t := range tombstones {
		// A file may have had a date in the future, and all newer files would count as deleted.
		deleted := time.Unix(t.Deleted+1, 0).UnixNano()
		e = e.add(Expiry{Seen: t.Seen, Version: min(t.Version, deleted)})
	}
	return e
}

var errMissedRound = errors.New("a server has missed an expiry of tombstones")

// Prepare stores that this server has the tombstones of a round.
func (r *Replica) Prepare(round Expiry) error {
	return r.visit(func(v *visit) error {
		if e := v.state.Expiry; !v.rules.Shared || e.Prepared < round.Prepared || e.Dropped > round.Prepared {
			return errMissedRound
		}
		return v.store(func(s *state) { s.Expiry.Prepared = max(s.Expiry.Prepared, round.Dropped) })
	})
}

// Expire drops tombstones of a round that all servers have prepared. A name that has changed since keeps its record.
func (r *Replica) Expire(round Expiry, tombstones []Offer) error {
	return r.visit(func(v *visit) error {
		if v.state.Expiry.Missed(round) {
			return errMissedRound
		}

		if err := v.store(func(s *state) { s.Expiry = s.Expiry.add(round) }); err != nil {
			return err
		}

		for _, t := range tombstones {
			if n := v.node(t.Path); n.Kind == disk.Gone && n.Record == t.Record && !n.drifts() {
				v.setRecord(n, Record{})
			}
		}

		return nil
	})
}

// CatchUp takes a peer's records and its Expiry. If this server has missed a round, it moves the
// files that the peer seems to have deleted into the part of the trash that never expires. That
// leaves no tombstone, so a mistake does not spread.
func (r *Replica) CatchUp(peer Expiry, theirs map[string]Offer) error {
	return r.visit(func(v *visit) error {
		e := v.state.Expiry
		missed := e.Missed(peer)
		switch {
		case missed && peer.Partial:
			return errors.New("both servers were away while files were deleted, and wait for one that was not")
		case missed:
			if err := v.removeOutdated(peer, theirs); err != nil {
				return err
			}
			e.Prepared = peer.Dropped
		}

		if missed || e.Partial && !peer.Partial && !peer.Missed(e) {
			e.Partial = v.lacksOld(peer, theirs)
		}

		e = e.add(peer)
		if e == v.state.Expiry {
			return nil
		}

		return v.store(func(s *state) { s.Expiry = e })
	})
}

// lacksOld reports whether the peer has a file that another server would take for deleted, because this one lacks it.
func (v *visit) lacksOld(peer Expiry, theirs map[string]Offer) bool {
	for name, t := range theirs {
		t.Found = true
		if t.Kind != disk.Gone && v.all[name] == nil && peer.outdates(t.Record, Record{}) {
			return true
		}
	}

	return false
}

func (v *visit) removeOutdated(peer Expiry, theirs map[string]Offer) error {
	for _, name := range slices.Backward(slices.SortedFunc(maps.Keys(v.all), ComparePaths)) {
		before := v.node(name).Record
		if name == disk.Top || !peer.outdates(before, theirs[name].Record) {
			continue
		}

		n, err := v.look(name, watch.Touched)
		if err == nil && n.Write == before.Write {
			err = v.remove(n, Rescued)
			if err == nil {
				v.adopt(n, Record{})
			}
		}

		if err != nil && !errors.Is(err, errInUse) {
			return fmt.Errorf("remove %s, which was deleted while %s was away: %w", disk.Text(name), v.self, err)
		}
	}

	v.resets++
	return v.saveIndexLocked()
}
