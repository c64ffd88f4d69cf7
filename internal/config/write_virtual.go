package config

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/drover-lvs/drover/internal/lvs"
)

func (p *Writer) virtual(v *VirtualServer) {
	p.Block("virtual server", v.Name, func() {
		if v.Group != "" {
			for _, k := range v.Services {
				p.Each("service", k.String())
			}
		}

		p.Value("scheduler", v.Template.Scheduler+schedulerFlags(v.Template.Flags))

		if v.Template.Flags&lvs.Persistent != 0 {
			p.Always("persistence", v.Template.Timeout)
			if v.Template.Netmask.IsValid() {
				p.Value("granularity", v.Template.Netmask.String())
			}
			p.Value("granularity", v.Template.PrefixLen)
		}

		p.Value("local addresses", v.Template.Local.String())
		p.Value("SYN proxy", v.Template.Flags&lvs.SynProxy != 0)
		p.Value("PROXY protocol", v.Template.Flags&lvs.ProxyProtocol != 0)
		p.Value("quick probe", v.Template.Flags&lvs.QuickProbe != 0)

		if v.Restricted {
			p.Always("allow", cmp.Or(strings.Trim(fmt.Sprint(v.Allow), "[]"), "nobody"))
		}

		p.Always("quorum", amount(v.Quorum, v.QuorumPercent))
		if v.Hysteresis+v.HysteresisPercent > 0 {
			p.Always("hysteresis", amount(v.Hysteresis, v.HysteresisPercent))
		}

		p.Value("alpha", v.Alpha)
		p.Value("omega", v.Omega)
		p.Value("quorum up", v.QuorumUp)
		p.Value("quorum down", v.QuorumDown)
		p.Value("mail", v.SMTPAlert)
		p.Value("HA suspend", v.HASuspend)
		p.Value("announced", v.Announced)
		p.Value("weight by load", v.WeightByLoad)
		p.clientCheck(v.ClientCheck)

		if v.Sorry != nil {
			p.server("sorry server", v.Sorry)
		}

		for i := range v.RealServers {
			p.server("real server", &v.RealServers[i])
		}
	})
}

func amount(number, percent int) any {
	if percent > 0 {
		return fmt.Sprintf("%d %%", percent)
	}
	return number
}

func schedulerFlags(flags lvs.ServiceFlags) string {
	text := ""
	for _, f := range []struct {
		bit  lvs.ServiceFlags
		name string
	}{{lvs.OnePacket, "ops"}, {lvs.SchedFlag1, "flag-1"}, {lvs.SchedFlag2, "flag-2"}, {lvs.SchedFlag3, "flag-3"}} {
		if flags&f.bit != 0 {
			text += " " + f.name
		}
	}

	return text
}

func (p *Writer) server(kind string, r *RealServer) {
	p.Block(kind, r.Name, func() {
		p.Value("found by", r.Found)
		p.Value("forwarding", r.Destination.Forwarding.String())
		p.Always("weight", int(r.Destination.Weight))
		p.Value("upper threshold", int(r.Destination.Upper))
		p.Value("lower threshold", int(r.Destination.Lower))
		p.Value("inhibit on failure", r.Inhibit)
		p.Value("slow start", r.SlowStart)
		p.Value("notify up", r.NotifyUp)
		p.Value("notify down", r.NotifyDown)
		p.Value("mail", r.SMTPAlert && kind == "real server")

		for i := range r.Checks {
			p.Check(&r.Checks[i])
		}
	})
}
