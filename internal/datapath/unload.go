package datapath

import (
	"errors"
	"net/netip"

	"github.com/drover-lvs/drover/internal/datapath/attach"
	"github.com/drover-lvs/drover/internal/datapath/loopback"
	"github.com/drover-lvs/drover/internal/datapath/nexthop"
	"github.com/drover-lvs/drover/internal/datapath/pins"
)

// Unload detaches the data path and discards its services and connections. It returns ErrNotLoaded if there
// is none.
func Unload() error {
	if err := pins.CheckPrivileges(); err != nil {
		return err
	}

	return pins.InInitialMounts(func() error {
		f, err := ownFolder()
		if err != nil {
			return err
		}

		if !pins.Mounted() {
			return ErrNotLoaded
		}

		if err := pins.CollectDead(pins.Director); err != nil {
			return err
		}

		unlock, err := f.lockLoaded()
		if err != nil {
			return err
		}
		defer unlock()

		return f.unload()
	})
}

// unload implements Unload, and also removes what a killed load left. The caller holds the lock.
func (f folder) unload() error {
	servers := f.serverAddresses()

	// The cards get their LRO back after XDP is detached, because some drivers can't have both.
	err := errors.Join(
		attach.DetachAll(f.Folder),
		loopback.Restore(f.Folder),
		attach.RestoreCards(f.Folder),
	)

	// Otherwise the kernel would go on probing the servers' next hops.
	var nextHops nexthop.Resolver
	noneRemain := func() map[netip.Addr]bool { return nil }
	nextHops.ServersChanged(nil, servers, noneRemain)

	return errors.Join(err, f.Remove())
}

// serverAddresses returns the addresses of all real servers, or nil if this version can't read them.
func (f folder) serverAddresses() map[netip.Addr]bool {
	if !f.Ready() || f.checkVersion() != nil {
		return nil
	}

	maps, err := f.openMaps()
	if err != nil {
		return nil
	}

	t, err := newTable(maps)
	if err != nil {
		return nil
	}
	defer t.Close() //nolint:errcheck // only read

	return t.addresses()
}
