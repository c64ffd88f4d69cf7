//go:build lamp

package lamp

import (
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/lab/debian"
)

// TestSoakDeployMove gives the only director, which is also the primary, another address.
func TestSoakDeployMove(t *testing.T) {
	s := bareMachines(t, "move", 3, debian.Bookworm, true)
	defer logsOnFailure(t, s)

	const apply = "drover deploy apply"
	deploy(t, s, strings.Replace(twoCommands("--app wordpress", 3), apply, "sed -i '/^machine 192.0.2.12/s/director,//' site.conf\n"+apply, 1))
	run(t, s, "rs1", "sysctl net.ipv4.conf.eth0.promote_secondaries=1; ip address add 192.0.2.21/24 dev eth0; ip address del 192.0.2.11/24 dev eth0")
	awaitSuccess(t, s, "rs2", `drover mariadb status --json | grep '"primary": "rs[23]"'`)
	deploy(t, s, "ssh-keyscan 192.0.2.21 >>.ssh/known_hosts; sed -i 's/192.0.2.11/192.0.2.21/g' site.conf\n"+apply)
	awaitSuccess(t, s, "rs1", "drover cluster status --check; drover mariadb status --check; drover mariadb verify")
	t.Log("systemd restarts an agent whose etcd can't write")
	run(t, s, "rs2", "prlimit --fsize=1 --pid $(systemctl show -P MainPID drover-agent)")
	awaitSuccess(t, s, "rs2", "timeout 9 drover lock job -- true; [ $(systemctl show -P NRestarts drover-agent) -gt 0 ]; drover cluster status --check")
	expectUnchanged(t, s, "rs1", "rs2", "rs3")
}
