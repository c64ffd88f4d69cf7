package announce

import (
	"errors"
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/test/links"
)

// TestHostAddresses: each kind of address is added once and removed, without touching the
// interface's other addresses. It runs in its own network namespace.
func TestHostAddresses(t *testing.T) {
	t.Parallel()

	prefix := netip.MustParsePrefix
	for _, c := range []struct {
		name string
		a    Address
		want string // as the kernel reports it
	}{
		{"of a host", Address{Prefix: prefix("192.0.2.100/32")}, "192.0.2.100/32"},
		{"with a network", Address{Prefix: prefix("192.0.2.100/24")}, "192.0.2.100/24"},
		{"with a peer", Address{Prefix: prefix("192.0.2.100/32"), Peer: prefix("192.0.2.9/32")}, "192.0.2.100/32 peer 192.0.2.9/32"},
		{"with a peer's network", Address{Prefix: prefix("192.0.2.100/32"), Peer: prefix("203.0.113.9/24")}, "192.0.2.100/32 peer 203.0.113.9/24"},
		{"of IPv6", Address{Prefix: prefix("2001:db8::100/64")}, "2001:db8::100/64"},
		{"of IPv6 with a peer", Address{Prefix: prefix("2001:db8::100/128"), Peer: prefix("2001:db8::9/128")}, "2001:db8::100/128 peer 2001:db8::9/128"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()

			links.Within(t, func() {
				other := Address{Prefix: prefix("192.0.2.1/24"), Device: "eth0"}
				put(t, other, true)
				before := links.Addresses(t)
				c.a.Device = "eth0"
				put(t, c.a, true)
				put(t, c.a, false) // already there
				if diff := cmp.Diff(append(slices.Clone(before), c.want+" on eth0"), links.Addresses(t)); diff != "" {
					t.Errorf("with it (-want +got):\n%s", diff)
				}

				for range 2 { // deleting twice is not an error
					if err := new(Host).Delete([]Address{c.a})[0].Err; err != nil {
						t.Error(err)
					}
				}

				if diff := cmp.Diff(before, links.Addresses(t)); diff != "" {
					t.Errorf("without it (-want +got):\n%s", diff)
				}
			}, links.Interface{Name: "eth0"})
		})
	}
}

func TestDeletedLeaseLeavesNoRoute(t *testing.T) {
	t.Parallel()

	links.Within(t, func() {
		var h Host
		vip := Address{Prefix: netip.MustParsePrefix("2001:db8::100/128"), Device: "eth0"}
		routes := func() string {
			out, err := ip("", "-6", "route", "show", vip.Prefix.String())
			if err != nil {
				t.Error(err)
			}
			return out
		}

		h.Add([]Lease{{Address: vip, Lifetime: time.Minute}})
		if routes() == "" {
			t.Error("the VIP has no route")
		}

		h.Delete([]Address{vip})
		if left := routes(); left != "" {
			t.Errorf("left: %s", left)
		}
	}, links.Interface{Name: "eth0"})
}

func put(t *testing.T, a Address, changed bool) {
	t.Helper()
	if r := new(Host).Add([]Lease{{Address: a}})[0]; r.Err != nil || r.Changed != changed {
		t.Errorf("%s: added %v, want %v (%v)", a.Prefix, r.Changed, changed, r.Err)
	}
}

// TestHostRenew: a renewal restarts the lifetime and keeps the mark, and doesn't bring back an
// address that is gone. An IPv6 VIP is deprecated if the host has an address of its own in that
// subnet.
func TestHostRenew(t *testing.T) {
	t.Parallel()

	links.Within(t, func() {
		var h Host
		var all []Lease
		for _, text := range []string{"192.0.2.99/32", "192.0.2.100/24", "2001:db8::100/64", "2001:db8:1::100/64", "2001:db8:1::101/64"} {
			all = append(all, Lease{Address: Address{Prefix: netip.MustParsePrefix(text), Device: "eth0"}, Lifetime: time.Minute})
		}

		h.Add(all[1:])
		for i := range all {
			all[i].Lifetime = time.Hour
		}

		err := h.Renew(all)
		there, listErr := listAddresses()
		if err := errors.Join(err, listErr); err != nil {
			t.Fatal(err)
		}

		deprecated := map[string]bool{}
		for _, e := range there {
			if e.marked && e.valid > time.Minute {
				deprecated[e.local.String()] = e.flags&unix.IFA_F_DEPRECATED != 0
			}
		}

		want := map[string]bool{"192.0.2.100": false, "2001:db8::100": true, "2001:db8:1::100": false, "2001:db8:1::101": false}
		if diff := cmp.Diff(want, deprecated); diff != "" {
			t.Errorf("renewed addresses, and whether they are deprecated (-want +got):\n%s", diff)
		}
	}, links.Interface{Name: "eth0", Addresses: []string{"2001:db8::1/64"}})
}
