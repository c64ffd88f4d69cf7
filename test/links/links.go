// Package links gives tests a network namespace of their own, with interfaces that lead somewhere.
package links

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/sys/namespace"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/need"
)

// An Interface is one end of a pair of veth devices; the other is named "far-" and its name.
type Interface struct {
	Name      string
	Addresses []string // as "192.0.2.1/24"
}

// Within runs f on a thread in a new network namespace, which ends with it. The interfaces are up
// by then, and have only the addresses that they are given.
func Within(t *testing.T, f func(), interfaces ...Interface) {
	t.Helper()
	need.Root(t)

	err := namespace.OnOwnThread(func() error {
		if err := unix.Unshare(unix.CLONE_NEWNET); err != nil {
			return err
		}

		for _, i := range interfaces {
			if err := i.make(); err != nil {
				return fmt.Errorf("%s: %w", i.Name, err)
			}
		}

		f()
		return nil
	})
	if err != nil {
		t.Fatalf("in a network namespace: %v", err)
	}
}

func (i *Interface) make() error {
	attrs := netlink.NewLinkAttrs()
	attrs.Name = i.Name

	if err := netlink.LinkAdd(&netlink.Veth{LinkAttrs: attrs, PeerName: "far-" + i.Name}); err != nil {
		return err
	}

	for _, name := range []string{i.Name, "far-" + i.Name} {
		link, err := netlink.LinkByName(name)
		if err != nil {
			return err
		}

		const none = 1 // IN6_ADDR_GEN_MODE_NONE: no address of the kernel's own choice
		if err := errors.Join(netlink.LinkSetIP6AddrGenMode(link, none), netlink.LinkSetUp(link)); err != nil {
			return err
		}
	}

	if err := awaitCarrier(i.Name); err != nil { // packets and routes are lost before
		return err
	}

	link, err := netlink.LinkByName(i.Name)
	if err != nil {
		return err
	}

	for _, text := range i.Addresses {
		a, err := netlink.ParseAddr(text)
		if err != nil {
			return err
		}
		if a.IP.To4() == nil {
			a.Flags = unix.IFA_F_NODAD
		}

		if err := netlink.AddrAdd(link, a); err != nil {
			return err
		}
	}

	return nil
}

// awaitCarrier waits until the kernel has seen that both ends are up.
func awaitCarrier(name string) error {
	for end := time.Now().Add(time.Minute); time.Now().Before(end); time.Sleep(time.Millisecond) {
		up := true
		for _, n := range []string{name, "far-" + name} {
			link, err := netlink.LinkByName(n)
			if err != nil {
				return err
			}
			up = up && link.Attrs().OperState == netlink.OperUp
		}

		if up {
			return nil
		}
	}

	return errors.New("it does not come up")
}

// Addresses returns those of all interfaces as "192.0.2.1/24 [peer 192.0.2.2/32] on eth0", or on
// vrrp.51@eth0 where that is a VMAC.
func Addresses(t *testing.T) (all []string) {
	t.Helper()

	interfaces, err := netlink.LinkList()
	must.NoError(t, err)

	names := map[int]string{}
	for _, l := range interfaces {
		names[l.Attrs().Index] = l.Attrs().Name
	}

	for _, l := range interfaces {
		list, err := netlink.AddrList(l, netlink.FAMILY_ALL)
		must.NoError(t, err)

		for _, a := range list {
			text := a.IPNet.String()
			if a.Peer != nil {
				text += " peer " + a.Peer.String()
			}

			text += " on " + l.Attrs().Name
			if l.Type() == "macvlan" {
				text += "@" + names[l.Attrs().ParentIndex]
			}

			all = append(all, text)
		}
	}

	slices.Sort(all)
	return all
}

// HasLinkLocal reports whether an interface has a link-local address that is past duplicate detection.
func HasLinkLocal(t *testing.T, name string) bool {
	t.Helper()
	list, err := netlink.AddrList(Device(t, name), netlink.FAMILY_V6)
	must.NoError(t, err)
	return slices.ContainsFunc(list, func(a netlink.Addr) bool {
		return a.IP.IsLinkLocalUnicast() && a.Flags&unix.IFA_F_TENTATIVE == 0
	})
}
