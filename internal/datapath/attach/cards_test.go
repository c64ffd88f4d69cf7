package attach

import (
	"errors"
	"maps"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/datapath/pins"
	"github.com/drover-lvs/drover/test/must"
)

// fakeCards is an lroSwitch whose interfaces are the cards themselves.
type fakeCards struct {
	lro               map[int]bool
	fixed, forwarding int
}

func (c fakeCards) CardsWithLRO(interfaces []int) (cards []pins.Interface) {
	for _, index := range interfaces {
		if c.lro[index] {
			cards = append(cards, pins.Interface{Index: index})
		}
	}
	return cards
}

func (c fakeCards) SetLRO(card int, on bool) error {
	if card == c.fixed {
		return errors.New("it is fixed")
	}
	c.lro[card] = on
	return nil
}

func (c fakeCards) KernelForwards(card int) bool { return card == c.forwarding }

func (c fakeCards) Exists(card int) bool {
	_, exists := c.lro[card]
	return exists
}

func TestLROComesBack(t *testing.T) {
	const plain, forwarding, unplugged, fixed, wasOff, unused = 2, 3, 4, 5, 6, 7
	f := mountedFolder(t)
	cards := fakeCards{
		lro:   map[int]bool{plain: true, forwarding: true, unplugged: true, fixed: true, wasOff: false, unused: true},
		fixed: fixed, forwarding: forwarding,
	}

	changed, warnings := turnOffLRO(f, cards, []int{plain, forwarding, unplugged, fixed, wasOff})
	if !slices.Equal(changed, []int{plain, forwarding, unplugged}) || !slices.Equal(warnings, []string{"it is fixed"}) {
		t.Errorf("changed %v, with the warnings %q", changed, warnings)
	}
	want := map[int]bool{plain: false, forwarding: false, unplugged: false, fixed: true, wasOff: false, unused: true}
	if diff := cmp.Diff(want, cards.lro); diff != "" {
		t.Errorf("LRO after a load (-want +got):\n%s", diff)
	}

	delete(cards.lro, unplugged)
	cards.fixed = 0
	must.NoError(t, restoreLRO(cards, must.Get(readCardNotes(f)).hadLRO()))
	want = map[int]bool{plain: true, forwarding: false, fixed: true, wasOff: false, unused: true}
	if diff := cmp.Diff(want, cards.lro); diff != "" {
		t.Errorf("LRO after an unload (-want +got):\n%s", diff)
	}
}

func TestWithoutResets(t *testing.T) {
	card := func(flags uint32, xdp *netlink.LinkXdp) netlink.Link {
		return &netlink.Device{LinkAttrs: netlink.LinkAttrs{ParentDev: "0000:00:03.0", RawFlags: flags, Xdp: xdp}}
	}
	const live, noCarrier, attached, virtual, asked, atTC = 2, 3, 4, 5, 6, 7
	devices := &pins.Devices{ByIndex: map[int]netlink.Link{
		live:      card(unix.IFF_LOWER_UP, nil),
		noCarrier: card(0, nil),
		attached:  card(unix.IFF_LOWER_UP, &netlink.LinkXdp{Attached: true}),
		virtual:   &netlink.Veth{LinkAttrs: netlink.LinkAttrs{RawFlags: unix.IFF_LOWER_UP}},
		asked:     card(unix.IFF_LOWER_UP, nil),
		atTC:      card(unix.IFF_LOWER_UP, nil),
	}}
	desired := Hooks{
		live: pins.DriverHasXDP, noCarrier: pins.DriverHasXDP, attached: pins.DriverHasXDP,
		virtual: pins.AskedForXDP, asked: pins.AskedForXDP, atTC: pins.AskedForTC,
	}

	want := maps.Clone(desired)
	want[live] = pins.AvoidsReset
	want[asked] = pins.AvoidsReset
	if diff := cmp.Diff(want, desired.WithoutResets(devices)); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}

	for keepLinks, want := range map[bool]pins.Reason{false: pins.DriverHasXDP, true: pins.AvoidsReset} {
		got, _, err := Request{KeepLinks: keepLinks}.chooseHooks(Hooks{}, []pins.Interface{{Index: live}}, devices)
		if err != nil || got[live] != want {
			t.Errorf("a load with KeepLinks %t: %q, %v; want %q", keepLinks, got[live], err, want)
		}
	}
}

func TestResets(t *testing.T) {
	card := func(name string, flags uint32) netlink.Link {
		return &netlink.Device{LinkAttrs: netlink.LinkAttrs{Name: name, ParentDev: "0000:00:03.0", RawFlags: flags}}
	}
	devices := &pins.Devices{ByIndex: map[int]netlink.Link{
		2: card("xdp", unix.IFF_LOWER_UP), 3: card("lro", unix.IFF_LOWER_UP), 4: card("tc", unix.IFF_LOWER_UP), 5: card("down", 0),
	}}
	hooks := Hooks{2: pins.DriverHasXDP, 3: pins.AskedForTC, 4: pins.AskedForTC, 5: pins.DriverHasXDP}

	const unplugged = 6
	if got := hooks.resets([]int{2, 3, unplugged}, devices); !slices.Equal(got, []string{"lro", "xdp"}) {
		t.Errorf("links that may be reset: %q", got)
	}
}

// TestBondAwaitsItsPorts: detaching XDP would be for good, as a running director does not attach it again.
func TestBondAwaitsItsPorts(t *testing.T) {
	devices := &pins.Devices{ByIndex: map[int]netlink.Link{2: &netlink.Bond{}}}
	if got := (Hooks{2: pins.DriverHasXDP}).corrected(devices)[2]; got != pins.DriverHasXDP {
		t.Errorf("a bond without ports gets %s, because %s", got.Hook(), got)
	}
}

func TestLimited(t *testing.T) {
	attached := Hooks{}
	desired := Hooks{2: pins.VirtualDevice, 3: pins.VirtualDevice, 4: pins.VirtualDevice}
	for n := range MaxInterfaces - 1 {
		attached[10+n] = pins.VirtualDevice
		desired[10+n] = pins.VirtualDevice
	}

	got, excess := desired.limited(attached)
	if len(got) != MaxInterfaces || got[2] == 0 || !slices.Equal(excess, []int{3, 4}) {
		t.Errorf("%d interfaces, and %v are left out", len(got), excess)
	}
	if _, excess := got.limited(attached); len(excess) > 0 {
		t.Errorf("%v are left out of exactly %d", excess, MaxInterfaces)
	}
}

func TestGainingXDP(t *testing.T) {
	card := func(name string) netlink.Link {
		return &netlink.Device{LinkAttrs: netlink.LinkAttrs{Name: name, ParentDev: "0000:00:03.0"}}
	}
	devices := &pins.Devices{ByIndex: map[int]netlink.Link{2: card("misjudged"), 3: card("chosen"), 4: card("native"), 5: &netlink.Veth{}}}
	attached := Hooks{2: pins.DriverLacksXDP, 3: pins.AskedForTC, 4: pins.DriverHasXDP, 5: pins.DriverLacksXDP}
	if diff := cmp.Diff([]string{"misjudged"}, attached.GainingXDP(devices)); diff != "" {
		t.Error(diff)
	}
	if diff := cmp.Diff(attached, attached.corrected(devices)); diff != "" {
		t.Errorf("a card moves while it carries traffic: %s", diff)
	}
}
