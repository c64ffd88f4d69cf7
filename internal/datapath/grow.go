package datapath

import (
	"fmt"
	"sync/atomic"

	"github.com/drover-lvs/drover/internal/datapath/pins"
	"github.com/drover-lvs/drover/internal/lvs"
)

// grow enlarges a group of BPF maps to full size, by upgrading the data path onto larger maps. An open transaction
// continues afterwards. The caller must hold the lock on the folder of pins. After an error, t refuses further
// commits, because the programs may already use maps that t does not have open.
func (t *Table) grow(group mapGroup) error {
	if t.grown&group != 0 || t.growErr != nil {
		return t.growErr
	}

	err := pins.InInitialMounts(func() error {
		spec, err := loadDirector()
		if err != nil {
			return err
		}

		u := upgrader{folder: t.folder, grow: group, step: t.stop}
		if _, err := u.upgrade(spec, true); err != nil {
			return err
		}

		return t.reopen()
	})
	if err != nil {
		t.growErr = fmt.Errorf("make room for %v: %w", group, err)
		return t.growErr
	}

	t.announceGrowth()
	if t.stateLoaded() {
		t.chunks.extend(t.maps.Blocks.MaxEntries())
		t.slots.extend(t.maps.Dests.MaxEntries())
	}

	return nil
}

// growFor enlarges the BPF maps that a changed service needs.
func (t *Table) growFor(s *stagedService) error {
	if directorScheduler(s.desired.Scheduler) == directorSchedulerSCHED_LBLCR {
		if err := t.grow(groupReplicaMaps); err != nil {
			return err
		}
	}

	// The SYN proxy and the PROXY protocol make splices.
	splices := lvs.ServiceFlags(s.desired.Flags)&spliceFlags != 0
	if splices && t.grown&groupSpliceMaps == 0 {
		if err := requireSynCookies(); err != nil {
			return err
		}
		if err := t.grow(groupSpliceMaps); err != nil {
			return err
		}
	}

	// A new service leaves half of the lists' initial space free. A restore needs as much space again, and a list
	// that was just freed can't be overwritten at once, because a reader may still be using it.
	if s.stored == nil && t.chunks.available < initialChunks/2 {
		return t.grow(groupListMaps)
	}

	return nil
}

// announceGrowth records in the control map which maps have been replaced by larger ones, so that
// readers reopen them. Every writer calls it before its first change, because the command that grew
// the maps may have been killed before this step.
func (v *view) announceGrowth() {
	word := &v.control.at(0).Grown

	unannounced := v.grown &^ mapGroup(atomic.LoadUint32(word))
	if unannounced&groupListMaps != 0 {
		// The old programs have kept the least loaded servers up to date in the old blocks only.
		dirty := v.dirty.first(v.dirty.len())
		for i := range dirty {
			atomic.StoreUint64(&dirty[i], ^uint64(0))
		}
	}

	atomic.StoreUint32(word, uint32(v.grown))
}

// outgrown reports whether another command has replaced some of the BPF maps that v has open with larger ones.
func (v *view) outgrown() bool {
	return mapGroup(atomic.LoadUint32(&v.control.at(0).Grown))&^v.grown != 0
}

// followGrowth reopens the BPF maps if another command has replaced them with larger ones. A reader
// calls it after reading the index of a server list, server or rule, and before using that index,
// which may lie beyond the old map's end.
func (t *Table) followGrowth() error {
	if !t.outgrown() {
		return nil
	}
	return pins.InInitialMounts(t.reopen)
}

// reopen switches the table to the currently pinned maps. It keeps the old maps open and in memory until Close, because
// callers may hold pointers into them.
func (t *Table) reopen() error {
	v, err := t.folder.openToRead()
	if err != nil {
		return err
	}

	v.before = t.view
	t.view = v
	return nil
}
