package config

import (
	"fmt"
	"slices"

	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/lvs"
)

// agreeing lists the schedulers with which all directors pick the same server for a client.
var agreeing = []string{"mh", "sh", "dh", "fo"}

// defaultScheduler gives a virtual server without lvs_sched keepalived's default. With a bgp block, finishECMP has the last
// word.
func (b *builder) defaultScheduler(v *virtualBuild) {
	v.Template.Scheduler = "wlc"
	if v.schedulerOpen = bgp(b) != nil; !v.schedulerOpen {
		b.Warn(v.At, "virtual_server", "%s: no lvs_sched: using wlc", v.title())
	}
}

// finishECMP sets up the announced virtual servers so that any director can serve any of their packets.
func (b *builder) finishECMP() {
	for i := range b.config.VirtualServers {
		v := &b.config.VirtualServers[i]
		if v.Announced {
			v.Template.Flags |= lvs.ECMP
			b.resolveECMPScheduler(v)
		} else if v.schedulerOpen {
			b.Warn(v.At, "virtual_server", "%s: no lvs_sched: using wlc", v.Name)
		}
	}
}

func (b *builder) resolveECMPScheduler(v *VirtualServer) {
	t := &v.Template
	persistent := t.Flags&lvs.Persistent != 0
	if v.schedulerOpen || persistent && !slices.Contains(agreeing, t.Scheduler) {
		if !v.schedulerOpen {
			reason := fmt.Sprintf("%s: with bgp, all directors must pick the same server for a persistent client: using mh instead of %s", v.Name, t.Scheduler)
			b.Add(syntax.Finding{At: v.At, Severity: syntax.Warning, Keyword: "lvs_sched", Reason: reason, Advice: true})
		}
		if v.WeightByLoad {
			b.Warn(v.At, "weight_by_load", "%s uses mh: it is ignored", v.Name)
		}
		t.Scheduler, v.WeightByLoad = "mh", false
		t.Flags |= lvs.SchedFlag1 | lvs.SchedFlag2 // mh-fallback, mh-port
	}
	if persistent {
		t.Flags &^= lvs.SchedFlag2 // a client's connections must hash alike
	}
}
