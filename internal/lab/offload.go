package lab

import (
	"fmt"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/sys/ethtool"
)

// An Offload is a network device feature that ethtool -K turns on or off.
type Offload uint32

// The offloads that labs and tests switch.
const (
	TXChecksum Offload = unix.ETHTOOL_STXCSUM // TSO goes with it
	GRO        Offload = unix.ETHTOOL_SGRO
)

// Set turns the offload on or off for an interface in the thread's network namespace.
func (o Offload) Set(iface string, on bool) error {
	var value uint32
	if on {
		value = 1
	}

	if err := ethtool.Set(iface, uint32(o), value); err != nil {
		return fmt.Errorf("set offload %#x of %s: %w", o, iface, err)
	}
	return nil
}
