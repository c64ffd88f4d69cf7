//go:build packages

package packages

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// watched has a MASTER with scripts, a sync group with IPv6, a FAULT, and a BACKUP whose first wait
// outlasts the test. It has no virtual servers, because keepalived would load ip_vs into the host's
// kernel.
const watched = `global_defs {
    router_id lvs1
    script_user root
    enable_script_security
}
vrrp_script good {
    script /usr/bin/true
    interval 600
}
vrrp_script bad {
    script /usr/bin/false
    interval 600
}
vrrp_script unused {
    script /usr/bin/true
}
vrrp_sync_group both {
    group {
        four
        six
    }
}
`

func watchedInstance(name string, vrid int, vips, more string) string {
	return fmt.Sprintf("vrrp_instance %s {\ninterface eth0\nvirtual_router_id %d\nvirtual_ipaddress {\n%s\n}\n%s\n}\n",
		name, vrid, vips, more)
}

// TestMonitoring follows README on a host with keepalived, snmpd and an exporter. The monitoring
// data stays the same, also after keepalived's package is removed. The exporter is a stand-in of
// our own: see scrape.
func TestMonitoring(t *testing.T) { onEachRelease(t, "s", testMonitoring) }

func testMonitoring(t *testing.T, n *network) {
	m := newMachine(t, n, "lvs1", "192.0.2.1", "snmpd", "snmp")
	m.booted()
	m.write("/etc/snmp/snmpd.conf", "master agentx\nagentaddress udp:127.0.0.1:161\nrocommunity public 127.0.0.1")
	m.write("/etc/default/keepalived", `DAEMON_ARGS="-x"`)

	m.write("/etc/keepalived/keepalived.conf", watched+
		watchedInstance("web", 51, vip+"/24", "priority 150\ntrack_script {\ngood\nbad weight -20\n}\nvirtual_ipaddress_excluded {\n"+typed+"\n}")+
		watchedInstance("four", 52, "192.0.2.102", "")+watchedInstance("six", 53, "fe80::100\n2001:db8::100/64", "version 3")+
		watchedInstance("broken", 54, "192.0.2.104", "track_script {\nbad\n}")+watchedInstance("spare", 55, "192.0.2.105", "advert_int 255"))

	m.run("systemctl restart snmpd && systemctl start keepalived")
	var before []string
	m.wait("keepalived has settled", func() (err error) {
		before, err = m.monitored()
		masters := strings.Count(strings.Join(before, "\n"), "State = MASTER")
		if err == nil && masters != 3 {
			err = fmt.Errorf("%d instances are MASTER", masters)
		}
		if err == nil { // again, because SNMP was read before the last one settled
			before, err = m.monitored()
		}

		return err
	})

	t.Logf("%d values", len(before))
	same := func(_ *testing.T, m *machine) {
		m.wait("the monitoring data", func() error {
			after, err := m.monitored()
			if diff := cmp.Diff(before, after); err == nil && diff != "" {
				return fmt.Errorf("(-keepalived +now):\n%s", diff)
			}
			return err
		})
	}

	m.steps([]step{
		{"README's commands change nothing", func(t *testing.T, m *machine) {
			m.followReadme()
			m.equals("realpath /proc/$(cat /run/keepalived.pid)/exe /usr/sbin/keepalived", "/usr/sbin/drover\n/usr/sbin/keepalived\n")
			same(t, m)
		}},
		{"a unit that wants a masked keepalived leaves Drover alone", func(_ *testing.T, m *machine) {
			pid := m.run(directorPID)
			m.run("systemctl mask keepalived && systemd-run --wait -p Wants=keepalived.service true && systemctl unmask keepalived")
			m.equals(directorPID, pid)
		}},
		{"the removal of keepalived changes nothing", func(t *testing.T, m *machine) {
			m.run(repackKeepalived + " && apt-get remove -y keepalived")
			m.prints("keepalived -v", "this is Drover")
			m.prints("keepalived -t", "0 errors")
			same(t, m)
		}},
		{"the guide's drop-in names the process keepalived", func(t *testing.T, m *machine) {
			m.write("/run/systemd/system/drover.service.d/name.conf", commandsOf(t, "docs/guide/prometheus.md", "Keep your exporter"))
			m.run("systemctl daemon-reload && systemctl restart drover")
			m.equals("pgrep -x keepalived; pidof keepalived", strings.Repeat(m.run(directorPID), 2))
			same(t, m)
		}},
		{"keepalived's package takes its name back", func(t *testing.T, m *machine) {
			m.run("systemctl stop drover && test ! -e /run/keepalived.pid && dpkg -i keepalived.deb && systemctl start keepalived")
			m.equals("realpath /usr/sbin/keepalived", "/usr/sbin/keepalived\n")
			same(t, m)
		}},
		{"no link is left", func(_ *testing.T, m *machine) {
			m.run("dpkg -r keepalived && test -L /usr/sbin/keepalived && dpkg -r drover-ipvsadm && test ! -L /usr/sbin/keepalived")
		}},
	})
}

// repackKeepalived makes keepalived.deb of the installed program and its unit, because the machine has no network.
const repackKeepalived = `mkdir -p k/DEBIAN && cp --parents $(dpkg -L keepalived | grep 'sbin/keepalived$\|keepalived.service$') k &&
dpkg -s keepalived | grep '^\(Package\|Version\|Architecture\|Maintainer\|Description\):' >k/DEBIAN/control && dpkg-deb -b k keepalived.deb`

// columns are the parts of the MIBs that monitoring reads.
var columns = map[string][]string{
	".1.3.6.1.4.1.9586.100.5.2": { // KEEPALIVED-MIB
		"1.1.2", "1.1.3", "2.1.2", // sync groups: name, state, members
		"3.1.2", "3.1.3", "3.1.4", "3.1.7", "3.1.8", "3.1.9", "3.1.10", // instances: name, VRID, state, priorities, VIPs set, interface
		"6.1.3", "6.1.5", "6.1.10", // addresses: value, mask, status
		"9.1.2", "9.1.6", // scripts: name, result
	},
	".1.3.6.1.2.1.68.1":    {"3.1.3", "3.1.5", "4.1.2"}, // RFC 2787: state, priority, addresses
	".1.3.6.1.2.1.207.1.1": {"1.1.6", "1.1.7", "2.1.2"}, // RFC 6527: the same
}

// laterInstance matches the rows of RFC 2787's vrrpOperTable after the first. Only Drover has them:
// see docs/guide/snmp.md.
var laterInstance = regexp.MustCompile(`^\.1\.3\.6\.1\.2\.1\.68\.1\.3\.1\.\d+\.\d+\.5[2-5] `)

// monitored returns what snmpwalk and the exporter read. It fails if a column is empty.
func (m *machine) monitored() ([]string, error) {
	var oids []string
	for _, mib := range slices.Sorted(maps.Keys(columns)) {
		for _, column := range columns[mib] {
			oids = append(oids, mib+"."+column)
		}
	}

	walk, err := m.try("set -e; for oid in " + strings.Join(oids, " ") + "; do snmpwalk -v2c -c public -On 127.0.0.1 $oid; done")
	if err != nil || strings.Contains(walk, "No Such") {
		return nil, errors.Join(fmt.Errorf("snmpwalk:\n%s", walk), err)
	}

	scraped, err := m.scrape()
	return append(slices.DeleteFunc(strings.Split(walk, "\n"), laterInstance.MatchString), scraped...), err
}
