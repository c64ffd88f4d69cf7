package migratecmd

import (
	"net/netip"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/doctor/examine"
	"github.com/drover-lvs/drover/internal/lvs"
)

func TestMigratePlanLosesNothingSilently(t *testing.T) {
	vip := netip.MustParseAddrPort("192.0.2.100:80")
	nat := lvs.ServiceState{
		Service:      lvs.Service{ServiceKey: lvs.ServiceKey{Protocol: lvs.TCP, Addr: vip, Family: lvs.IPv4}},
		Destinations: []lvs.Destination{{Addr: netip.MustParseAddrPort("198.51.100.13:80")}},
	}

	ftp := nat
	ftp.Addr = netip.AddrPortFrom(vip.Addr(), 21)
	marked := lvs.ServiceState{Service: lvs.Service{ServiceKey: lvs.ServiceKey{Mark: 7, Family: lvs.IPv4}}}

	deny := &netfilter{access: []lvs.AccessRule{{Deny: true, Source: netip.MustParsePrefix("203.0.113.0/24")}}}
	held := []netip.Addr{vip.Addr()}
	forwards := func(lvs.Family) string { return "" }
	moving := func(f status.Problem) func(*migratePlan) {
		return func(p *migratePlan) { p.addFindings(&examine.Report{Moving: []status.Problem{f}}) }
	}
	for name, c := range map[string]struct {
		check func(*migratePlan)
		want  string // in the refusal
	}{
		"SCTP":       {moving(status.Problem{Code: problem.MoveFeature}), "obstacles"},
		"source NAT": {moving(status.Problem{Code: problem.MoveFirewall}), "objections"},
		"a tune":     {moving(status.Problem{Code: problem.MoveTune}), ""},
		"an unfinished doctor": {func(p *migratePlan) {
			p.addFindings(&examine.Report{Findings: []status.Problem{{Code: problem.Incomplete}}})
		}, "objections"},
		"a mark without a rule": {func(p *migratePlan) { p.addRules(deny) }, "objections"},
		"an imported mark":      {func(p *migratePlan) { p.addRules(&netfilter{marks: []lvs.MarkRule{{Value: 7}}}) }, ""},
		"a rule only in BPF":    {func(p *migratePlan) { p.compareRules(deny, &netfilter{}) }, "objections"},
		"a rule in both":        {func(p *migratePlan) { p.compareRules(deny, deny) }, ""},
		"no ip_forward":         {func(p *migratePlan) { p.checkAddresses(held, nil, func(lvs.Family) string { return "x" }) }, "obstacles"},
		"a routed VIP":          {func(p *migratePlan) { p.checkAddresses(nil, nil, forwards) }, "objections"},
		"a VIP on standby":      {func(p *migratePlan) { p.checkAddresses(held, held, forwards) }, "objections"},
		"no ip_vs_ftp":          {func(p *migratePlan) { p.checkFTP(held, nil) }, "objections"},
		"ip_vs_ftp":             {func(p *migratePlan) { p.checkFTP(held, []uint16{21}) }, ""},
		"a BACKUP":              {func(p *migratePlan) { p.checkAddresses(nil, held, forwards) }, ""},
	} {
		p := &migratePlan{services: []lvs.ServiceState{nat, ftp, marked}}
		c.check(p)

		err := p.refusal(false)
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v, want %q", name, err, c.want)
		}
		if err := p.refusal(true); (err != nil) != (c.want == "obstacles") {
			t.Errorf("%s, with --force: %v", name, err)
		}
	}
}
