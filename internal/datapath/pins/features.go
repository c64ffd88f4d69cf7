package pins

import (
	"encoding/binary"
	"fmt"

	"github.com/mdlayher/genetlink"
	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/sys/rtnl"
)

// driverFeatures are what a driver can do with XDP: NETDEV_XDP_ACT_* of linux/netdev.h.
type driverFeatures uint64

const (
	driverRuns     driverFeatures = 1 << iota // runs XDP programs
	driverRedirect                            // can redirect its frames to other devices
	driverTransmit                            // sends frames that are redirected to it, as currently configured
)

// The netdev family of generic netlink (Linux 6.3): Documentation/netlink/specs/netdev.yaml.
const (
	netdevFamily      = "netdev"
	netdevDevGet      = 1 // NETDEV_CMD_DEV_GET
	netdevDevIndex    = 1 // NETDEV_A_DEV_IFINDEX
	netdevDevFeatures = 3 // NETDEV_A_DEV_XDP_FEATURES
)

// genericHeader is struct genlmsghdr of linux/genetlink.h: command, version, and two bytes that have to be zero.
type genericHeader [4]byte

func (h genericHeader) Len() int          { return len(h) }
func (h genericHeader) Serialize() []byte { return h[:] }

// findFamily stands in for netlink.GenlFamilyGet, which reads two bytes past its header and sends them to the kernel.
func findFamily(name string) (genetlink.Family, error) {
	conn, err := genetlink.Dial(nil)
	if err != nil {
		return genetlink.Family{}, err
	}
	defer conn.Close()
	return conn.GetFamily(name)
}

// readFeatures returns the XDP features of each interface's driver, by index. It returns nil if the kernel does not
// report them.
func readFeatures() (map[int]driverFeatures, error) {
	family, err := findFamily(netdevFamily)
	if err != nil {
		return nil, nil //nolint:nilerr // before Linux 6.3 there is none
	}
	request := nl.NewNetlinkRequest(int(family.ID), unix.NLM_F_DUMP)
	request.AddData(genericHeader{netdevDevGet, 1})
	messages, err := rtnl.Retry(func() ([][]byte, error) { return request.Execute(unix.NETLINK_GENERIC, 0) })
	if err != nil {
		return nil, fmt.Errorf("ask what the drivers can do with XDP: %w", err)
	}
	all := map[int]driverFeatures{}
	for _, message := range messages {
		attributes, err := nl.ParseRouteAttr(message[len(genericHeader{}):])
		if err != nil {
			return nil, fmt.Errorf("read what the drivers can do with XDP: %w", err)
		}
		var index int
		var features driverFeatures
		for _, a := range attributes {
			switch {
			case a.Attr.Type == netdevDevIndex && len(a.Value) >= 4:
				index = int(binary.NativeEndian.Uint32(a.Value))
			case a.Attr.Type == netdevDevFeatures && len(a.Value) >= 8:
				features = driverFeatures(binary.NativeEndian.Uint64(a.Value))
			}
		}
		all[index] = features
	}
	return all, nil
}
