//go:build packages

package packages

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/lab/debian"
)

// vip is in the configuration, and typed is added by hand.
const (
	vip   = "192.0.2.100"
	typed = "192.0.2.101"
)

// site is the keepalived.conf of the director.
const site = `global_defs {
    router_id lvs1
}
vrrp_instance site {
    state MASTER
    interface eth0
    virtual_router_id 51
    priority 150
    advert_int 1
    virtual_ipaddress {
        192.0.2.100/32
    }
}
virtual_server 192.0.2.100 80 {
    delay_loop 1
    lb_algo rr
    lb_kind DR
    protocol TCP
    real_server 192.0.2.11 80 {
        TCP_CHECK {
            connect_timeout 2
        }
    }
}
`

// TestDirector follows a director's life from installation to purge.
func TestDirector(t *testing.T) { onEachRelease(t, "d", testDirector) }

func testDirector(t *testing.T, n *network) {
	n.realServer("rs1", "192.0.2.11", vip, typed)
	m := newMachine(t, n, "lvs1", "192.0.2.1")
	m.booted()

	before := m.traces()
	m.steps([]step{
		{"installing starts nothing", install},
		{"systemd accepts the units", checkUnits},
		{"the rules that ip_vs was given at boot are loaded", loadsRules},
		{"without a configuration the unit is skipped", skipped},
		{"it starts and serves", starts},
		{"the console runs in its sandbox", consoleStarts},
		{"the proxy runs in its sandbox", proxyStarts},
		{"a reboot brings all back", reboots},
		{"an upgrade loses nothing", upgrades},
		{"the console has kept its users", consoleSurvives},
		{"the proxy is supervised after its upgrade", proxySurvives},
		{"an upgrade of keepalived leaves the director alone", outlastsKeepalived},
		{"Debian's ipvsadm service clears nothing", keepsTable},
		{"what an ended director has left can be cleared", clears},
		{"removing leaves nothing", func(t *testing.T, m *machine) { removes(t, m, before) }},
		{"purging removes the state", purges},
	})
}

func install(t *testing.T, m *machine) {
	m.copyIn(packageFile(t, "drover_*_amd64.deb"))
	m.copyIn(packageFile(t, "drover-ipvsadm_*.deb"))
	m.run("apt-get install -y ./drover_*_amd64.deb ./drover-ipvsadm_*.deb")
	if out, _ := m.try("systemctl is-active drover drover-saved drover-realserver"); out != "inactive\ninactive\ninactive\n" {
		t.Errorf("the units are\n%s", out)
	}

	out := m.run("ipvsadm -Ln; ls /run/drover 2>&1 || true")
	if !strings.Contains(out, "size=524288") || !strings.Contains(out, "No such file") {
		t.Errorf("it is not Drover's ipvsadm, or something runs:\n%s", out)
	}
}

// loadsRules makes the ipvsadm service load its rules as at boot, from the files of Debian's package.
func loadsRules(t *testing.T, m *machine) {
	m.run("sed -i 's/AUTO=.*/AUTO=true/' /etc/default/ipvsadm; echo '-A -t 192.0.2.102:80 -s rr' >>/etc/ipvsadm.rules")
	if out := m.run("systemctl restart ipvsadm && ipvsadm -Sn"); out != "-A -t 192.0.2.102:80 -s rr\n" {
		t.Errorf("the table is\n%s", out)
	}

	m.equals("realpath /usr/sbin/ipvsadm-save", "/usr/lib/drover/ipvsadm\n")
	m.prints("PATH= /usr/sbin/ipvsadm --start-daemon backup --mcast-interface eth0 && ipvsadm -L --daemon", "backup sync daemon")
	m.run("drover datapath unload && sed -i 's/AUTO=.*/AUTO=false/' /etc/default/ipvsadm")
}

func skipped(t *testing.T, m *machine) {
	m.run("systemctl start drover") // which is no error
	if out := m.run("systemctl show -p ActiveState -p ConditionResult drover"); out != "ActiveState=inactive\nConditionResult=no\n" {
		t.Errorf("the unit is\n%s", out)
	}
}

func starts(t *testing.T, m *machine) {
	m.run("systemctl disable --now keepalived")
	m.write("/etc/keepalived/keepalived.conf", site)
	m.write("/etc/default/keepalived", `DAEMON_ARGS="-D -S 3 --dont-release-ipvs"`)
	m.run("systemctl enable --now drover")
	m.net.answers(t, vip, "rs1")
	if out := m.awaitLog("Gained quorum 1+0=1 <= 1 for VS [192.0.2.100]:tcp:80"); strings.Contains(out, `{"time"`) {
		t.Errorf("the log is not as keepalived's users know it:\n%s", out)
	}
	if out := m.run("tr '\\0' ' ' </proc/$(systemctl show -P MainPID drover)/cmdline"); !strings.Contains(out, "-D -S 3") {
		t.Errorf("DAEMON_ARGS are not heeded: %s", out)
	}
}

// byHand is what an administrator types beside the configuration.
const byHand = `ip address add 192.0.2.101/32 dev eth0
ipvsadm -A -t 192.0.2.101:80 -s wrr
ipvsadm -a -t 192.0.2.101:80 -r 192.0.2.11 -g -w 3
ipvsadm --set 900 120 300
drover tune set conn_reuse_mode 0
drover timeouts set 192.0.2.101:80 --established 2h
drover mark add --mark 7 --proto tcp --dst 192.0.2.101 --dport 443
drover acl add deny 203.0.113.66
drover save --boot`

func reboots(t *testing.T, m *machine) {
	m.run("set -e\n" + byHand)
	before := m.table()
	during := m.net.begin(vip)
	duringTyped := m.net.begin(typed)

	m.reboot()
	m.net.answers(t, vip, "rs1")
	m.net.answers(t, typed, "rs1")

	for name, l := range map[string]*load{vip: during, typed: duringTyped} {
		seen := l.end()
		if l.refused > 0 {
			t.Errorf("%s was answered before it could be served: %s", name, seen)
		}
	}

	m.booted()
	if out := m.run("systemctl is-active drover drover-saved ipvsadm"); out != "active\nactive\nactive\n" {
		t.Errorf("the units are\n%s", out)
	}

	m.awaitTable(before)
}

// table returns the machine's saved configuration and addresses, as sorted lines.
func (m *machine) table() []string {
	m.t.Helper()
	lines := strings.Split(m.run("drover save; ip -o address show dev eth0 scope global | cut -d' ' -f2-7"), "\n")
	slices.Sort(lines)
	return lines
}

// awaitTable waits for the VIP too. A client that still knows the MAC address can be served before VRRP has taken it.
func (m *machine) awaitTable(want []string) {
	m.t.Helper()

	m.wait("what is configured, before and after", func() error {
		if diff := cmp.Diff(want, m.table()); diff != "" {
			return fmt.Errorf("(-want +got):\n%s", diff)
		}
		return nil
	})
}

func upgrades(t *testing.T, m *machine) {
	m.copyIn(newer(t))
	before := m.table()
	pid := m.run("systemctl show -P MainPID drover")
	l, long := m.net.begin(vip), m.net.begin(typed)
	l.readOn(t, m.net, vip)

	proxyUpgraded := watchProxy(t, m)
	m.run("apt-get install -y ./drover_9.deb")
	m.net.answers(t, vip, "rs1")
	m.net.finish()
	proxyUpgraded()

	seen, seenTyped := l.end(), long.end()
	t.Logf("%s: %s", vip, seen)
	t.Logf("%s: %s", typed, seenTyped)
	if len(l.failed)+len(long.failed) > 0 || l.broken != nil {
		t.Error("the clients have lost something")
	}
	if m.run("systemctl show -P MainPID drover") == pid {
		t.Error("the director is still the old one")
	}

	m.awaitTable(before)
}

// traces lists the state that a package could leave behind.
func (m *machine) traces() string {
	m.t.Helper()

	return m.run(`ip -o link show | sed 's/^[0-9]*: //; s/link-netnsid.*//; s/@[^:]*//'
ip -o address show scope global | sed 's/^[0-9]*: //'
ip rule
sysctl -a 2>/dev/null | grep '^net[.]ipv[46][.]\(conf\|ip_forward\)'
cut -d' ' -f2 /proc/mounts | grep drover || true
ls -d /run/drover* 2>/dev/null || true`)
}

// movedIpvsadm makes the package as it is after Debian 12: its files are in /usr/sbin.
const movedIpvsadm = `dpkg-deb -R /var/cache/apt/archives/ipvsadm_*.deb moved && mkdir -p moved/usr && mv moved/sbin moved/usr/
sed -i 's/^Version:.*/Version: 1:2/' moved/DEBIAN/control && sed -i 's: sbin/: usr/sbin/:' moved/DEBIAN/md5sums && dpkg-deb -b moved moved.deb && `

// keepsTable runs every command with which Debian's service would clear the ip_vs table.
func keepsTable(t *testing.T, m *machine) {
	before := m.table()
	m.run("sed -i 's/AUTO=.*/AUTO=true/' /etc/default/ipvsadm")

	upgrade := "dpkg -i /var/cache/apt/archives/ipvsadm_*.deb"
	if m.net.release == debian.Bookworm {
		upgrade = movedIpvsadm + "dpkg -i moved.deb"
	}

	for _, line := range []string{
		"systemctl restart ipvsadm",
		"service ipvsadm restart",
		"/etc/init.d/ipvsadm restart",
		"systemctl stop ipvsadm",
		"apt-get purge -y ipvsadm",
		"cd /var/cache/apt/archives && apt-get install -y ./ipvsadm_*.deb",
		"apt-get remove -y drover-ipvsadm",
		"apt-get install -y ./drover-ipvsadm_*.deb",
		upgrade,
		`apt-get remove -y drover-ipvsadm && test -x /usr/sbin/ipvsadm && test -z "$(dpkg --verify ipvsadm | grep -v ' c ')"`,
		"apt-get install -y ./drover-ipvsadm_*.deb",
	} {
		m.run(line)
		if diff := cmp.Diff(before, m.table()); diff != "" {
			t.Errorf("%s (-before +after):\n%s", line, diff)
		}
	}
}

// clears runs the command from a shell, which doesn't know the unit's StateDirectory.
func clears(t *testing.T, m *machine) {
	if out := m.run("systemctl stop drover && drover director --clear"); out != "1 services removed\n" {
		t.Errorf("it says %s", out)
	}
	if out := m.run("ipvsadm -Sn | grep -c ^-A"); out != "1\n" {
		t.Errorf("%s services are left, want the one that was typed", out)
	}

	m.run("systemctl start drover")
	m.net.answers(t, vip, "rs1")
}

// left fails the test if the machine's traces differ from before.
func (m *machine) left(t *testing.T, before string) {
	t.Helper()
	if diff := cmp.Diff(before, m.traces()); diff != "" {
		t.Errorf("left on the machine (-before +after):\n%s", diff)
	}
}

func removes(t *testing.T, m *machine, before string) {
	m.run("apt-get remove -y drover drover-ipvsadm")
	m.left(t, before)
	if out := m.run("readlink -f /sbin/ipvsadm; dpkg --verify ipvsadm; ls /sbin/*distrib* 2>/dev/null || true"); out != "/usr/sbin/ipvsadm\n" {
		t.Errorf("ipvsadm is not Debian's again: %s", out)
	}
	if out := m.run("ls /etc/drover/director.saved"); out == "" {
		t.Error("what was kept for the boot went before it was purged")
	}
}

func purges(t *testing.T, m *machine) {
	m.run("apt-get purge -y drover drover-ipvsadm")
	out, err := m.try("ls -d /etc/drover /var/lib/drover* /etc/systemd/system/*/drover* /run/drover* 2>/dev/null")
	if err == nil || out != "" {
		t.Errorf("left on the disk:\n%s", out)
	}
}

// answers waits until a server answers at a VIP.
func (n *network) answers(t *testing.T, vip, server string) {
	t.Helper()

	err := poll(func() error {
		got, err := n.ask(vip)
		if err == nil && got != server {
			err = fmt.Errorf("%q answers", got)
		}
		return err
	})
	if err != nil {
		t.Fatalf("%s: want %s: %v", vip, server, err)
	}
}

// ask sends one request on a connection of its own.
func (n *network) ask(vip string) (string, error) {
	response, err := n.client(waitTimeout / 10).Get("http://" + vip + "/")
	if err != nil {
		return "", err
	}
	defer response.Body.Close()

	text, err := io.ReadAll(response.Body)
	return strings.TrimSpace(string(text)), err
}
