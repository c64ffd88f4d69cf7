package datapath

import (
	"net"

	"github.com/drover-lvs/drover/internal/pins"
)

// A folder is where the data path of one network namespace is pinned.
type folder struct{ pins.Folder }

// ownFolder returns that of the calling thread's network namespace. It may not exist.
func ownFolder() (folder, error) {
	f, err := pins.Own(pins.Director)
	return folder{f}, err
}

// Interface is one that the data path is attached to.
type Interface = pins.Interface

// HostInterface is the interface that packets of this host's own clients come in by.
const HostInterface = "lo"

const loopbackIndex = 1 // of lo in any network namespace

// interfaceByName looks up the interface of a rule or a question. The first release had another name for HostInterface.
func interfaceByName(name string) (*net.Interface, error) {
	if name == pairInner {
		return net.InterfaceByIndex(loopbackIndex)
	}
	return net.InterfaceByName(name)
}
