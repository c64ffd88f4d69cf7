package pins

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/vishvananda/netlink"

	"github.com/drover-lvs/drover/test/must"
)

func TestVMXNet3UsesTC(t *testing.T) {
	buses := t.TempDir()
	card := func(index, master int, slot, driver string) netlink.Link {
		folder := filepath.Join(buses, "pci/devices", slot)
		must.NoError(t, os.MkdirAll(folder, 0o755))
		must.NoError(t, os.Symlink("../../../../bus/pci/drivers/"+driver, filepath.Join(folder, "driver")))
		return &netlink.Device{LinkAttrs: netlink.LinkAttrs{Index: index, MasterIndex: master, ParentDevBus: "pci", ParentDev: slot}}
	}
	d := newDevices([]netlink.Link{
		card(2, 0, "0000:03:00.0", "vmxnet3"), card(3, 0, "0000:04:00.0", "ice"),
		&netlink.Bond{LinkAttrs: netlink.LinkAttrs{Index: 4}}, card(5, 4, "0000:05:00.0", "ice"), card(6, 4, "0000:06:00.0", "vmxnet3"),
	}, nil)
	d.buses = buses
	got := [...]Reason{d.Choose(2), d.ChooseOr(2, XDP), d.Choose(3), d.Choose(4)}
	if want := [...]Reason{DriverUnsafe, AskedForXDP, DriverHasXDP, DriverUnsafe}; got != want {
		t.Errorf("vmxnet3, the same if asked for XDP, another card, a bond of both: %q, want %q", got, want)
	}
}
