package bgpconf

import (
	"fmt"
	"slices"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/lvs"
)

// agreeing lists the schedulers with which all directors pick the same server for a client.
var agreeing = []string{"mh", "sh", "dh", "fo"}

// finishECMP sets up the announced virtual servers so that any director can serve any of their packets.
func (b *builder) finishECMP() {
	for i := range b.Config.VirtualServers {
		v := &b.Config.VirtualServers[i]
		if v.Announced {
			v.Template.Flags |= lvs.ECMP
			b.resolveECMPScheduler(v)
		} else if v.SchedulerOpen {
			b.Warn(v.At, "virtual_server", "%s: no lvs_sched: using wlc", v.Name)
		}
	}
}

func (b *builder) resolveECMPScheduler(v *config.VirtualServer) {
	t := &v.Template
	persistent := t.Flags&lvs.Persistent != 0
	if v.SchedulerOpen || persistent && !slices.Contains(agreeing, t.Scheduler) {
		if !v.SchedulerOpen {
			reason := fmt.Sprintf("%s: with bgp, all directors must pick the same server for a persistent client: using mh instead of %s",
				v.Name, t.Scheduler)
			b.Add(syntax.Finding{
				At:       v.At,
				Severity: syntax.Warning,
				Keyword:  "lvs_sched",
				Reason:   reason,
				Advice:   true,
			})
		}

		if v.WeightByLoad {
			b.Warn(v.At, "weight_by_load", "%s uses mh: it is ignored", v.Name)
		}

		t.Scheduler = "mh"
		v.WeightByLoad = false
		t.Flags |= lvs.SchedFlag1 | lvs.SchedFlag2 // mh-fallback, mh-port
	}

	if persistent {
		t.Flags &^= lvs.SchedFlag2 // a client's connections must hash alike
	}
}
