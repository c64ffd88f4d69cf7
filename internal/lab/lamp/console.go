package lamp

import (
	"fmt"
	"strings"

	"github.com/drover-lvs/drover/internal/lab"
)

const (
	reportToDirectors = `printf 'directors {\n    allow switchover restore_beside restore_over files_heal files_confirm\n}\n' >>/etc/drover/drover.conf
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

// consoleSteps returns the steps that connect the agents to the directors, and start a console on each director.
func (s Site) consoleSteps() []Step {
	const chapter = "Start the consoles"
	servers, directors := s.Config.LAMP.ServerNodes(), s.Config.LAMP.DirectorNodes()
	keys := []string{"drover machines key /etc/drover/keys"}
	for _, node := range servers {
		keys = append(keys, "scp -p /etc/drover/keys/agent.key "+node+":/etc/drover/")
	}
	for _, node := range directors {
		keys = append(keys, "scp -p /etc/drover/keys/director.key "+node+":/etc/drover/")
	}
	return []Step{
		{Chapter: chapter, Nodes: servers[:1], Commands: strings.Join(append(keys, "rm -r /etc/drover/keys"), "\n")},
		{Chapter: chapter, Nodes: servers, Commands: reportToDirectors},
		{Chapter: chapter, Nodes: directors, Commands: fmt.Sprintf(startConsole, s.Topology.Addr(directors[0], lab.V4), s.Topology.Addr(directors[1], lab.V4))},
	}
}
