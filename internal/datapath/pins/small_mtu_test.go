package pins

import (
	"errors"
	"maps"
	"math"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/test/must"
)

const jumbo = 100_000 // above singleBufferMTU with any size of pages

// oldVirtio returns a host before Linux 6.3, and its MTUs by name. As in Linux, the VLAN's falls with that of eth0.
func oldVirtio(t *testing.T) (*Devices, map[string]int) {
	r := newRack(t)
	r.vlan("vlan", r.card("eth0", "virtio_net"))
	r.card("other", "ice")

	mtus := map[string]int{}
	for _, device := range r.all {
		device.Attrs().MTU = jumbo
		mtus[device.Attrs().Name] = jumbo
	}

	d := r.devices()
	d.features = nil
	d.settings.Link = func(index int) (netlink.Link, error) {
		return &netlink.Device{LinkAttrs: netlink.LinkAttrs{MTU: mtus[d.ByIndex[index].Attrs().Name]}}, nil
	}
	d.settings.SetMTU = func(device netlink.Link, mtu int) error {
		mtus[device.Attrs().Name] = mtu
		mtus["vlan"] = min(mtus["vlan"], mtus["eth0"])
		return nil
	}
	return d, mtus
}

func TestSmallMTU(t *testing.T) {
	d, mtus := oldVirtio(t)

	var during map[string]int
	err := d.withSmallMTU(d.IndexOf("eth0"), func() error {
		during = maps.Clone(mtus)
		mtus["other"] = 1500 // by somebody else
		return unix.EBUSY
	})
	if !errors.Is(err, unix.EBUSY) {
		t.Errorf("got %v, want the error of the change", err)
	}

	want := []map[string]int{
		{"eth0": singleBufferMTU(), "vlan": singleBufferMTU(), "other": jumbo},
		{"eth0": jumbo, "vlan": jumbo, "other": 1500},
	}
	if diff := cmp.Diff(want, []map[string]int{during, mtus}); diff != "" {
		t.Errorf("MTUs during the change, and after it (-want +got):\n%s", diff)
	}
}

// TestRestoreSkipsOtherMTUs: a device that is gone, or still has its MTU, is left alone.
func TestRestoreSkipsOtherMTUs(t *testing.T) {
	d, _ := oldVirtio(t)
	d.settings.SetMTU = func(netlink.Link, int) error { return unix.EPERM }
	d.settings.Link = func(index int) (netlink.Link, error) {
		if index == d.IndexOf("vlan") {
			return netlink.LinkByIndex(math.MaxInt32)
		}
		return d.ByIndex[index], nil
	}

	must.NoError(t, d.restoreMTUs(d.Cards(d.IndexOf("eth0"))))
}

func TestRestoreAfterFailedLookup(t *testing.T) {
	d, mtus := oldVirtio(t)
	want := maps.Clone(mtus)
	d.settings.Link = func(int) (netlink.Link, error) { return nil, unix.ENOBUFS }

	must.NoError(t, d.withSmallMTU(d.IndexOf("eth0"), func() error { return nil }))

	if diff := cmp.Diff(want, mtus); diff != "" {
		t.Errorf("MTUs after the change (-want +got):\n%s", diff)
	}
}

func TestSmallMTUOnlyWhereNeeded(t *testing.T) {
	d, _ := oldVirtio(t)
	d.settings.SetMTU = func(netlink.Link, int) error { return unix.EPERM }

	changes := 0
	change := func() error {
		changes++
		return nil
	}

	if err := d.withSmallMTU(d.IndexOf("eth0"), change); !errors.Is(err, unix.EPERM) || changes > 0 {
		t.Errorf("without a small MTU: %d changes, and the error %v", changes, err)
	}

	must.NoError(t, d.withSmallMTU(d.IndexOf("other"), change))
	must.NoError(t, d.withSmallMTU(d.IndexOf("missing"), change))
	d.features = map[int]driverFeatures{} // Linux 6.3
	must.NoError(t, d.withSmallMTU(d.IndexOf("eth0"), change))
	if changes != 3 {
		t.Errorf("%d changes, want 3", changes)
	}
}
