package devices

import (
	"bytes"
	"slices"
	"testing"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netns"

	"github.com/drover-lvs/drover/test/must"
)

// cardMACs begin the addresses that test/machine/run.sh gives its cards. The cable's number and the end's follow.
var cardMACs = map[Kind][]byte{Virtio: {2, 0xd0, 0, 1}, E1000: {2, 0xd0, 0, 2}}

// takeCards moves the two cards of a free cable from the virtual machine's own namespace into two hosts.
func takeCards(t *testing.T, kind Kind, name string, a, b Host) {
	t.Helper()

	cards, err := netlink.LinkList()
	must.NoError(t, err)
	cards = slices.DeleteFunc(cards, func(c netlink.Link) bool {
		return !bytes.HasPrefix(c.Attrs().HardwareAddr, cardMACs[kind])
	})
	slices.SortFunc(cards, func(c, d netlink.Link) int {
		return bytes.Compare(c.Attrs().HardwareAddr, d.Attrs().HardwareAddr)
	})

	if len(cards) < 2 {
		t.Fatalf("no %s cards are left: add a --cable to test/kernel/run.sh", kind)
	}

	for i, h := range []Host{a, b} {
		ns, err := netns.GetFromName(h.name)
		must.NoError(t, err)
		defer ns.Close()
		must.NoError(t, netlink.LinkSetName(cards[i], name))
		must.NoError(t, netlink.LinkSetNsFd(cards[i], int(ns)))
	}
}
