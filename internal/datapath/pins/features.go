package pins

import (
	"encoding/binary"
	"fmt"

	"github.com/mdlayher/genetlink"
	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"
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

// dump returns the replies to a dump command. The netdev family doesn't set NLM_F_MULTI, and
// without that flag both netlink libraries stop reading before NLMSG_DONE.
func dump(family uint16, command byte) (replies [][]byte, err error) {
	socket, err := nl.Subscribe(unix.NETLINK_GENERIC)
	if err != nil {
		return nil, err
	}
	defer socket.Close()

	request := nl.NewNetlinkRequest(int(family), unix.NLM_F_DUMP)
	request.AddData(genericHeader{command, 1})

	if err := socket.Send(request); err != nil {
		return nil, err
	}

	for {
		messages, _, err := socket.Receive()
		if err != nil {
			return nil, err
		}

		for _, m := range messages {
			if m.Header.Type != unix.NLMSG_DONE && m.Header.Type != unix.NLMSG_ERROR {
				replies = append(replies, m.Data)
			} else if status := int32(binary.NativeEndian.Uint32(m.Data)); status < 0 {
				return nil, unix.Errno(-status)
			} else {
				return replies, nil
			}
		}
	}
}

// readFeatures returns the XDP features of each interface's driver, by index. It returns nil if the kernel does not
// report them.
func readFeatures() (map[int]driverFeatures, error) {
	family, err := findFamily(netdevFamily)
	if err != nil {
		return nil, nil //nolint:nilerr // before Linux 6.3 there is none
	}

	messages, err := dump(family.ID, netdevDevGet)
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
