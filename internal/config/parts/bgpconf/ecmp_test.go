package bgpconf

import (
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/lvs"
)

func TestECMPScheduler(t *testing.T) {
	t.Parallel()

	const fallback, port = lvs.SchedFlag1, lvs.SchedFlag2
	for _, c := range []struct {
		name, bgp, lines, scheduler string
		flags                       lvs.ServiceFlags
		says                        string
	}{
		{name: "default", scheduler: "mh", flags: lvs.ECMP | fallback | port},
		{name: "chosen", lines: "lvs_sched wlc", scheduler: "wlc", flags: lvs.ECMP},
		{name: "persistent", lines: "lvs_sched wlc\npersistence_timeout 9", scheduler: "mh", flags: lvs.ECMP | lvs.Persistent | fallback, says: "using mh instead of wlc"},
		{name: "persistent by port", lines: "lvs_sched sh\nsh-port\npersistence_timeout 9", scheduler: "sh", flags: lvs.ECMP | lvs.Persistent},
		{name: "persistent failover", lines: "lvs_sched fo\npersistence_timeout 9", scheduler: "fo", flags: lvs.ECMP | lvs.Persistent},
		{name: "not announced", bgp: "vip 192.0.2.2", scheduler: "wlc", says: "no lvs_sched: using wlc"},
	} {
		file, reasons := loadBGP(t, c.bgp, strings.Replace(serviceBy("192.0.2.1 80", "DR", "198.51.100.11"), "lvs_sched mh", c.lines, 1)+
			serviceBy("192.0.2.2 80", "DR", "198.51.100.11"))
		got := file.VirtualServers[0].Template
		if got.Scheduler != c.scheduler || got.Flags != c.flags || !strings.Contains(reasons, c.says) || c.says == "" && reasons != "" {
			t.Errorf("%s: got %s with flags %#x and %q, want %s, %#x and %q",
				c.name, got.Scheduler, got.Flags, reasons, c.scheduler, c.flags, c.says)
		}
	}
}
