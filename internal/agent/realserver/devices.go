package realserver

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os/exec"
	"slices"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/sys/rtnl"
)

// devices records the kernel tunnel devices and GUE ports that Up has set up.
type devices struct {
	Made   []string `json:"made,omitempty"`   // devices that Up created
	Raised []string `json:"raised,omitempty"` // existing devices that Up brought up
	Ports  []uint16 `json:"ports,omitempty"`  // of GUE
}

// without returns the devices and ports of d that are not in others.
func (d devices) without(others devices) devices {
	return devices{
		Made:   difference(d.Made, others.Made),
		Raised: difference(d.Raised, others.Raised),
		Ports:  difference(d.Ports, others.Ports),
	}
}

// with returns the tunnel devices and GUE ports that are in either of the two sets.
func (d devices) with(others devices) devices {
	more := others.without(d)
	return devices{
		Made:   slices.Concat(d.Made, more.Made),
		Raised: slices.Concat(d.Raised, more.Raised),
		Ports:  slices.Concat(d.Ports, more.Ports),
	}
}

func difference[T comparable](all, others []T) []T {
	var rest []T
	for _, v := range all {
		if !slices.Contains(others, v) {
			rest = append(rest, v)
		}
	}

	return rest
}

// kinds lists the tunnel devices to create. They accept packets from any sender ("external" in ip-link(8)). sit has no
// such mode, but its default device sit0 does the same, and then no other can be created. The GRE devices drop packets
// with a checksum: ip_tunnel_rcv requires the flags that the device was created with, and there can be only one.
var kinds = []struct {
	what     string
	link     netlink.Link
	existing string // the device to use if ours can't be created
}{
	{"IPv4 in IPv4", &netlink.Iptun{LinkAttrs: named("drover_ipip"), FlowBased: true}, ""},
	{"IPv6 in IPv4", &netlink.Sittun{LinkAttrs: named("drover_sit"), Local: net.IPv4zero, Remote: net.IPv4zero}, "sit0"},
	{"IPIP in IPv6", &netlink.Ip6tnl{LinkAttrs: named("drover_ip6tnl"), FlowBased: true}, ""},
	{"GRE in IPv4", &netlink.Gretun{LinkAttrs: named("drover_gre"), Local: net.IPv4zero, FlowBased: true}, ""},
	{"GRE in IPv6", &netlink.Gretun{LinkAttrs: named("drover_ip6gre"), Local: net.IPv6zero, FlowBased: true}, ""},
}

func named(name string) netlink.LinkAttrs { return netlink.LinkAttrs{Name: name, TxQLen: -1} }

// makeDevices creates the missing tunnel devices and GUE ports. It warns about each type of tunnel
// device that the kernel lacks, and fails if it lacks all. The result (made) includes what earlier
// calls created, and is valid even on an error.
func makeDevices(ports []uint16, before devices) (warnings []string, made devices, err error) {
	made = devices{Made: slices.Clone(before.Made), Raised: slices.Clone(before.Raised)}
	usable := 0
	for _, kind := range kinds {
		name := kind.link.Attrs().Name
		err := netlink.LinkAdd(kind.link)
		switch {
		case err == nil:
			made.Made = append(made.Made, name)
		case errors.Is(err, unix.EOPNOTSUPP):
			warnings = append(warnings, "the kernel has no devices for "+kind.what+": such packets are not unpacked")
			continue
		case !errors.Is(err, unix.EEXIST):
			return warnings, made, fmt.Errorf("make the device %s: %w", name, err)
		}

		if err := made.raise(name, kind.existing); err != nil {
			return warnings, made, err
		}

		usable++
	}

	if usable == 0 && lacksBPF() {
		return nil, made, errors.New("the kernel has no tunnel devices: install its modules ipip, sit, ip6_tunnel and ip_gre")
	}
	if usable == 0 {
		return nil, made, errors.New("the kernel has no tunnel devices: use --tunnel xdp")
	}

	for _, port := range ports {
		more, err := addGUE(port, slices.Contains(before.Ports, port))
		if err != nil {
			return warnings, made, err
		}
		warnings = append(warnings, more...)
		made.Ports = append(made.Ports, port)
	}

	return warnings, made, nil
}

// raise brings a tunnel device up. Replies leave by another interface, so it sets loose reverse path filtering
// (rp_filter=2). The kernel uses the greater of conf/all and conf/INTERFACE.
func (d *devices) raise(name, existing string) error {
	device, err := netlink.LinkByName(name)
	if errors.As(err, &netlink.LinkNotFoundError{}) && existing != "" {
		name = existing
		device, err = netlink.LinkByName(name)
	}
	if err != nil {
		return fmt.Errorf("look up the device %s: %w", name, err)
	}

	if err := (kernel{}).setSysctl("net/ipv4/conf/"+name+"/rp_filter", "2"); err != nil {
		return err
	}

	if device.Attrs().Flags&net.FlagUp != 0 {
		return nil
	}

	if err := netlink.LinkSetUp(device); err != nil {
		return fmt.Errorf("bring the device %s up: %w", name, err)
	}

	if !slices.Contains(d.Made, name) {
		d.Raised = append(d.Raised, name)
	}

	return nil
}

// addressDevices makes the IPv4 VIPs the only addresses on our tunnel devices. With any reverse path filtering, the
// kernel drops packets from a device that has no address.
func addressDevices(vips []netip.Addr) error {
	for _, kind := range kinds {
		name := kind.link.Attrs().Name
		device, err := netlink.LinkByName(name)
		if errors.As(err, &netlink.LinkNotFoundError{}) {
			continue
		}
		if err == nil {
			err = addressDevice(device, vips)
		}
		if err != nil {
			return fmt.Errorf("give the device %s the VIPs: %w", name, err)
		}
	}

	return nil
}

func addressDevice(device netlink.Link, vips []netip.Addr) error {
	there, err := rtnl.Addresses(device, netlink.FAMILY_V4)
	if err != nil {
		return err
	}

	for _, a := range there {
		if vip, ok := netip.AddrFromSlice(a.IP.To4()); !ok || !slices.Contains(vips, vip) {
			if err := netlink.AddrDel(device, &a); err != nil {
				return err
			}
		}
	}

	for _, vip := range vips {
		if !vip.Is4() {
			continue
		}
		if err := netlink.AddrReplace(device, vipAddr(vip)); err != nil {
			return err
		}
	}

	return nil
}

// gueRequest starts or stops listening for GUE on a port, through the generic netlink family fou (linux/fou.h). The
// netlink library's own request sends protocol 0 with GUE, which kernels refuse as out of range.
func gueRequest(command uint8, family int, port uint16) error {
	id, err := netlink.FouFamilyId()
	if err != nil {
		return err
	}

	request := nl.NewNetlinkRequest(id, unix.NLM_F_ACK)
	raw := []byte{command, 1, 0, 0}
	for _, attribute := range []*nl.RtAttr{
		nl.NewRtAttr(netlink.FOU_ATTR_PORT, binary.BigEndian.AppendUint16(nil, port)),
		nl.NewRtAttr(netlink.FOU_ATTR_TYPE, []byte{netlink.FOU_ENCAP_GUE}),
		nl.NewRtAttr(netlink.FOU_ATTR_AF, []byte{uint8(family)}),
	} {
		raw = append(raw, attribute.Serialize()...)
	}

	request.AddRawData(raw)
	_, err = request.Execute(unix.NETLINK_GENERIC, 0)
	return err
}

// addGUE listens for GUE on a port, over IPv4 and IPv6. If an earlier Up opened the port (ours), it
// is no error that the port is in use. addGUE runs modprobe, because the kernel does not load the
// module fou by itself.
func addGUE(port uint16, ours bool) (warnings []string, err error) {
	if _, err := netlink.FouFamilyId(); err != nil {
		_ = exec.Command("modprobe", "fou").Run() // a failure shows in the requests below
	}

	for _, family := range []int{unix.AF_INET, unix.AF_INET6} {
		err := gueRequest(netlink.FOU_CMD_ADD, family, port)
		switch {
		case err == nil, errors.Is(err, unix.EEXIST), errors.Is(err, unix.EALREADY),
			ours && errors.Is(err, unix.EADDRINUSE):
		case family == unix.AF_INET6:
			warnings = append(warnings, fmt.Sprintf("the kernel can't unpack GUE over IPv6 on port %d: %v", port, err))
		default:
			return nil, fmt.Errorf("unpack GUE on port %d (needs the kernel module fou): %w", port, err)
		}
	}

	return warnings, nil
}

// removeDevices deletes the devices that makeDevices created, ignoring any that are already gone.
func removeDevices(d devices) error {
	for _, port := range d.Ports {
		for _, family := range []int{unix.AF_INET, unix.AF_INET6} {
			_ = gueRequest(netlink.FOU_CMD_DEL, family, port) // gone, or never there
		}
	}

	var failed []error
	for _, name := range d.Made {
		if device, err := netlink.LinkByName(name); err == nil {
			failed = append(failed, netlink.LinkDel(device))
		}
	}

	for _, name := range d.Raised {
		if device, err := netlink.LinkByName(name); err == nil {
			failed = append(failed, netlink.LinkSetDown(device))
		}
	}

	if err := errors.Join(failed...); err != nil {
		return fmt.Errorf("remove the tunnel devices: %w", err)
	}

	return nil
}
