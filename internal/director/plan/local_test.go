package plan

import (
	"net/netip"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/vrrpconf"
	"github.com/drover-lvs/drover/internal/lvs"
)

func TestLocalAddressesLeave(t *testing.T) {
	addr := func(last byte) netip.Addr { return netip.AddrFrom4([4]byte{192, 0, 2, last}) }
	own := addr(1)
	kept := addr(200)
	static := addr(201)
	gone := addr(202)

	vip := netip.AddrPortFrom(addr(100), 80)
	next := &config.Config{
		Local:          []config.LocalAddress{{Addr: kept}},
		VirtualServers: []config.VirtualServer{{Name: "web", Services: []lvs.ServiceKey{{Protocol: lvs.TCP, Addr: vip}}}},
	}

	next.VRRP.StaticAddresses = []vrrpconf.VIP{{Prefix: netip.PrefixFrom(static, 32)}}
	now := []lvs.ServiceState{{Service: lvs.Service{Local: lvs.NewLocalAddresses(own, kept, static, gone)}}}
	if got := leavingLocal(now, next, []netip.Addr{own}); len(got) != 1 || !got[gone] {
		t.Errorf("leaving: got %v, want only %s", got, gone)
	}

	p := &Plan{}
	p.add(Change{Name: "web", Change: "changed", Connections: 1})
	p.countLocalLoss(next, map[flow]int{{lvs.TCP, vip, gone}: 3, {lvs.TCP, netip.AddrPortFrom(vip.Addr(), 443), gone}: 5})

	want := []any{3, []string{"local addresses are removed: 3 connections would end"}}
	if diff := cmp.Diff(want, []any{p.Connections, p.Changes[0].Details}); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}
