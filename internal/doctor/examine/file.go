package examine

import (
	"cmp"
	"net/netip"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/config/vrrpconf"
	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/doctor"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/lvs/firewall"
)

// examineFile checks keepalived.conf against the host.
func examineFile(r *Report, h *host, d *doctor.Director, facts *doctor.Facts) {
	for i := range d.Config.VRRP.Instances {
		in := &d.Config.VRRP.Instances[i]
		if in.Interface != "" && h.link(in.Interface).index == 0 {
			interfaceMissing(r, h, in)
		} else if in.Strict && in.NoAccept && len(in.VIPs) > 0 {
			examineStrict(r, h, d, in, facts.Firewall)
		}
	}

	for _, f := range syntax.Shown(d.Findings) {
		values := status.Values{
			"at":      position(f.At),
			"reason":  strings.TrimPrefix(f.String(), position(f.At)+": "),
			"keyword": f.Keyword,
		}

		switch {
		case ignored(f, d.IPVS && !r.Has(DroverDirector)):
			r.Add(problem.FileError, values)
		case f.Severity == syntax.Warning && !f.Advice:
			r.Add(problem.FileRemark, values)
		}
	}
}

// ignored reports whether the daemon skips the line. Other errors are Drover's own, and keepalived may accept the line.
func ignored(f syntax.Finding, underKeepalived bool) bool {
	daemonRejects := !underKeepalived || strings.HasPrefix(f.Reason, "unknown keyword")
	return f.Missing || f.Severity == syntax.Error && daemonRejects
}

func interfaceMissing(r *Report, h *host, in *vrrpconf.Instance) {
	var names []string
	for _, l := range h.links {
		if l.ethernet {
			names = append(names, l.name)
		}
	}

	better := ""
	if len(in.VIPs) > 0 {
		better = h.facing(in.VIPs[len(in.VIPs)-1].Prefix.Addr()).name
	}

	r.Add(problem.InterfaceMissing, status.Values{
		"instance":   in.Name,
		"interface":  in.Interface,
		"at":         position(in.At),
		"better":     cmp.Or(better, "NAME"),
		"interfaces": strings.Join(names, ", "),
	})
}

// examineStrict reports the effect of vrrp_strict. Drover's no_accept spares the services. keepalived's does not, but
// it may have been told to add no rules, so a MASTER is judged by its firewall.
func examineStrict(r *Report, h *host, d *doctor.Director, in *vrrpconf.Instance, rules *firewall.Ruleset) {
	vip := in.VIPs[len(in.VIPs)-1].Prefix.Addr()
	values := status.Values{"instance": in.Name, "vip": vip.String(), "at": position(in.At)}
	if !r.Has(Keepalived) || rules == nil || !h.holds(vip) {
		r.Add(problem.Strict, values)
		return
	}

	drops := rules.Bypassed().List
	at := slices.IndexFunc(drops, func(f firewall.Finding) bool { return keepalivedsRule(f, d.Config) })
	if at < 0 {
		return
	}

	for _, v := range in.VIPs {
		if served(d.Services, v.Prefix.Addr()) {
			values["vip"] = v.Prefix.Addr().String()
			values["rule"] = drops[at].Name() + ": " + drops[at].Text
			r.Add(problem.StrictBlocks, values)
			return
		}
	}

	r.Add(problem.Strict, values)
}

// keepalivedsRule reports whether keepalived has added a firewall rule for no_accept: in its own table, with its own
// ipset, or for a single VIP.
func keepalivedsRule(f firewall.Finding, c *config.Config) bool {
	if strings.Contains(f.Where+f.Text, "keepalived") {
		return true
	}

	return c != nil && slices.ContainsFunc(c.VRRP.Instances, func(in vrrpconf.Instance) bool {
		return in.NoAccept && slices.ContainsFunc(in.VIPs, func(v vrrpconf.VIP) bool {
			vip := v.Prefix.Addr()
			return strings.Contains(f.Text, "-d "+netip.PrefixFrom(vip, vip.BitLen()).String()+" -j DROP")
		})
	})
}

func served(services []lvs.ServiceState, vip netip.Addr) bool {
	return slices.ContainsFunc(services, func(s lvs.ServiceState) bool { return s.Addr.Addr() == vip })
}
