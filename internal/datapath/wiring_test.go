package datapath

import (
	"errors"
	"maps"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/vishvananda/netlink"

	"github.com/drover-lvs/drover/internal/datapath/attach"
	"github.com/drover-lvs/drover/internal/datapath/pins"
	"github.com/drover-lvs/drover/test/links"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/tier"
)

// TestSlowHooks takes one data path through all changes of hooks, as loading is slow.
func TestSlowHooks(t *testing.T) {
	tier.Slow(t)
	d := install(t)
	if d.hasXDP() {
		t.Error("the programs for XDP are loaded, and no interface uses them")
	}
	d.wantHook(frontName, pins.VirtualDevice)
	d.move(pins.XDP, frontName)
	d.move("", frontName)
	d.wantHook(frontName, pins.AskedForXDP)
	d.wantHook(backName, pins.VirtualDevice)

	d.moveKilled(pins.AskedForTC)
	d.moveKilled(pins.DriverHasXDP) // as a card that has got a VLAN since
	d.wantProblem("front needs TC, because it is a virtual device")
	must.NoError(t, With(true, func(*Table) error { return nil }))
	d.wantHook(frontName, pins.VirtualDevice)

	d.loseHook()
	d.refusedByDriver()
}

func (d *installed) wantHook(name string, want pins.Reason) {
	d.t.Helper()

	_, attached, err := attach.ReadHooks(d.Folder)
	must.NoError(d.t, err)

	got := attached[links.Device(d.t, name).Attrs().Index]
	xdp := links.XDPOn(d.t, name) != 0
	if got != want || xdp != (want.Hook() == pins.XDP) {
		d.t.Errorf("%s: %s (%s), runs XDP: %v; want %s (%s)", name, got.Hook(), got, xdp, want.Hook(), want)
	}

	d.whole(name + " at " + string(want.Hook()))
}

func (d *installed) wantProblem(text string) {
	d.t.Helper()
	status, err := ReadStatus()
	must.NoError(d.t, err)
	if got := strings.Join(status.Problems(), "\n"); !strings.Contains(got, text) {
		d.t.Errorf("problems %q, want %q", got, text)
	}
}

func (d *installed) moveKilled(why pins.Reason) {
	d.t.Helper()

	devices, from, err := attach.ReadHooks(d.Folder)
	must.NoError(d.t, err)

	to := maps.Clone(from)
	to[links.Device(d.t, frontName).Attrs().Index] = why
	d.killAtEachStep(func(s upgrader) error {
		_, err := s.rewire(devices, from, to)
		return err
	})

	d.wantHook(frontName, why)
}

// loseHook does what "tc qdisc del" does before Linux 6.6.
func (d *installed) loseHook() {
	pin := d.Pin(entryHook.pin(links.Device(d.t, backName).Attrs().Index))
	must.NoError(d.t, errors.Join(pins.DetachProgram(pin), pins.RemoveTCFilters(entryHook.filter(), nil)))
	d.wantProblem("back has lost its hook")
	d.move("")
	d.whole("loaded again")
}

func (d *installed) refusedByDriver() {
	must.NoError(d.t, netlink.LinkAdd(&netlink.Bridge{LinkAttrs: netlink.LinkAttrs{Name: "br0"}}))
	loaded, err := Load(Options{Interfaces: []string{"br0"}, Hook: pins.XDP})
	must.NoError(d.t, err)

	reason, _, _ := strings.Cut(strings.Join(loaded.Warnings, "\n"), " (")
	if diff := cmp.Diff("br0: the driver refuses XDP", reason); diff != "" {
		d.t.Errorf("warnings (-want +got):\n%s", diff)
	}

	must.NoError(d.t, netlink.LinkSetName(links.Device(d.t, "br0"), "renamed"))
	d.move("")
	d.wantHook("renamed", pins.DriverRefused)
}
