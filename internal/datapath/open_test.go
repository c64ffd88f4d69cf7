package datapath

import (
	"net"
	"testing"

	"github.com/vishvananda/netlink"

	"github.com/drover-lvs/drover/internal/datapath/attach"
	"github.com/drover-lvs/drover/internal/datapath/loopback"
	"github.com/drover-lvs/drover/test/links"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/tier"
)

// TestOpenSettles: opening for a change repairs outside changes, and finds nothing to do the next time.
func TestOpenSettles(t *testing.T) {
	stubPrograms(t)
	d := install(t)

	reopen := func() {
		t.Helper()
		table, err := Open(true)
		must.NoError(t, err)
		must.NoError(t, table.Close())
	}

	settled := func() bool {
		t.Helper()

		table, err := Open(false)
		must.NoError(t, err)
		defer table.Close() //nolint:errcheck // only read

		s, err := d.survey(table.view, attach.Needs{})
		must.NoError(t, err)
		return s.inSync()
	}

	reopen()
	if !settled() {
		t.Error("something is left to do after a change")
	}

	mac := net.HardwareAddr{2, 0, 0, 0, 2, 9}
	for _, row := range []struct {
		what   string
		change func() error
	}{
		{"a sysctl", func() error { return writeSettings(map[string]string{loopback.Sysctls[0]: "0"}) }},
		{"a MAC", func() error { return netlink.LinkSetHardwareAddr(links.Device(t, frontName), mac) }},
		{"an MTU", func() error { return netlink.LinkSetMTU(links.Device(t, backName), 1400) }},
		{"an interface that goes", func() error { return netlink.LinkDel(links.Device(t, backName)) }},
	} {
		must.NoError(t, row.change())
		if settled() {
			t.Errorf("%s: nobody sees it", row.what)
		}

		reopen()
		if !settled() {
			t.Errorf("%s: not put right", row.what)
		}
	}
}

// TestSlowViewGoesStale: a command opens the maps before it has the lock, and must notice an upgrade in between.
func TestSlowViewGoesStale(t *testing.T) {
	tier.Slow(t)

	d := install(t)
	table, err := Open(false)
	must.NoError(t, err)
	defer table.Close()

	before := d.isCurrent(table.view)
	_, err = Upgrade(true)
	must.NoError(t, err)
	if after := d.isCurrent(table.view); !before || after {
		t.Errorf("current before the upgrade: %t, after: %t", before, after)
	}
}
