package announce

import (
	"net/netip"
	"os"
	"slices"
	"testing"

	"github.com/vishvananda/netlink"

	"github.com/drover-lvs/drover/test/links"
	"github.com/drover-lvs/drover/test/must"
)

// TestMarksInFile: where the kernel ignores the mark, a new director still removes what a dead one
// has left, and nothing else.
func TestMarksInFile(t *testing.T) {
	run := t.TempDir()
	attribute := ifaProto
	t.Setenv("DROVER_RUN", run)
	ifaProto = 999 // which no kernel knows
	kernelMarks.Store(false)
	defer func() { ifaProto = attribute }()

	links.Within(t, func() {
		eth0, err := netlink.LinkByName("eth0")
		must.NoError(t, err)
		own, _ := netlink.ParseAddr("192.0.2.1/32")
		must.NoError(t, netlink.AddrAdd(eth0, own))

		before := links.Addresses(t)
		for _, text := range []string{"192.0.2.1/32", "192.0.2.100/32", "2001:db8::100/64"} {
			put(t, Address{Prefix: netip.MustParsePrefix(text), Device: "eth0"}, text != "192.0.2.1/32")
		}

		if _, err := new(Host).Sweep(nil, nil); err != nil || !slices.Equal(links.Addresses(t), before) {
			t.Errorf("after the sweep: %v, want %v (%v)", links.Addresses(t), before, err)
		}
		if left, _ := os.ReadDir(run); len(left) > 0 {
			t.Errorf("left behind: %v", left)
		}

		path, _ := marksPath()
		must.NoError(t, os.WriteFile(path, []byte("2 192.0.2.100 192.0.2.100/32 4711\n"), 0o600))

		vip := netip.MustParseAddr("192.0.2.100")
		id := addressID{2, vip, vip, 32}
		for created, want := range map[uint32]bool{4711: true, 4712: false} {
			all := map[addressID]entry{id: {addressID: id, created: created}}
			readMarks(all)
			if all[id].marked != want {
				t.Errorf("created at %d: marked is %t", created, !want)
			}
		}
	}, links.Interface{Name: "eth0"})
}
