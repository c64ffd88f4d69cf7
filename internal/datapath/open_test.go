package datapath

import (
	"errors"
	"net"
	"net/netip"
	"testing"

	"github.com/vishvananda/netlink"

	"github.com/drover-lvs/drover/test/links"
)

// TestOpenSettles: opening for a change puts right what was changed behind our back, and finds nothing to do the next time.
func TestOpenSettles(t *testing.T) {
	d := install(t)
	reopen := func() {
		t.Helper()
		table, err := Open(true)
		must(t, err)
		must(t, table.Close())
	}
	settled := func() bool {
		t.Helper()
		table, err := Open(false)
		must(t, err)
		defer table.Close() //nolint:errcheck // only read
		return d.isSettled(table.maps)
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
		{"a sysctl", func() error { return writeSettings(map[string]string{forwardingSettings[0]: "0"}) }},
		{"a MAC", func() error { return netlink.LinkSetHardwareAddr(links.Device(t, frontName), mac) }},
		{"an MTU", func() error { return netlink.LinkSetMTU(links.Device(t, backName), 1400) }},
		{"an interface that goes", func() error { return netlink.LinkDel(links.Device(t, backName)) }},
	} {
		must(t, row.change())
		if settled() {
			t.Errorf("%s: nobody sees it", row.what)
		}
		reopen()
		if !settled() {
			t.Errorf("%s: not put right", row.what)
		}
	}
}

// TestKeeper: the maps that a Keeper has open are the pinned ones, whatever others have done between two changes.
func TestKeeper(t *testing.T) {
	d := install(t)
	var k Keeper
	t.Cleanup(func() { must(t, k.Close()) })
	port := uint16(1000)
	change := func(when string, same bool) {
		t.Helper()
		before := k.kept
		table, err := k.Open(true)
		must(t, err)
		if (table.view == before) != same {
			t.Errorf("%s: the same maps: %v, want %v", when, !same, same)
		}
		port++
		key := ruleKey
		key.Addr = netip.AddrPortFrom(ruleVIP.Addr(), port)
		must(t, table.AddService(with(key, "rr")))
		must(t, table.Close())
		fresh, err := Open(false)
		must(t, err)
		defer fresh.Close() //nolint:errcheck // only read
		if _, err := fresh.Service(key); err != nil {
			t.Errorf("%s: others don't see the change: %v", when, err)
		}
	}
	change("first", false)
	change("again", true)
	_, err := Upgrade(true)
	must(t, err)
	change("after an upgrade", false)
	change("again", true)
	must(t, Unload())
	if _, err := k.Open(true); !errors.Is(err, ErrNotLoaded) {
		t.Errorf("unloaded: %v, want %v", err, ErrNotLoaded)
	}
	d.load()
	change("after another load", false)
}
