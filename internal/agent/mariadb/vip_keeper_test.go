package mariadb

import (
	"net/netip"
	"testing"
	"time"

	"github.com/vishvananda/netlink"

	"github.com/drover-lvs/drover/internal/sys/sysctl"
	"github.com/drover-lvs/drover/test/links"
	"github.com/drover-lvs/drover/test/must"
)

func TestVIPKeeperWorksOnlyAfterChanges(t *testing.T) {
	links.Enter(t)
	lo := &netlink.Device{LinkAttrs: netlink.LinkAttrs{Index: loopback}}
	own := netip.MustParseAddr("192.0.2.11")
	vip := netip.MustParseAddr("192.0.2.101")

	must.NoError(t, netlink.AddrAdd(lo, &netlink.Addr{IPNet: netlink.NewIPNet(own.AsSlice())}))
	config := &Config{Members: []Member{{Address: own}}, VIPs: []netip.Addr{vip}}
	k := newVIPKeeper(t.TempDir(), func() *Config { return config })
	defer k.changes.Close()

	until := func(listed bool, what string) {
		t.Helper()
		must.Eventually(t, what, func() bool { return k.reconcile(false) == listed })
		must.NoError(t, k.err)
	}

	until(true, "at the start")

	for i, step := range vipSteps(vip, nil) {
		time.Sleep(10 * time.Millisecond) // for the notices of its own repairs
		until(false, "when idle")
		must.NoError(t, step.remove())
		until(true, "after a removal")
		if i == 0 {
			must.NoError(t, step.remove()) // it was back
			until(true, "after a second removal")
		}
	}

	until(false, "when idle")
	const setting = "net/ipv4/conf/lo/accept_local"
	must.NoError(t, sysctl.Set(setting, "0"))
	k.reconcile(false)
	if value, _ := sysctl.Get(setting); value != "1" {
		t.Errorf("accept_local is %q", value)
	}

	forced := k.reconcile(true)
	config = new(*config)
	if !forced || !k.reconcile(false) {
		t.Error("it ignores force, or a new configuration")
	}
}
