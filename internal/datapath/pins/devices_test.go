package pins

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/vishvananda/netlink"

	"github.com/drover-lvs/drover/test/must"
)

func TestChoose(t *testing.T) {
	card := func(index, master int) netlink.Link {
		return &netlink.Device{LinkAttrs: netlink.LinkAttrs{Index: index, MasterIndex: master, ParentDev: "0000:00:03.0"}}
	}
	veth := func(index, master int) netlink.Link {
		return &netlink.Veth{LinkAttrs: netlink.LinkAttrs{Index: index, MasterIndex: master, Name: "enp3s0"}}
	}
	vlan := func(namespace int) netlink.Link {
		return &netlink.Vlan{LinkAttrs: netlink.LinkAttrs{Index: 9, ParentIndex: 2, NetNsID: namespace}}
	}

	bond := &netlink.Bond{LinkAttrs: netlink.LinkAttrs{Index: 2}}
	able := map[int]driverFeatures{2: driverRuns | driverRedirect}
	for _, row := range []struct {
		name     string
		all      []netlink.Link
		features map[int]driverFeatures
		want     Reason
	}{
		{"card", []netlink.Link{card(2, 0)}, able, DriverHasXDP},
		{"card on a kernel that does not say", []netlink.Link{card(2, 0)}, nil, DriverHasXDP},
		{"card that can't redirect", []netlink.Link{card(2, 0)}, map[int]driverFeatures{2: driverRuns}, DriverLacksXDP},
		{"veth with the name of a card", []netlink.Link{veth(2, 0)}, able, VirtualDevice},
		{"trunk", []netlink.Link{card(2, 0), vlan(-1)}, able, CarriesVLANs},
		{"VLAN of a card in another namespace", []netlink.Link{card(2, 0), vlan(0)}, able, DriverHasXDP},
		{"bond of cards", []netlink.Link{bond, card(3, 2), card(4, 2)}, able, DriverHasXDP},
		{"bond with a veth", []netlink.Link{bond, card(3, 2), veth(4, 2)}, able, VirtualPort},
		{"bond with a VLAN", []netlink.Link{bond, card(3, 2), vlan(-1)}, able, CarriesVLANs},
		{"bond without ports", []netlink.Link{bond}, able, VirtualPort},
	} {
		if got := newDevices(row.all, row.features).Choose(2); got != row.want {
			t.Errorf("%s: %q, want %q", row.name, got, row.want)
		}
	}
}

func TestPortsStandForTheirMaster(t *testing.T) {
	devices := newDevices([]netlink.Link{
		&netlink.Device{LinkAttrs: netlink.LinkAttrs{Index: 2, Name: "eth0", MasterIndex: 3}},
		&netlink.Bond{LinkAttrs: netlink.LinkAttrs{Index: 3, Name: "bond0", MasterIndex: 4}},
		&netlink.Bridge{LinkAttrs: netlink.LinkAttrs{Index: 4, Name: "br0", MasterIndex: 5}},
		&netlink.Vrf{LinkAttrs: netlink.LinkAttrs{Index: 5, Name: "blue"}},
	}, nil)

	got, warnings, err := devices.Receivers([]Interface{Loopback, {Name: "eth0", Index: 2}})
	must.NoError(t, err)

	want := []any{[]Interface{{Name: "br0", Index: 4}}, []string{"eth0 is a port of br0: attaching to br0"}}
	if diff := cmp.Diff(want, []any{got, warnings}); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}
