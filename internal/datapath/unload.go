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
	var servers map[netip.Addr]bool
	if f.Ready() && f.checkVersion() == nil {
		if maps, err := f.openMaps(); err == nil {
			if t, err := newTable(maps); err == nil {
				servers = t.addresses()
				_ = t.Close() // it was only read
			}
		}
	}

	err := errors.Join(attach.DetachAll(f.Folder), loopback.Restore(f.Folder), attach.RestoreCards(f.Folder))
	new(nexthop.Resolver).ServersChanged(nil, servers, func() map[netip.Addr]bool { return nil })
	return errors.Join(err, f.Remove())
}
