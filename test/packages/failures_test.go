//go:build packages

package packages

import (
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/lab/debian"
	"github.com/drover-lvs/drover/test/release"
)

// TestFailures makes installations, upgrades and removals fail, and kills dpkg in the middle of them.
func TestFailures(t *testing.T) { onEachRelease(t, "f", testFailures) }

func testFailures(t *testing.T, n *network) {
	n.realServer("rs1", "192.0.2.11", vip, typed)
	m := newMachine(t, n, "lvs1", "192.0.2.1")
	m.booted()
	m.copyIn(packageFile(t, "drover_*_amd64.deb"))
	m.copyIn(packageFile(t, "drover-ipvsadm_*.deb"))
	m.copyReleased(release.V020, "deb")
	m.obstruct(obstacle)
	m.withFile("drover", obstacle)
	m.withFile("drover-ipvsadm", obstacle)
	m.run("dpkg -i old/drover_*.deb")

	stock := m.run(ipvsadmFiles)
	m.steps([]step{
		{"a failed installation is undone", func(_ *testing.T, m *machine) { failsInstall(m, stock) }},
		{"a killed installation leaves ipvsadm", func(_ *testing.T, m *machine) { killsInstall(m, stock) }},
		{"a disabled ipvsadm service stays disabled", func(_ *testing.T, m *machine) { staysDisabled(m, stock) }},
		{"0.2.0 serves", startsReleased},
		{"a failed upgrade is undone", failsUpgrade},
		{"a director whose file is gone goes on", keepsDirector},
		{"a director that would lose its VIP goes on", keepsVIP},
		{"a killed upgrade from 0.2.0 is finished", killsUpgrade},
		{"a killed removal is undone", killsRemoval},
		{"ipvsadm is Debian's again", func(_ *testing.T, m *machine) {
			m.killDpkg("--remove drover-ipvsadm", "dpkg-divert", "*--remove*ipvsadm-save")
			m.run("dpkg --purge drover-ipvsadm")
			m.equals(ipvsadmFiles, stock)
		}},
		{"an ipvsadm built from source comes back", keepsUnpackaged},
		{"ipvsadm outlasts a downgrade of drover", outlastsDowngrade},
	})
}

// obstacle is a file that two packages claim. Its name sorts after Drover's files, so dpkg has
// replaced those when it fails.
const obstacle = "/var/obstacle"

// ipvsadmFiles prints all that drover-ipvsadm may change.
const ipvsadmFiles = `dpkg-divert --list '*ipvsadm*' | sort
find /usr/sbin /usr/lib/systemd/system /etc/systemd/system /etc/rc2.d -name '*ipvsadm*' -printf '%p %y %m %s %l\n' | sort`

func failsInstall(m *machine, stock string) {
	m.fails("dpkg -i drover-ipvsadm-2.deb", "trying to overwrite '"+obstacle)
	m.equals(ipvsadmFiles, stock)

	m.run("dpkg-divert --local --no-rename /usr/sbin/ipvsadm-restore")
	m.fails("dpkg -i drover-ipvsadm_*.deb", "ipvsadm-restore is diverted already")
	m.run("dpkg-divert --local --no-rename --remove /usr/sbin/ipvsadm-restore")
	m.equals(ipvsadmFiles, stock)
}

func killsInstall(m *machine, stock string) {
	const commands = "cksum /usr/sbin/ipvsadm /usr/sbin/ipvsadm-save /usr/sbin/ipvsadm-restore"
	before := m.run(commands)
	m.killDpkg("-i drover-ipvsadm_*.deb", "dpkg-divert", "*--add*/usr/sbin/ipvsadm-save")
	m.run("dpkg --configure -a")
	m.equals(commands, before)
	m.run("dpkg -i drover-ipvsadm_*.deb")
	m.equals("realpath /usr/sbin/ipvsadm; systemctl is-enabled ipvsadm", "/usr/sbin/drover\nenabled\n") // 0.2.0 has no small one
	m.run("dpkg --purge drover-ipvsadm && test ! -e /usr/lib/drover")
	m.equals(ipvsadmFiles, stock)
}

func staysDisabled(m *machine, stock string) {
	m.run("systemctl disable ipvsadm && dpkg -i drover-ipvsadm_*.deb")
	m.equals("systemctl show -P WantedBy ipvsadm | xargs; systemctl is-enabled ipvsadm", "\ndisabled\n")
	m.run("dpkg --purge drover-ipvsadm && systemctl enable ipvsadm")
	m.equals(ipvsadmFiles, stock)
}

// startsReleased installs 0.2.0. On Debian 13 its drover-ipvsadm fails, and leaves the machine
// without the command ipvsadm.
func startsReleased(t *testing.T, m *machine) {
	if m.net.release == debian.Bookworm {
		m.run("dpkg -i old/drover-ipvsadm_*.deb")
	} else {
		m.fails("dpkg -i old/drover-ipvsadm_*.deb", "trying to overwrite")
	}

	m.write("/etc/keepalived/keepalived.conf", site)
	m.run("systemctl disable --now keepalived && systemctl enable --now drover")
	m.run("set -e\n" + strings.NewReplacer("ipvsadm", "drover ipvsadm", "drover save --boot", "").Replace(byHand))
	m.net.answers(t, vip, "rs1")
	m.net.answers(t, typed, "rs1")
}

const directorPID = "systemctl show -P MainPID drover"

func failsUpgrade(_ *testing.T, m *machine) {
	const state = directorPID + "; drover version; dpkg-query -W -f '${Version} ${Status}\n' drover; dpkg --verify drover"
	before := m.run(state)
	m.fails("dpkg -i drover-2.deb", "trying to overwrite '"+obstacle)
	m.equals(state, before)
	if m.net.release == debian.Bookworm {
		before = m.run(ipvsadmFiles)
		m.fails("dpkg -i drover-ipvsadm-2.deb", "trying to overwrite '"+obstacle)
		m.equals(ipvsadmFiles, before)
	}
}

func keepsDirector(t *testing.T, m *machine) {
	before := m.run(directorPID)
	m.run("mv /etc/keepalived/keepalived.conf .")
	m.prints("dpkg -i drover_*_amd64.deb", "the old director goes on")
	m.run("mv keepalived.conf /etc/keepalived/")
	m.equals(directorPID, before)
	m.net.answers(t, vip, "rs1")
}

// keepsVIP gives 0.2.0 an instance that this version would put into FAULT.
func keepsVIP(t *testing.T, m *machine) {
	const file = "/etc/keepalived/keepalived.conf"
	before := m.run(directorPID)
	old := "/proc/" + strings.TrimSpace(before) + "/exe"
	m.run("cp " + file + ` .; printf '%s\n' 'vrrp_track_process web {' 'process absent' '}' 'vrrp_instance more {' 'interface eth0' \
		'virtual_router_id 99' 'virtual_ipaddress {' 192.0.2.199 '}' 'track_process {' web '}' '}' >>` + file + "; " + old + " reload")

	out := m.run("dpkg -i drover_*_amd64.deb 2>&1")
	for _, want := range []string{"more would be in FAULT", "0 of absent run", "the old director goes on", "a reboot"} {
		if !strings.Contains(out, want) {
			t.Errorf("dpkg does not say %q:\n%s", want, out)
		}
	}

	m.equals(directorPID, before)
	m.run("mv keepalived.conf " + file + "; " + old + " reload")
	m.net.answers(t, vip, "rs1")
}

func killsUpgrade(t *testing.T, m *machine) {
	before := m.run(directorPID)
	l := m.net.begin(typed)
	l.readOn(t, m.net, typed)

	// dpkg falls back on the new package's scripts (failed-upgrade) if those of the installed one fail.
	m.run("for script in prerm postrm; do echo 'exit 1' >/var/lib/dpkg/info/drover.$script; done")
	m.killDpkg("-i drover_*_amd64.deb drover-ipvsadm_*.deb", "systemctl", "restart*")
	m.run("dpkg --configure -a")
	m.net.answers(t, vip, "rs1")
	m.net.finish()

	seen := l.end()
	if len(l.failed) > 0 || l.broken != nil {
		t.Errorf("the clients have lost something: %s", seen)
	}
	if m.run(directorPID) == before {
		t.Error("the director is still the old one")
	}

	m.equals("dpkg --audit; realpath /usr/sbin/ipvsadm; systemctl is-enabled ipvsadm", "/usr/lib/drover/ipvsadm\nenabled\n")
}

// killsRemoval kills dpkg when the director has stopped and the data path is unloaded. The typed
// rules were never saved.
func killsRemoval(t *testing.T, m *machine) {
	before := m.table()
	m.killDpkg("--force-depends --remove drover", "umount", "*")
	m.equals("ipvsadm -Sn; systemctl is-active drover", "inactive\n")
	m.run("dpkg --configure drover") // -a skips a package that is selected for removal
	m.net.answers(t, vip, "rs1")
	m.net.answers(t, typed, "rs1")
	m.equals("dpkg --audit; systemctl is-enabled drover; ls -d /run/drover*", "enabled\n/run/drover\n")
	m.awaitTable(before)
}

func keepsUnpackaged(_ *testing.T, m *machine) {
	m.run("dpkg --purge ipvsadm && echo 'echo from source' >/sbin/ipvsadm && chmod +x /sbin/ipvsadm")
	before := m.run(ipvsadmFiles)
	m.run("dpkg -i drover-ipvsadm_*.deb")
	m.equals("ipvsadm.distrib", "from source\n")
	m.run("dpkg --purge drover-ipvsadm")
	m.equals(ipvsadmFiles, before)
}

func outlastsDowngrade(_ *testing.T, m *machine) {
	m.run("systemctl stop drover && drover datapath unload && dpkg -i drover-ipvsadm_*.deb")
	m.equals("dpkg -i old/drover_*.deb >/dev/null 2>&1 && realpath /usr/sbin/ipvsadm", "/usr/sbin/drover\n")
	m.equals("dpkg -i drover_*_amd64.deb >/dev/null && realpath /usr/sbin/ipvsadm", "/usr/lib/drover/ipvsadm\n")
}
