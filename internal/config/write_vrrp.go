package config

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/config/vrrpconf"
)

// static adds the static addresses, routes and rules to the output. The host has these whatever its VRRP state.
func (p *Writer) static(v *vrrpconf.VRRP) {
	p.addresses("static address", v.StaticAddresses)
	for _, r := range v.StaticRoutes {
		p.Each("static route", joined(r.Words))
	}

	for _, r := range v.StaticRules {
		p.Each("static rule", joined(r.Words))
	}
}

// vrrp adds the sections for trackers, sync groups and instances.
func (p *Writer) vrrp(v *vrrpconf.VRRP) {
	for i := range v.Scripts {
		p.vrrpScript(&v.Scripts[i])
	}

	for _, f := range v.Files {
		p.Block("track file", f.Name, func() {
			p.Value("file", f.Path)
			p.Always("weight", f.Weight)
			p.Value("reverse", f.Reverse)
		})
	}

	for i := range v.Processes {
		p.process(&v.Processes[i])
	}

	for i := range v.Groups {
		g := &v.Groups[i]
		p.Block("sync group", g.Name, func() {
			p.Value("instances", strings.Join(g.Members, " "))
			p.track(&g.Track)
			p.notify(&g.Notify)
			p.Value("mails", g.SMTPAlert)
		})
	}

	for i := range v.Instances {
		p.instance(&v.Instances[i])
	}
}

func (p *Writer) vrrpScript(s *vrrpconf.TrackScript) {
	p.Block("VRRP script", s.Name, func() {
		p.Value("program", s.Script)
		p.Value("interval", s.Interval)
		p.Value("timeout", s.Timeout)
		p.Value("weight", s.Weight)
		p.Value("reverse", s.Reverse)
		p.Value("rise", s.Rise)
		p.Value("fall", s.Fall)
		p.Value("starts as failed", s.InitFail)
	})
}

func (p *Writer) process(t *vrrpconf.TrackProcess) {
	p.Block("track process", t.Name, func() {
		p.Value("process", &syntax.Script{Command: t.Command})
		p.Value("parameters", t.Match)
		p.Value("full command", t.FullCommand)
		p.Always("weight", t.Weight)
		p.Value("reverse", t.Reverse)
		p.Always("quorum", t.Quorum)

		if t.QuorumMax >= 0 {
			p.Always("quorum max", t.QuorumMax)
		}

		p.Value("fork delay", t.ForkDelay)
		p.Value("terminate delay", t.TerminateDelay)
	})
}

func (p *Writer) instance(i *vrrpconf.Instance) {
	p.Block("VRRP instance", i.Name, func() {
		p.Value("interface", i.Interface)
		p.Value("virtual router ID", i.VRID)
		p.Value("version", i.Version)
		p.Value("priority", i.Priority)
		p.Value("state", choose(i.Master, "MASTER", "BACKUP"))
		p.Value("advert interval", i.Advert)
		p.Value("down after adverts", i.DownTimerAdverts)

		if i.Auth != nil {
			p.Value("authentication", choose(i.Auth.AH, "AH", "PASS"))
		}
		if i.Source.IsValid() {
			p.Value("source", i.Source.String())
		}

		for _, peer := range i.Peers {
			p.Each("peer", fmt.Sprintf("%s ttl %d-%d", peer.Addr, peer.MinTTL, peer.MaxTTL))
		}

		if len(i.Peers) == 0 {
			p.Value("adverts to", i.Multicast.String())
		}

		if v := i.VMAC; v != nil {
			p.Value(choose(v.IPVLAN, "IPVLAN", "VMAC"), strings.TrimSpace(cmp.Or(v.Name, "named by VRRP")+" "+v.MAC))
		}

		p.Value("strict", i.Strict)
		p.Value("no accept", i.NoAccept)
		p.Value("no preempt", i.NoPreempt)
		p.Value("preempt delay", i.PreemptDelay)
		p.garp(&i.GARP)
		p.addresses("address", i.VIPs)
		p.addresses("excluded address", i.Excluded)

		for _, r := range i.Routes {
			p.Each("route", joined(r.Words))
		}

		for _, r := range i.Rules {
			p.Each("rule", joined(r.Words))
		}

		p.track(&i.Track)
		p.notify(&i.Notify)
		p.Value("mails", i.SMTPAlert)
	})
}

func (p *Writer) garp(g *vrrpconf.GARP) {
	p.Value("ARPs of a set", g.Repeat)
	p.Value("second set after", g.Delay)
	p.Value("refreshed every", g.Refresh)
	p.Value("other interfaces every", g.ExtraInterface)
}

func (p *Writer) addresses(name string, list []vrrpconf.VIP) {
	for _, v := range list {
		text := v.Prefix.String()
		if v.Peer.IsValid() {
			text += " peer " + strings.TrimSuffix(v.Peer.String(), fmt.Sprintf("/%d", v.Peer.Addr().BitLen()))
		}
		if v.Device != "" {
			text += " dev " + v.Device
		}
		if v.Label != "" {
			text += " label " + v.Label
		}

		p.Each(name, text)
	}
}

func (p *Writer) track(t *vrrpconf.Track) {
	for _, list := range []struct {
		name string
		of   []vrrpconf.Tracked
	}{
		{"tracks interface", t.Interfaces},
		{"tracks script", t.Scripts},
		{"tracks file", t.Files},
		{"tracks process", t.Processes},
		{"tracks BFD", t.BFD},
	} {
		for _, k := range list.of {
			text := fmt.Sprintf("%s weight %d", k.Name, k.Weight)
			if k.Reverse {
				text += " reverse"
			}
			p.Each(list.name, text)
		}
	}
}

func (p *Writer) notify(n *vrrpconf.Notify) {
	p.Value("notify", n.Any)
	p.Value("notify master", n.Master)
	p.Value("notify backup", n.Backup)
	p.Value("notify fault", n.Fault)
	p.Value("notify stop", n.Stop)
	p.Value("notify deleted", n.Deleted)
	p.Value("notify lower priority", n.LowerPriority)
}
