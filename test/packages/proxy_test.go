//go:build packages

package packages

import (
	"fmt"
	"strings"
	"testing"
)

const (
	proxyAddress = "192.0.2.1:81"
	proxyPID     = "systemctl show -P MainPID drover-proxy"
	proxySite    = `drover {
    pool web {
        real_server 192.0.2.11 80
        real_server 192.0.2.12 80
    }
    site * {
        listen 81
        pool web
    }
}
`
)

func proxyStarts(t *testing.T, m *machine) {
	proxyRuns(t, m)
	m.run("systemd-analyze security --threshold=20 drover-proxy")
}

// proxyRuns follows the advice about a file that only root can read.
func proxyRuns(t *testing.T, m *machine) {
	m.write("/etc/proxy.conf", proxySite)
	m.write("/etc/default/drover-proxy", `PROXY_ARGS="-f /etc/proxy.conf"`)
	m.prints("chmod 600 /etc/proxy.conf; systemctl start drover-proxy; journalctl --sync; journalctl -u drover-proxy", "chgrp drover-proxy")
	m.run("chgrp drover-proxy /etc/proxy.conf && chmod g+r /etc/proxy.conf && systemctl enable --now drover-proxy")
	m.equals("drover server disable 192.0.2.12 --service web", "192.0.2.12:80 of pool web: disabled\n")
	m.run("systemctl reload drover-proxy")
	m.net.answers(t, proxyAddress, "rs1")
	m.prints("grep -E '^(CapEff|CapBnd|NoNewPrivs|Seccomp):' /proc/$("+proxyPID+")/status | xargs",
		"CapEff: 0000000000000400 CapBnd: 0000000000000400 NoNewPrivs: 1 Seccomp: 2")
}

// watchProxy puts load on the proxy. The function that it returns checks the outcome of an upgrade.
func watchProxy(t *testing.T, m *machine) (check func()) {
	m.net.answers(t, proxyAddress, "rs1")
	pid := m.run(proxyPID)
	l := m.net.begin(proxyAddress)
	l.readOn(t, m.net, proxyAddress)

	return func() {
		t.Logf("%s: %s", proxyAddress, l.end())
		if len(l.failed) > 0 || l.broken != nil {
			t.Error("the proxy's clients have lost something")
		}
		if m.run(proxyPID) == pid {
			t.Error("the proxy is still the old one")
		}

		m.wait("the old proxy has ended", func() error {
			_, err := m.try("test ! -e /proc/" + pid)
			return err
		})
	}
}

func proxySurvives(t *testing.T, m *machine) {
	m.equals("readlink /proc/$("+proxyPID+")/exe; systemctl show -P NRestarts drover-proxy", "/usr/sbin/drover\n0\n")
	m.prints("drover status", "override: disabled by root")

	// The new process dies while the old one still has a client.
	m.run(`systemd-run --quiet --unit slow-client bash -c 'exec 3<>/dev/tcp/127.0.0.1/81; printf "GET / HTTP/1.1\r\n" >&3; cat <&3'`)
	m.run("drover proxy upgrade && systemctl kill --signal KILL --kill-whom main drover-proxy")
	m.wait("systemd has restarted the proxy", func() error {
		if out, _ := m.try("systemctl show -P NRestarts drover-proxy; systemctl is-active drover-proxy"); out != "1\nactive\n" {
			return fmt.Errorf("it is %s", strings.Fields(out))
		}
		return nil
	})
	m.net.answers(t, proxyAddress, "rs1")
}
