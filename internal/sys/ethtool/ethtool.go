// Package ethtool reads and changes a few settings of the network devices in the calling thread's namespace, as
// ethtool(8) does. The structures follow linux/ethtool.h.
package ethtool

import (
	"fmt"
	"unsafe"

	"golang.org/x/sys/unix"
)

// These are ETH_FLAG_RXVLAN and ETH_FLAG_LRO.
const (
	flagStripping = 1 << 8
	flagLRO       = 1 << 15
)

// value is struct ethtool_value.
type value struct{ command, data uint32 }

// Set runs a command that takes one number, such as unix.ETHTOOL_SGRO.
func Set(device string, command, data uint32) error {
	return call(device, unsafe.Pointer(&value{command, data}))
}

// LRO reports whether large receive offload is on.
func LRO(device string) (bool, error) { return hasFlag(device, flagLRO) }

// SetLRO turns large receive offload on or off. The kernel may accept the request and change nothing.
func SetLRO(device string, on bool) error { return setFlag(device, flagLRO, on) }

// Stripping reports whether the device takes VLAN tags off the frames that it receives (rxvlan).
func Stripping(device string) (bool, error) { return hasFlag(device, flagStripping) }

// SetStripping turns that on or off. The kernel may accept the request and change nothing.
func SetStripping(device string, on bool) error { return setFlag(device, flagStripping, on) }

func hasFlag(device string, flag uint32) (bool, error) {
	flags, err := readFlags(device)
	return flags&flag != 0, err
}

func setFlag(device string, flag uint32, on bool) error {
	flags, err := readFlags(device)
	if err != nil {
		return err
	}

	flags &^= flag
	if on {
		flags |= flag
	}
	return Set(device, unix.ETHTOOL_SFLAGS, flags)
}

func readFlags(device string) (uint32, error) {
	flags := value{command: unix.ETHTOOL_GFLAGS}
	err := call(device, unsafe.Pointer(&flags))
	return flags.data, err
}

// Channels counts a device's queues by their kind.
type Channels struct{ RX, TX, Other, Combined uint32 }

// ReadChannels returns how many queues a device can have, and how many it has.
func ReadChannels(device string) (most, current Channels, err error) {
	channels := struct { // struct ethtool_channels
		command       uint32
		most, current Channels
	}{command: unix.ETHTOOL_GCHANNELS}

	err = call(device, unsafe.Pointer(&channels))
	return channels.most, channels.current, err
}

func call(device string, data unsafe.Pointer) error {
	fd, err := unix.Socket(unix.AF_INET, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return fmt.Errorf("open a socket: %w", err)
	}
	defer unix.Close(fd)

	request := struct { // struct ifreq
		name [unix.IFNAMSIZ]byte
		data unsafe.Pointer
		_    [16]byte
	}{data: data}
	copy(request.name[:unix.IFNAMSIZ-1], device)

	_, _, errno := unix.Syscall(unix.SYS_IOCTL, uintptr(fd), unix.SIOCETHTOOL, uintptr(unsafe.Pointer(&request)))
	if errno != 0 {
		return errno
	}
	return nil
}
