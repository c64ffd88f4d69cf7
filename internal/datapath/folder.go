package datapath

import (
	"errors"
	"io/fs"
	"net"

	"github.com/drover-lvs/drover/internal/datapath/attach"
	"github.com/drover-lvs/drover/internal/datapath/pins"
)

// A folder is where the data path of one network namespace is pinned.
type folder struct{ pins.Folder }

// ownFolder returns the pin folder of the calling thread's network namespace. The folder may not exist.
func ownFolder() (folder, error) {
	f, err := pins.Own(pins.Director)
	return folder{f}, err
}

// Interface is a network interface that the data path is attached to.
type Interface = pins.Interface

const loopbackIndex = 1 // of lo in any network namespace

// InterfaceByName looks up an interface that a rule or a Query names. The name drover1 means lo: the first release
// received this host's own clients on drover1.
func InterfaceByName(name string) (*net.Interface, error) {
	if name == attach.PairInner {
		return net.InterfaceByIndex(loopbackIndex)
	}
	return net.InterfaceByName(name)
}

// withFolder calls f with the pin folder of the calling thread's network namespace, in a mount namespace where the pins
// are visible. It returns ErrNotLoaded if there is no data path.
func withFolder(f func(folder) error) error {
	return pins.InInitialMounts(func() error {
		own, err := ownFolder()
		if err != nil {
			return err
		}

		if !pins.Mounted() {
			return ErrNotLoaded
		}

		if err := pins.RefuseShared(own.Path()); err != nil {
			return err
		}

		if !own.Ready() {
			return ErrNotLoaded
		}

		return f(own)
	})
}

// lockLoaded takes the writers' lock on the folder of BPF pins. It returns ErrNotLoaded if the data path was unloaded
// meanwhile.
func (f folder) lockLoaded() (unlock func(), err error) {
	unlock, err = f.Lock()
	if errors.Is(err, fs.ErrNotExist) {
		return nil, ErrNotLoaded
	}
	return unlock, err
}
