//go:build packages

package packages

import "testing"

// checkUnits has the release's own systemd read the units.
func checkUnits(_ *testing.T, m *machine) {
	m.equals("cd /usr/lib/systemd/system && systemd-analyze verify --man=no drover*.service ipvsadm.service", "")
	m.equals("systemctl show -P OOMPolicy drover; systemctl show -P OOMPolicy drover-agent", "continue\ncontinue\n")
	m.equals("systemctl is-enabled ipvsadm", "enabled\n") // as Debian's was
}

// outlastsKeepalived runs the scripts that an upgrade of Debian's keepalived runs.
func outlastsKeepalived(_ *testing.T, m *machine) {
	before := m.run(directorPID)
	m.run("dpkg-reconfigure keepalived")
	m.equals(directorPID, before)
}

// replacesKeepalived starts each of the two while the other runs, and is slow to stop.
func replacesKeepalived(_ *testing.T, m *machine) {
	for _, unit := range []string{"drover", "keepalived"} {
		m.write("/run/systemd/system/"+unit+".service.d/order.conf", "[Service]\n"+
			"ExecStartPre=/bin/sh -c 'echo start %N >>/tmp/order'\nExecStopPost=/bin/sh -c 'sleep 0.5; echo stopped %N >>/tmp/order'")
	}
	m.run("systemctl daemon-reload && systemctl start keepalived && systemctl start drover")
	m.equals("cat /tmp/order", "stopped drover\nstart keepalived\nstopped keepalived\nstart drover\n")
}
