package lamp

import (
	"fmt"

	"github.com/drover-lvs/drover/internal/lab"
)

const (
	allowOrders = `sed -i '/^directors {/a\    allow switchover restore_beside restore_over files_heal files_confirm' /etc/drover/drover.conf
drover agent reload`

	startConsole = `systemd-sysusers
cat >>/etc/keepalived/keepalived.conf <<'END'
drover {
    api_user drover-console administer delegate
    machines {
        director %v
        director %v
    }
}
END
drover reload
systemctl enable --now drover-console`
)

// consoleSteps returns the steps that let the agents take orders, and start a console on each director.
func (s Site) consoleSteps() []Step {
	const chapter = "Start the consoles"
	servers := s.Config.LAMP.ServerNodes()
	directors := s.Config.LAMP.DirectorNodes()

	return []Step{
		{Chapter: chapter, Nodes: servers, Commands: allowOrders},
		{Chapter: chapter, Nodes: directors, Commands: fmt.Sprintf(startConsole, s.Topology.Addr(directors[0], lab.V4), s.Topology.Addr(directors[1], lab.V4))},
	}
}
