package doctor

import (
	"net/netip"
	"testing"

	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/sys/sysctl"
	"github.com/drover-lvs/drover/test/links"
	"github.com/drover-lvs/drover/test/must"
)

func TestHiddenVIPOnBackup(t *testing.T) {
	onLo := func(f *Facts) { f.Host.Addresses[2].Interface = "lo" }
	absent := func(f *Facts) { f.Host.Addresses = f.Host.Addresses[:2] }
	for _, row := range []struct {
		name, state string
		edit        func(*Facts)
		answers     bool
		want        string
	}{
		{"on lo", "BACKUP", onLo, true, "ip address flush dev lo to 192.0.2.100/32"},
		{"on lo in FAULT", "FAULT", onLo, true, "ip address flush dev lo to 192.0.2.100/32"},
		{"on lo and hidden", "BACKUP", onLo, false, ""},
		{"on the MASTER's lo", "MASTER", onLo, true, ""},
		{"on the owner's lo", "BACKUP", func(f *Facts) { onLo(f); f.Routers[0].Base = 255 }, true, ""},
		{"absent", "BACKUP", absent, true, ""},
		{"a local route", "BACKUP", func(f *Facts) { absent(f); f.Host.routes[vip.Addr()] = route{device: "lo", local: true} }, true, hideFromARP},
		{"a real server too", "BACKUP", func(f *Facts) {
			onLo(f)
			f.Services[0].Destinations[0].Addr = netip.AddrPortFrom(director, 80)
		}, true, hideFromARP},
	} {
		s := dr()
		f := &Facts{Director: s.Director, Host: s.host}
		f.Config = loadConfig(t, instance(""))
		f.Routers = []status.RouterStatus{{Name: "VI_1", State: row.state}}
		row.edit(f)
		f.derive()
		f.findExposed(func(_ netip.Addr, device string) bool { return row.answers && device == "eth0" })

		values := status.Values{"address_line": "192.0.2.100/32"}
		found := f.placement(vip.Addr(), values) == problem.VIPOnBackup
		if found != (row.want != "") || values["command"] != row.want || found && values["interface"] != "lo" {
			t.Errorf("%s: found %v with %v, want %q", row.name, found, values, row.want)
		}
	}
}

func TestAnswersARP(t *testing.T) {
	links.Enter(t)
	h := &Host{filtered: map[netip.Addr]bool{}}
	for _, row := range []struct {
		all, own string
		want     bool
	}{{"0", "0", true}, {"1", "0", false}, {"0", "2", false}, {"1", "3", true}, {"8", "3", false}} {
		must.NoError(t, sysctl.Set("net/ipv4/conf/all/arp_ignore", row.all))
		must.NoError(t, sysctl.Set("net/ipv4/conf/lo/arp_ignore", row.own))
		if got := h.answersARP(vip.Addr(), "lo"); got != row.want {
			t.Errorf("arp_ignore %s and %s: got %v", row.all, row.own, got)
		}
	}
}
