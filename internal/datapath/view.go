package datapath

import (
	"errors"
	"os"
	"sync/atomic"
)

// A view holds a data path's open maps. The maps that store services and servers are also mapped into memory.
type view struct {
	maps       *directorMaps
	generation os.FileInfo // identifies the pins that were opened; nil: unknown or not pinned
	folder     folder      // where they are pinned
	grown      mapGroup    // the groups that have their full size in these maps
	before     *view       // the view from before the maps grew; may be nil

	// After KeepOpen, readers share a view.
	sharers atomic.Int32 // how many hold it besides the last one, whose close closes the maps
	stamp   stamp
	keys    atomic.Pointer[serviceKeys]

	blocks         *lazyArray[directorChunk]
	dests          *lazyArray[directorDest]
	destConns      *lazyArray[directorDestConns]
	destPersistent *lazyArray[uint64]
	destZero       *lazyArray[directorStats]
	destRates      *lazyArray[directorRates]
	dirty          *lazyArray[uint64] // by service
	timeoutSets    *lazyArray[directorTimeouts]
	localSets      *lazyArray[directorLocalSet]
	bindings       *lazyArray[directorBinding] // by entry of the connection table
	splices        *lazyArray[directorSplice]  // the same
	batches        *lazyArray[directorBatches] // by CPU
	control        *lazyArray[directorControl]
}

// newView returns a view of the given BPF maps, and memory-maps the array maps that hold servers,
// counters and settings. On an error the maps stay open.
func newView(maps *directorMaps) (_ *view, err error) {
	v := &view{maps: maps, grown: grownGroups(maps)}
	defer func() {
		if err != nil {
			err = errors.Join(err, v.unmap())
		}
	}()

	if v.blocks, err = mapLazily[directorChunk](maps.Blocks); err != nil {
		return nil, err
	}

	if v.dests, err = mapLazily[directorDest](maps.Dests); err != nil {
		return nil, err
	}

	if v.destConns, err = mapLazily[directorDestConns](maps.DestConns); err != nil {
		return nil, err
	}

	if v.destPersistent, err = mapLazily[uint64](maps.DestPersistent); err != nil {
		return nil, err
	}

	if v.destZero, err = mapLazily[directorStats](maps.DestZero); err != nil {
		return nil, err
	}

	if v.destRates, err = mapLazily[directorRates](maps.DestRates); err != nil {
		return nil, err
	}

	if v.dirty, err = mapLazily[uint64](maps.DirtyGroups); err != nil {
		return nil, err
	}

	if v.timeoutSets, err = mapLazily[directorTimeouts](maps.TimeoutSets); err != nil {
		return nil, err
	}

	if v.localSets, err = mapLazily[directorLocalSet](maps.LocalSets); err != nil {
		return nil, err
	}

	if v.bindings, err = mapLazily[directorBinding](maps.Bindings); err != nil {
		return nil, err
	}

	if v.splices, err = mapLazily[directorSplice](maps.Splices); err != nil {
		return nil, err
	}

	if v.batches, err = mapLazily[directorBatches](maps.CpuBatches); err != nil {
		return nil, err
	}

	v.control, err = mapLazily[directorControl](maps.Controls)
	return v, err
}

// servers returns the rows of the BPF map of real servers ("dests"), up to the highest one in use.
// Some rows may be free, or belong to deleted servers.
func (v *view) servers() []directorDest { return v.dests.first(int(v.control.at(0).LastDest) + 1) }

func (v *view) unmap() error {
	return errors.Join(v.blocks.close(), v.dests.close(), v.destConns.close(), v.destPersistent.close(),
		v.destZero.close(), v.destRates.close(), v.dirty.close(), v.timeoutSets.close(),
		v.localSets.close(), v.bindings.close(), v.splices.close(), v.batches.close(), v.control.close())
}

// close unmaps and closes the maps, unless other readers share them. It is safe on a nil view.
func (v *view) close() error {
	if v == nil || v.sharers.Add(-1) >= 0 {
		return nil
	}
	return errors.Join(v.unmap(), v.maps.Close(), v.before.close())
}
