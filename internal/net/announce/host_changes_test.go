package announce

import (
	"errors"
	"net"
	"net/netip"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/vishvananda/netlink"

	"github.com/drover-lvs/drover/internal/sys/sysctl"
	"github.com/drover-lvs/drover/test/links"
)

var eth0 = links.Interface{Name: "eth0", Addresses: []string{"192.0.2.1/24", "2001:db8::1/64"}}

func leaseOn(device, prefix string) Lease {
	return Lease{Address: Address{Prefix: netip.MustParsePrefix(prefix), Device: device}, Lifetime: time.Minute}
}

func errorOf(results []Result) (err error) {
	for _, r := range results {
		err = errors.Join(err, r.Err)
	}
	return err
}

// TestHostAlternativeName: an interface's altname works wherever its name does.
func TestHostAlternativeName(t *testing.T) {
	t.Parallel()

	links.Within(t, func() {
		var h Host
		defer h.Close()

		all := []Lease{leaseOn("enp0s3", "192.0.2.100/24"), leaseOn("enp0s3", "2001:db8::100/64")}
		vmacs := []VMAC{{Name: "v0", Base: "enp0s3", MAC: [6]byte{0, 0, 0x5e, 0, 1, 51}}}
		err := netlink.LinkAddAltName(links.Device(t, "eth0"), "enp0s3")
		_, added := h.SetVMACs(nil, vmacs)
		err = errors.Join(err, errorOf(added), errorOf(h.Add(all)), h.Announce(all[1].Address))

		_, sweepErr := h.Sweep(all, vmacs)
		if err := errors.Join(err, sweepErr); err != nil {
			t.Error(err)
		}
		if there := links.Addresses(t); !slices.Contains(there, "192.0.2.100/24 on eth0") {
			t.Errorf("the VIP is missing after the sweep: %v", there)
		}
	}, eth0)
}

// TestHostRouteThroughVMAC: with a Metric, a VMAC can carry a route with a gateway. The host's own
// packets stay on the parent.
func TestHostRouteThroughVMAC(t *testing.T) {
	t.Parallel()

	for vip, gateway := range map[string]string{"192.0.2.100/24": "192.0.2.9", "2001:db8::100/64": "2001:db8::9"} {
		links.Within(t, func() {
			var h Host
			a := leaseOn("v0", vip)
			a.Metric = 65535

			ipv6 := a.Prefix.Addr().Is6()
			_, vmacs := h.SetVMACs(nil, []VMAC{{Name: "v0", Base: "eth0", MAC: [6]byte{0, 0, 0x5e, 0, 1, 51}, IPv6: ipv6}})

			err := errors.Join(errorOf(vmacs), errorOf(h.Add([]Lease{a})), h.Renew([]Lease{a}))
			_, routes := h.SetRoutes(nil, []Route{{IPv6: ipv6, Verb: "add", Args: []string{"default", "via", gateway, "dev", "v0"}}})
			own, getErr := netlink.RouteGet(net.ParseIP(gateway))
			if err := errors.Join(err, errorOf(routes), getErr); err != nil {
				t.Error(err)
			} else if own[0].LinkIndex != links.Device(t, "eth0").Attrs().Index {
				t.Errorf("the host's own packets take %v, want eth0", own[0])
			}
		}, eth0)
	}
}

// TestNewMAC: a MASTER announces its addresses again when their interface gets another MAC.
func TestNewMAC(t *testing.T) {
	t.Parallel()

	links.Within(t, func() {
		h := new(Host)
		k := NewManager(Options{Kernel: h})
		r := &router{Resources: &Resources{Addresses: []Address{vip}}, alive: true}

		k.addresses.begin()
		k.want(r)

		for i, mac := range []byte{1, 1, 2, 2} {
			if err := netlink.LinkSetHardwareAddr(links.Device(t, "eth0"), net.HardwareAddr{2, 0, 0, 0, 0, mac}); err != nil {
				t.Error(err)
			}

			h.TakeChanges()
			r.schedule = nil
			k.reconcileAddresses(time.Now())
			if got, want := len(r.schedule) > 0, i%2 == 0; got != want {
				t.Errorf("pass %d: announces %v, want %v", i, got, want)
			}
		}
	}, eth0)
}

// TestHostRestoresFilter: the no_accept rules return after the host's firewall has flushed them.
func TestHostRestoresFilter(t *testing.T) {
	t.Parallel()

	links.Within(t, func() {
		h := new(Host)
		k := NewManager(Options{Kernel: h, Log: func(text string) { t.Error(text) }})
		filter := &Filter{Addresses: []Address{vip}}
		for range 2 {
			k.setFilter(filter, time.Now())
			out, err := exec.Command("nft", "list tables").Output()
			if err != nil || !strings.Contains(string(out), filterTable) || h.LacksFilter() {
				t.Errorf("the table is missing, or seems so: %q, %v", out, err)
			}
			if err := h.SetFilter(&Filter{}); err != nil { // behind the Manager's back
				t.Error(err)
			}
		}
	})
}

// TestHostKeepsOwnAddress: a static address that the host had first stays when the director removes its own.
func TestHostKeepsOwnAddress(t *testing.T) {
	t.Parallel()

	links.Within(t, func() {
		var h Host
		before := links.Addresses(t)

		own := Address{Prefix: netip.MustParsePrefix("192.0.2.1/24"), Device: "eth0", Static: true}
		added := Address{Prefix: netip.MustParsePrefix("192.0.2.50/24"), Device: "eth0", Static: true}
		err := errorOf(h.Add([]Lease{{Address: own}, {Address: added}}))
		if err := errors.Join(err, errorOf(h.Delete([]Address{own, added}))); err != nil {
			t.Error(err)
		}
		if after := links.Addresses(t); !slices.Equal(after, before) {
			t.Errorf("addresses %v, want %v", after, before)
		}
	}, eth0)
}

// TestIPv6VMAC: it holds its VIPs even if new interfaces have IPv6 disabled. It answers no ARP
// request for the host's IPv4 addresses, and takes no address or route from a router advertisement.
func TestIPv6VMAC(t *testing.T) {
	t.Parallel()

	links.Within(t, func() {
		var h Host
		err := sysctl.Set("net/ipv6/conf/default/disable_ipv6", "1")
		_, vmacs := h.SetVMACs(nil, []VMAC{{Name: "v0", Base: "eth0", MAC: [6]byte{0, 0, 0x5e, 0, 2, 51}, IPv6: true}})
		if err := errors.Join(err, errorOf(vmacs), errorOf(h.Add([]Lease{leaseOn("v0", "2001:db8::100/64")}))); err != nil {
			t.Error(err)
		}

		for name, want := range map[string]string{"net/ipv4/conf/v0/arp_ignore": "1", "net/ipv6/conf/v0/accept_ra": "0"} {
			if got, err := sysctl.Get(name); got != want {
				t.Errorf("%s = %q, %v, want %s", name, got, err, want)
			}
		}
	}, eth0)
}
