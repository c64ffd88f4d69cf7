package dump

import (
	"fmt"
	"slices"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/lvs"
)

var forwardingNames = map[lvs.Forwarding]string{
	lvs.Masquerade:  "NAT",
	lvs.FullNAT:     "FNAT",
	lvs.DirectRoute: "DR",
	lvs.Tunnel:      "TUN, type = ",
}

func (d *dumper) topology(c *config.Config, states []config.Running) {
	if hasSSL(c) {
		d.line("------< SSL definitions >------")
		d.line(" Using autogen SSL context")
	}

	d.line("------< LVS Topology >------")
	d.line(" System is compiled with LVS v1.2.1") // the version in every kernel since 2009

	for i := range c.Groups {
		d.group(&c.Groups[i], c, states)
	}

	for i := range c.VirtualServers {
		v := &c.VirtualServers[i]
		d.virtual(v, &c.Global)
		d.line("   alive = 1")
		d.line("   quorum_state_up = %d", number(states[i].Quorum))
		d.line("   reloaded = 0")

		for j := range v.RealServers {
			d.real(v, &v.RealServers[j], &states[i].Servers[j], c)
		}
	}
}

// group writes a virtual_server_group: addresses first, then marks.
func (d *dumper) group(g *config.Group, c *config.Config, states []config.Running) {
	has := func(f lvs.Family) string {
		return choose(slices.ContainsFunc(g.Lines, func(l config.GroupLine) bool { return l.Family == f }), "yes", "no")
	}
	d.line(" ------< Virtual server group >------")
	d.line(" Virtual Server Group = %s, IPv4 = %s, IPv6 = %s", g.Name, has(lvs.IPv4), has(lvs.IPv6))

	alive := map[lvs.Protocol]int{}
	families := map[lvs.Family]int{}
	for i := range c.VirtualServers {
		if v := &c.VirtualServers[i]; v.Group == g.Name {
			for _, s := range states[i].Servers {
				alive[v.Defaults().Protocol] += number(s.Set)
				families[v.Defaults().Family] += number(s.Set)
			}
		}
	}

	for _, l := range g.Lines {
		switch {
		case l.Mark != 0:
			continue
		case l.First != l.Last:
			d.line("   VIP Range = %s-%s, VPORT = %d", l.First, l.Last, l.Port)
		default:
			d.line("   VIP = %s, VPORT = %d", l.First, l.Port)
		}

		d.line("     Alive: %d tcp, %d udp, %d sctp", alive[lvs.TCP], alive[lvs.UDP], alive[lvs.SCTP])
		d.line("     reloaded = False")
	}

	for _, l := range g.Lines {
		if l.Mark != 0 {
			d.line("   FWMARK = %d%s", l.Mark, map[lvs.Family]string{lvs.IPv4: " IPv4", lvs.IPv6: " IPv6"}[l.Family])
			d.line("     Alive: %d IPv4, %d IPv6", families[lvs.IPv4], families[lvs.IPv6])
			d.line("     reloaded = False")
		}
	}
}

// virtual writes a virtual server's settings.
func (d *dumper) virtual(v *config.VirtualServer, g *config.Global) {
	t := &v.Template
	defaults := v.Defaults()
	d.line(" ------< Virtual server >------")

	switch key := v.Services[0]; {
	case v.Group != "":
		d.line(" VS GROUP = %s", virtualName(v))
	case key.Mark != 0:
		d.line(" VS FWMARK = %d", key.Mark)
	default:
		d.line(" VS VIP = %s, VPORT = %d", key.Addr.Addr(), key.Addr.Port())
	}

	if defaults.VirtualHost != "" {
		d.line("   VirtualHost = %s", defaults.VirtualHost)
	}

	d.line("   Address family = %s",
		map[lvs.Family]string{lvs.IPv4: "inet", lvs.IPv6: "inet6", 0: "IPv4 & IPv6"}[defaults.Family])
	d.line("   connection timeout = %s", seconds(defaults.Timeout))
	d.line("   delay_loop = %s", seconds(defaults.Delay))
	d.scheduler(t, defaults.Protocol == lvs.UDP)

	if t.Timeout > 0 {
		d.line("   persistence timeout = %.0f", t.Timeout.Seconds())
	}

	if t.Netmask.IsValid() {
		d.line("   persistence granularity = %s", t.Netmask)
	} else if t.PrefixLen > 0 {
		d.line("   persistence granularity = %d", t.PrefixLen)
	}

	d.line("   protocol = %s", choose(defaults.Protocol == 0, "none", defaults.Protocol.String()))
	d.line("   alpha is %s", onOff(v.Alpha))
	d.line("   omega is %s", onOff(v.Omega))
	d.retries(&defaults.CheckDefaults)
	d.line("   Inhibit on failure is %s", onOff(defaults.Inhibit))
	d.line("   quorum = %d, hysteresis = %d", v.Quorum, v.Hysteresis)
	d.script("   Quorum up notify script", v.QuorumUp, g)
	d.script("   Quorum down notify script", v.QuorumDown, g)

	if v.HASuspend {
		d.line("   Using HA suspend")
	}

	d.line("   Using smtp notification = %s", choose(v.SMTPAlert, "yes", "no"))
	d.forwarding("default ", &defaults.Destination)

	if v.Sorry != nil {
		twice := slices.ContainsFunc(v.RealServers, func(r config.RealServer) bool { return r.Name == v.Sorry.Name })
		d.line("   sorry server %s= %s", choose(twice, "(duplicates rs) ", ""), v.Sorry.Name)
		d.forwarding("  ", &v.Sorry.Destination)
		d.line("     Inhibit on failure is %s", onOff(v.Sorry.Inhibit))
	}
}

// scheduler writes a service's scheduler and its flags, under the names that this scheduler has for them.
func (d *dumper) scheduler(t *lvs.Service, udp bool) {
	d.line("   lvs_sched = %s", t.Scheduler)
	d.line("   Hashed = disabled")

	names := []string{"flag-1", "flag-2", "flag-3"}
	bits := []lvs.ServiceFlags{lvs.SchedFlag1, lvs.SchedFlag2, lvs.SchedFlag3}
	if t.Scheduler == "sh" || t.Scheduler == "mh" {
		names = []string{t.Scheduler + "-port", t.Scheduler + "-fallback"}
		bits = []lvs.ServiceFlags{lvs.SchedFlag2, lvs.SchedFlag1}
	}

	for i, name := range names {
		d.line("   %s = %s", name, choose(t.Flags&bits[i] != 0, "enabled", "disabled"))
	}

	text := "disabled"
	if t.Flags&lvs.OnePacket != 0 {
		text = choose(udp, "enabled", "enabled (inactive due to not UDP)")
	}

	d.line("   One packet scheduling = %s", text)
}

// retries writes the retry and warmup settings that were set explicitly. Each kind of check has its own defaults for
// them.
func (d *dumper) retries(s *config.CheckDefaults) {
	if s.HasRetry {
		d.line("   Retry count = %d", s.Retry)
	}
	if s.HasRetryDelay {
		d.line("   Retry delay = %s", seconds(s.RetryDelay))
	}
	if s.HasWarmup {
		d.line("   Warmup = %s", seconds(s.Warmup))
	}
}

var checksums = map[lvs.TunnelFlags]string{
	lvs.TunnelNoChecksum:     ", no checksum",
	lvs.TunnelChecksum:       ", checksum",
	lvs.TunnelRemoteChecksum: ", remote checksum",
}

func (d *dumper) forwarding(of string, to *lvs.Destination) {
	if to.TunnelType != lvs.IPIP {
		of = "" // as keepalived prints it
	}

	text := forwardingNames[to.Forwarding]
	if to.Forwarding == lvs.Tunnel {
		switch to.TunnelType {
		case lvs.GUE:
			text += "GUE, port = " + fmt.Sprint(to.TunnelPort) + checksums[to.TunnelFlags]
		case lvs.GRE:
			text += "GRE" + checksums[to.TunnelFlags]
		default:
			text += "IPIP"
		}
	}

	d.line("   %sforwarding method = %s", of, text)
}

// virtualName returns the virtual server's name as it appears in a dump.
func virtualName(v *config.VirtualServer) string {
	if v.Group != "" {
		return "[" + v.Group + "]:0"
	}
	return v.Name
}

// real writes a real server's settings and its state.
func (d *dumper) real(v *config.VirtualServer, r *config.RealServer, state *config.RunningServer, c *config.Config) {
	defaults := v.DefaultsOf(r)
	to := &r.Destination
	d.line("   ------< Real server >------")
	d.line("   RIP = %s, RPORT = %d, WEIGHT = %d EFF WEIGHT = %d",
		to.Addr.Addr(), to.Addr.Port(), max(state.Weight, 0), state.Weight)
	d.forwarding("", to)
	d.line("   Alpha is %s", onOff(defaults.Alpha))
	d.line("   connection timeout = %s", seconds(defaults.Timeout))
	d.line("   connection limit range = %d -> %d", to.Lower, to.Upper)
	d.line("   Delay loop = %s", seconds(defaults.Delay))
	d.retries(&defaults)
	d.line("   Inhibit on failure is %s", onOff(r.Inhibit))
	d.script("     RS up notify script", r.NotifyUp, &c.Global)
	d.script("     RS down notify script", r.NotifyDown, &c.Global)

	if defaults.VirtualHost != "" {
		d.line("    VirtualHost = '%s'", defaults.VirtualHost)
	}

	d.line("   Using smtp notification = %s", choose(r.SMTPAlert, "yes", "no"))
	d.line("   initial weight = %d", to.Weight)
	d.line("   effective weight = %d", state.Weight)
	d.line("   previous effective_weight = 0")
	d.line("   alive = %d", number(state.Alive))

	failed := 0
	for _, s := range state.Checks {
		failed += number(!s.Up)
	}

	d.line("   num failed checkers = %d", failed)
	d.line("   RS set = %d", number(state.Set))
	d.line("   reloaded = 0")
	d.serverTrackers(r, c)
}
