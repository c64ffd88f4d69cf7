package attach

import (
	"errors"
	"fmt"
	"net"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/datapath/pins"
	"github.com/drover-lvs/drover/test/must"
)

// The interfaces of hostWithVLANs.
const (
	card = 2 + iota
	clients
	servers
	provider // 802.1ad
	veth
	onVeth

	highVLAN = MaxIngress
)

func hostWithVLANs() *pins.Devices {
	attrs := func(parent int) netlink.LinkAttrs {
		return netlink.LinkAttrs{ParentIndex: parent, NetNsID: -1, Flags: net.FlagUp, EncapType: "ether"}
	}

	all := map[int]netlink.Link{
		card:     &netlink.Device{LinkAttrs: attrs(0)},
		clients:  &netlink.Vlan{LinkAttrs: attrs(card), VlanId: 10},
		servers:  &netlink.Vlan{LinkAttrs: attrs(card), VlanId: 20},
		highVLAN: &netlink.Vlan{LinkAttrs: attrs(card), VlanId: 30},
		provider: &netlink.Vlan{LinkAttrs: attrs(card), VlanId: 40, VlanProtocol: netlink.VLAN_PROTOCOL_8021AD},
		veth:     &netlink.Veth{LinkAttrs: attrs(0)},
		onVeth:   &netlink.Vlan{LinkAttrs: attrs(veth), VlanId: 10},
	}
	for index, device := range all {
		device.Attrs().Index = index
	}

	all[card].Attrs().ParentDev = "0000:00:03.0"
	all[card].Attrs().RawFlags = unix.IFF_LOWER_UP
	return &pins.Devices{ByIndex: all}
}

func TestWithVLANXDP(t *testing.T) {
	const virtual = pins.VirtualDevice
	atXDP := Hooks{card: pins.ReadsTags, clients: pins.TrunkReadsTags}

	for _, row := range []struct {
		name         string
		on           bool
		before, want Hooks // no want: no change
	}{
		{"off", false, Hooks{card: pins.CarriesVLANs, clients: virtual}, nil},
		{"an attached trunk", true, Hooks{card: pins.CarriesVLANs, clients: virtual}, atXDP},
		{"a trunk without a hook", true, Hooks{clients: pins.NotNamed}, atXDP},
		{"a second time", true, atXDP, nil},
		{"TC was chosen for the trunk", true, Hooks{card: pins.AskedForTC, clients: virtual}, nil},
		{"TC was chosen for the only VLAN", true, Hooks{clients: pins.AskedForTC}, nil},
		{"the driver has refused", true, Hooks{card: pins.DriverRefused, clients: virtual}, nil},
		{"a virtual trunk", true, Hooks{onVeth: virtual}, nil},
		{
			"VLANs that XDP can't take", true,
			Hooks{card: pins.ReadsTags, servers: pins.AskedForTC, provider: virtual, highVLAN: virtual},
			nil,
		},
		{
			"the trunk has lost XDP", true,
			Hooks{card: pins.DropsLargeFrames, clients: pins.TrunkReadsTags},
			Hooks{card: pins.DropsLargeFrames, clients: virtual},
		},
		{
			"off again, where XDP was chosen", false,
			Hooks{veth: pins.AskedToReadTags, onVeth: pins.TrunkReadsTags},
			Hooks{veth: pins.AskedForXDP, onVeth: virtual},
		},
	} {
		t.Run(row.name, func(t *testing.T) {
			want := row.want
			if want == nil {
				want = row.before
			}

			if diff := cmp.Diff(want, row.before.withVLANXDP(row.on, hostWithVLANs())); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}

func TestKeepingTags(t *testing.T) {
	devices := hostWithVLANs()
	for index, reorders := range map[int]*bool{clients: new(false), servers: new(true), provider: nil, onVeth: nil} {
		vlan := devices.ByIndex[index].(*netlink.Vlan)
		vlan.Name = fmt.Sprint("vlan", index)
		vlan.ReorderHdr = reorders
	}

	hooks := Hooks{card: pins.CarriesVLANs, clients: pins.VirtualDevice, servers: pins.VirtualDevice, provider: pins.VirtualDevice}
	want := []string{fmt.Sprint("vlan", clients), fmt.Sprint("vlan", provider)}
	if got := hooks.keepingTags(devices); !slices.Equal(got, want) {
		t.Errorf("%q keep their tags, want %q", got, want)
	}
}

func TestTrunkWithoutReset(t *testing.T) {
	got := Hooks{card: pins.ReadsTags, clients: pins.TrunkReadsTags}.WithoutResets(hostWithVLANs())
	if diff := cmp.Diff(Hooks{card: pins.AvoidsReset, clients: pins.VirtualDevice}, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestVLANXDPIsSuggestedOnce(t *testing.T) {
	devices := hostWithVLANs()
	interfaces := []pins.Interface{{Index: onVeth}, {Index: clients}, {Index: servers}}
	addVLANAdvice(interfaces, Hooks{onVeth: pins.VirtualDevice, clients: pins.VirtualDevice, servers: pins.VirtualDevice}, devices)

	want := []pins.Interface{{Index: onVeth}, {Index: clients, Remedy: []string{"drover datapath load --vlan-xdp"}}, {Index: servers}}
	if diff := cmp.Diff(want, interfaces); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

// strippingCards is a StrippingSwitch whose interfaces are the cards themselves.
type strippingCards struct {
	strips map[int]bool
	fixed  int
}

func (c strippingCards) CardsThatStrip(interfaces []int) (cards []pins.Interface) {
	for _, index := range interfaces {
		if c.strips[index] {
			cards = append(cards, pins.Interface{Index: index})
		}
	}
	return cards
}

func (c strippingCards) SetStripping(card int, on bool) error {
	if card == c.fixed && !on {
		return errors.New("it is fixed")
	}
	c.strips[card] = on
	return nil
}

func (strippingCards) CardIndexes(interfaces []int) []int { return interfaces }

func (c strippingCards) Exists(card int) bool {
	_, exists := c.strips[card]
	return exists
}

func TestStrippingComesBack(t *testing.T) {
	const leaves, keepsXDP, wasOff, fixed, plain = 2, 3, 4, 5, 6
	f := mountedFolder(t)
	cards := strippingCards{map[int]bool{leaves: true, keepsXDP: true, wasOff: false, fixed: true, plain: true}, fixed}
	wantStripping := func(when string, want ...int) {
		t.Helper()
		for card, strips := range cards.strips {
			if strips != slices.Contains(want, card) {
				t.Errorf("%s, card %d strips tags: %t", when, card, strips)
			}
		}
	}

	trunks := Hooks{leaves: pins.ReadsTags, keepsXDP: pins.AskedToReadTags, wasOff: pins.ReadsTags, fixed: pins.ReadsTags}
	trunks[plain] = pins.DriverHasXDP
	if warnings := StopStripping(f, cards, trunks); !slices.Equal(warnings, []string{"it is fixed; its VLANs use TC"}) {
		t.Errorf("warnings %q", warnings)
	}
	wantStripping("with --vlan-xdp", fixed, plain)

	must.NoError(t, RestoreStripping(f, cards, Hooks{leaves: pins.CarriesVLANs, keepsXDP: pins.AskedForXDP}))
	wantStripping("without it", leaves, fixed, plain)

	must.NoError(t, RestoreStripping(f, cards, nil))
	wantStripping("after an unload", leaves, keepsXDP, fixed, plain)
}
