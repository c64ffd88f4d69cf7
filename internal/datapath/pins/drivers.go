package pins

import (
	"os"
	"path/filepath"
	"slices"

	"github.com/vishvananda/netlink"
)

// The drivers that need a rule of their own. docs/guide/devices.md lists what each gets.
const (
	// Before Linux 6.6.89 and 6.12.26, its XDP is reported to send frames of the wrong size. Distributions backport
	// fixes, so the kernel's version would not settle it.
	driverVMXNet3 = "vmxnet3"
	// Above singleBufferMTU, it shows XDP an empty first buffer (mlx5e_skb_from_cqe_mpwrq_nonlinear).
	driverMLX5 = "mlx5_core"
	// These two need half of their queues for XDP. ena says that it has no XDP until then, and above singleBufferMTU.
	driverENA = "ena"
	driverGVE = "gve"
	// Before Linux 6.3, its XDP drops frames above singleBufferMTU, and it checks the MTU only when XDP is attached.
	// Later versions drop the frames that land in a buffer from before that moment (mergeable_xdp_get_buf). A quiet
	// queue takes minutes to use such buffers up.
	driverVirtio = "virtio_net"
	// It refuses XDP with SR-IOV, and above ixgbeCPUs.
	driverIXGBE = "ixgbe"
)

// ixgbeCPUs is the most possible CPUs with which ixgbe runs XDP (ixgbe_xdp_setup).
const ixgbeCPUs = 128

// swappingDrivers are known to replace one XDP program by another without a reset. bnxt_en and qede
// restart the card for that, and so does ice in Linux 6.1.
var swappingDrivers = []string{"ena", "hv_netvsc", "i40e", "igb", "ixgbe", "mlx5_core", "virtio_net", "vmxnet3"}

// silentDrivers drop the frames of XDP_TX at a full queue, and raise no tracepoint. A stuck queue would go unnoticed.
var silentDrivers = []string{driverENA, driverGVE, driverVirtio}

// singleBufferMTU returns the largest MTU whose frames fit a page, together with XDP's headroom and
// the kernel's own data.
func singleBufferMTU() int { return os.Getpagesize() - 598 }

// busFolder returns a card's folder in sysfs. Unlike /sys/class/net, it is the same in every network namespace.
func (d *Devices) busFolder(card netlink.Link) string {
	return filepath.Join(d.buses, card.Attrs().ParentDevBus, "devices", card.Attrs().ParentDev)
}

// driverOf returns the name of a card's driver, or "" if sysfs does not say.
func (d *Devices) driverOf(card netlink.Link) string {
	driver, err := os.Readlink(filepath.Join(d.busFolder(card), "driver"))
	if err != nil {
		return ""
	}
	return filepath.Base(driver)
}

// hasDriver reports whether any of an interface's cards has one of these drivers.
func (d *Devices) hasDriver(index int, drivers ...string) bool {
	return slices.ContainsFunc(d.Cards(index), func(card netlink.Link) bool {
		return slices.Contains(drivers, d.driverOf(card))
	})
}

// needsRelay reports whether any of an interface's cards may be reset when its XDP program is replaced.
func (d *Devices) needsRelay(index int) bool {
	return slices.ContainsFunc(d.Cards(index), func(card netlink.Link) bool {
		return !slices.Contains(swappingDrivers, d.driverOf(card))
	})
}

// HidesFailedTX reports whether any of an interface's drivers is known not to report a failed XDP_TX.
func (d *Devices) HidesFailedTX(index int) bool { return d.hasDriver(index, silentDrivers...) }

// hidesHeaders reports whether an interface's driver is known to keep the headers of all frames from XDP.
func (d *Devices) hidesHeaders(index int) bool {
	return d.ByIndex[index].Attrs().MTU > singleBufferMTU() && d.hasDriver(index, driverMLX5)
}

// isLargeVirtio reports whether an interface has a virtio card, and frames that need more than one of its buffers.
func (d *Devices) isLargeVirtio(index int) bool {
	return d.ByIndex[index].Attrs().MTU > singleBufferMTU() && d.hasDriver(index, driverVirtio)
}
