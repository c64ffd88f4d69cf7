//go:build packages

package packages

import (
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/cli/version"
	"github.com/drover-lvs/drover/internal/lab/debian"
	"github.com/drover-lvs/drover/test/release"
)

// rpm runs Debian's rpm. That runs the packages' scripts as usual, but knows no other package.
func (m *machine) rpm(arguments string) string {
	m.t.Helper()

	options := "--nodeps --noplugins " // Debian 13's plugin unshare runs the scripts in an empty network namespace
	if m.net.release == debian.Bookworm {
		options += "--force-debian "
	}

	return m.run("rpm " + options + arguments)
}

func installsRPM(t *testing.T, m *machine, before string) {
	m.copyIn(packageFile(t, "drover-[0-9]*.x86_64.rpm"))
	m.copyIn(packageFile(t, "drover-ipvsadm-*.rpm"))
	m.run("dpkg --purge ipvsadm") // whose place drover-ipvsadm takes
	m.write(redHatRules, "-A -t 192.0.2.102:80 -s rr")

	m.rpm("--install drover-*.rpm && ipvsadm -Ln")
	m.prints("rpm -q --requires drover", "iproute")
	m.write("/etc/keepalived/keepalived.conf", site)
	m.run("systemctl start drover && drover datapath status && drover realserver up --vip 192.0.2.101")
	savesRules(m)

	m.rpm("--erase drover drover-ipvsadm")
	m.left(t, before)
	m.run("test ! -L /etc/systemd/system/multi-user.target.wants/ipvsadm.service")
}

// upgradesRPM upgrades a running director. RPM runs the old packages' removal scripts after the new ones' installation,
// and those must leave everything running and enabled.
func upgradesRPM(t *testing.T, m *machine, before string) {
	m.copyReleased(release.V040, "rpm")
	m.rpm("--install old/*.rpm")
	m.run("systemctl enable --now drover ipvsadm && ipvsadm -A -t 192.0.2.104:80 -s wlc")

	const running = "/proc/$(" + directorPID + ")/exe version"
	m.equals(running, "drover 0.4.0\n")

	said := m.rpm("--upgrade drover-*.rpm")
	if got := m.run(running); !strings.HasPrefix(got, "drover "+version.Release) {
		t.Errorf("after the upgrade, the director is %s\n%s", got, said)
	}

	m.equals("systemctl is-enabled drover ipvsadm; ipvsadm -Sn | grep 192.0.2.104", "enabled\nenabled\n-A -t 192.0.2.104:80 -s wlc\n")
	m.equals("rpm --verify --nodeps drover drover-ipvsadm", "")

	m.rpm("--erase drover drover-ipvsadm")
	m.left(t, before)
	m.equals("ls -d /usr/sbin/drover /usr/lib/drover /etc/systemd/system/*/drover.service 2>/dev/null", "")
}

const redHatRules = "/etc/sysconfig/ipvsadm"

// savesRules uses ipvsadm.service as on Red Hat, beside a director.
func savesRules(m *machine) {
	const first, second = "-A -t 192.0.2.102:80 -s rr\n", "-A -t 192.0.2.103:80 -s rr\n"
	m.equals("systemctl show -P WantedBy ipvsadm | xargs; systemctl is-enabled ipvsadm", "\ndisabled\n")

	m.wait("the director has recorded its service", func() error {
		_, err := m.try("grep " + vip + " /var/lib/drover/*.json")
		return err
	})

	m.run("systemctl enable --now ipvsadm && ipvsadm " + second + "systemctl stop ipvsadm")
	m.equals("sort "+redHatRules, first+second)
	m.equals("cat "+redHatRules+".save", first)
	m.run("systemctl start ipvsadm && systemctl stop drover && drover datapath unload && systemctl stop ipvsadm")
	m.equals("systemctl start ipvsadm && ipvsadm -Sn | sort", first+second)
	m.run("systemctl start drover")
}
