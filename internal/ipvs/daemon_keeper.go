package ipvs

import (
	"errors"
	"net"

	"github.com/drover-lvs/drover/internal/lvs"
)

// A DaemonKeeper keeps a sync daemon working. The kernel binds a daemon to the index of its
// interface. If the interface is deleted and created again, the kernel still lists the daemon, but
// that sends and receives nothing.
type DaemonKeeper struct {
	daemon  lvs.SyncDaemon
	daemons interface {
		Ensure(lvs.SyncDaemon) error
		StopDaemon(lvs.SyncRole) error
	}
	find  func(name string) (*net.Interface, error)
	index int // of the interface when it was last seen, or 0
}

// NewDaemonKeeper returns a DaemonKeeper for a daemon, whose settings must be complete.
func NewDaemonKeeper(d lvs.SyncDaemon) *DaemonKeeper {
	return &DaemonKeeper{daemon: d, daemons: SyncDaemons{}, find: net.InterfaceByName}
}

// Ensure is SyncDaemons.Ensure, but also restarts the daemon if its interface has been replaced since the last call.
func (k *DaemonKeeper) Ensure() error {
	if on, err := k.find(k.daemon.Interface); err == nil { // without the interface, a new daemon could not start
		if k.index != 0 && on.Index != k.index {
			if err := k.daemons.StopDaemon(k.daemon.Role); err != nil && !errors.Is(err, lvs.ErrNoDaemon) {
				return err
			}
		}
		k.index = on.Index
	}

	return k.daemons.Ensure(k.daemon)
}
