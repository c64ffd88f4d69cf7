package examine

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/internal/doctor"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/lvs/schedule"
	"github.com/drover-lvs/drover/internal/sys/sysctl"
)

const ftpPort = 21

// examineMove lists what works under ip_vs and keepalived, and would not under Drover.
func examineMove(r *Report, h *host, d *doctor.Director, facts *doctor.Facts) {
	release, _ := sysctl.Get("kernel/osrelease")
	if datapath.Lacks() != "" {
		r.move(problem.MoveKernel, status.Values{"release": release})
	}

	for _, s := range d.Services {
		moveService(r, h, s)
	}

	if d.Config != nil {
		moveFile(r, d.Config, d.Findings)
	}

	if len(d.Services) > 0 {
		moveSysctls(r, func(name string) (string, error) { return sysctl.Get("net/ipv4/vs/" + name) })
		moveFirewall(r, d, facts)
	}
}

func (r *Report) move(code status.Code, values status.Values) {
	p := r.describe(code, values)
	same := func(known status.Problem) bool { return known.What == p.What && known.Why == p.Why }
	if !slices.ContainsFunc(r.Moving, same) {
		r.Moving = append(r.Moving, p)
	}
}

func moveService(r *Report, h *host, s lvs.ServiceState) {
	name := s.ServiceKey.String()
	lacks := func(english, chinese string) {
		r.move(problem.MoveFeature, status.Values{
			"service":                     name,
			"feature":                     english,
			"feature" + problem.InChinese: chinese,
		})
	}

	if !schedule.Known(s.Scheduler) {
		lacks("the scheduler "+cmp.Or(s.Scheduler, "none"), cmp.Or(s.Scheduler, "none")+" 调度算法")
	}

	if n := len(s.Destinations); n > lvs.MaxServers {
		lacks(fmt.Sprintf("more than %d real servers", lvs.MaxServers), fmt.Sprintf("%d 台以上真实服务器", lvs.MaxServers))
	}

	busy := slices.ContainsFunc(s.Destinations, func(d lvs.Destination) bool { return d.ActiveConns > 0 })
	if s.Protocol == lvs.TCP && s.Addr.Port() == ftpPort && usesNAT(s, h) && busy {
		r.move(problem.MoveFTP, status.Values{"service": name})
	}

	if s.Mark != 0 {
		r.move(problem.MoveMark, status.Values{"service": name})
	} else if l := h.holder(s.Addr.Addr()); l.index != 0 && !l.ethernet && l.name != "lo" {
		r.move(problem.MoveDevice, status.Values{"interface": l.name, "vip": s.Addr.Addr().String()})
	}
}

// moveFile lists the lines that Drover refuses, ignores or reads differently.
func moveFile(r *Report, c *config.Config, findings []syntax.Finding) {
	for i := range c.VirtualServers {
		if v := &c.VirtualServers[i]; v.Template.PE != "" {
			r.move(problem.MoveFeature, status.Values{
				"service": v.Name,
				"feature": "persistence_engine " + v.Template.PE,
			})
		}
	}

	for _, f := range slices.Concat(syntax.Shown(findings), c.VRRP.Departures()) {
		if !ignored(f, true) && (f.Severity != syntax.Warning || f.Advice) {
			r.move(problem.MoveKeyword, status.Values{
				"keyword": cmp.Or(f.Keyword, "#"),
				"at":      position(f.At),
				"reason":  f.Reason,
			})
		}
	}
}

// offByDefault are the sysctls of ip_vs without a counterpart in Drover that change what happens to packets when set.
var offByDefault = []string{"backup_only", "cache_bypass", "conntrack", "nat_icmp_send"}

// moveSysctls lists the settings below net.ipv4.vs that the site has changed.
func moveSysctls(r *Report, get func(name string) (string, error)) {
	for _, t := range datapath.DefaultTunes() {
		value, err := get(t.Name)
		if err == nil && value != strconv.Itoa(int(t.Default)) && t.Name != "amemthresh" { // ip_vs counts pages, and Drover entries
			r.move(problem.MoveTune, status.Values{
				"name":    t.Name,
				"value":   value,
				"command": "drover tune set " + t.Name + " " + value,
			})
		}
	}

	for _, t := range datapath.UnsupportedTunes {
		if value, err := get(t.Name); err == nil && value != "0" && slices.Contains(offByDefault, t.Name) {
			r.move(problem.MoveSysctl, status.Values{"name": t.Name, "value": value, "reason": t.Reason})
		}
	}
}

// moveFirewall lists the rules that guard or mark packets for the services, and the rules that translate addresses.
func moveFirewall(r *Report, d *doctor.Director, facts *doctor.Facts) {
	if facts.Firewall == nil {
		return
	}

	for _, f := range facts.Firewall.Bypassed().List {
		if keepalivedsRule(f, d.Config) {
			continue
		}

		command := strings.TrimPrefix(f.Reason, "use ")
		r.move(problem.MoveFirewall, status.Values{
			"rule":                       f.Name(),
			"evidence":                   f.Text,
			"command":                    command,
			"advice":                     `if it concerns a VIP, copy it with "` + command + `" on ` + r.Machine,
			"advice" + problem.InChinese: `如果它与 VIP 有关，请在 ` + r.Machine + ` 上用 "` + command + `" 导入`,
		})
	}

	for _, p := range bypassedByDrover(facts) {
		if p.Code == problem.SNATIgnored || p.Code == problem.DNATBypassed {
			r.move(problem.MoveFirewall, status.Values{
				"rule":                       p.Values["rule"],
				"evidence":                   p.Values["text"],
				"advice":                     p.Advice,
				"advice" + problem.InChinese: p.Chinese.Advice,
			})
		}
	}
}
