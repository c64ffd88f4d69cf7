//go:build lamp

package lamp

import (
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/lab/lamp"
)

// answeringPorts prints the ports of the VIPs that accept or refuse a connection or a datagram.
const answeringPorts = `for vip in 100 101 102; do
    for port in tcp:{22,80,443,3306,3307,7420,7421,8443,8850,8851} udp:9; do
        { timeout 3 bash -c "exec 3<>/dev/${port%:*}/192.0.2.$vip/${port#*:}; [ $port != udp:9 ] || { echo >&3; read <&3; }" 2>/dev/null &&
            echo $vip:$port || [ $? = 124 ] || echo $vip:$port; } &
    done
done | sort | xargs`

// guideFirewall is the stricter firewall of docs/guide/deploy.md, for README's site.
const guideFirewall = `nft -f - <<'END'
define machines = { 192.0.2.11, 192.0.2.12, 192.0.2.13 }
define directors = { 192.0.2.11, 192.0.2.12 }
table inet owner {
    chain input {
        type filter hook input priority 0; policy drop
        ct state established,related accept
        iif lo accept
        tcp dport { 22, 80, 8443 } accept
        ip saddr $machines tcp dport { 3306, 3307, 7420, 7421 } accept
        ip saddr $directors tcp dport { 8850, 8851 } accept
        ip saddr $directors udp dport 8849 accept
        ip saddr $directors ip protocol 112 accept
    }
}
END`

// expectClosed checks that a visitor gets an answer from exactly these ports of the VIPs.
func expectClosed(t *testing.T, s lamp.Site, want string) {
	t.Helper()
	if got := strings.TrimSpace(run(t, s, lab.Client, answeringPorts)); got != want {
		t.Errorf("a visitor reaches %q, want %q", got, want)
	}
}

// expectDoctorSeesOpenPorts empties the filter of the MASTER. The doctor, and so the proof, must fail until it is back.
func expectDoctorSeesOpenPorts(t *testing.T, s lamp.Site) {
	t.Helper()
	expectText(t, run(t, s, "rs1", "nft flush chain inet drover_vrrp in; ! drover doctor --json"), `(?s)site_not_closed.*TCP 22, `)
	run(t, s, "rs1", "nft flush ruleset; drover acl flush")
	awaitSuccess(t, s, "rs1", "drover doctor")
}

// expectOnlyRedirects checks that a visitor who claims to be the proxy gets no page from port 80.
func expectOnlyRedirects(t *testing.T, s lamp.Site) {
	t.Helper()

	expectText(t, run(t, s, lab.Client, `for at in 192.0.2.100 192.0.2.12; do
    for host in blog.example.test health.drover.invalid; do
        for target in /index.php http://$host/index.php; do
            curl -s -o /dev/null -w '%{http_code},' --request-target $target -H "Host: $host" \
                -H 'X-Forwarded-Proto: https' -H 'X-Forwarded-For: 127.0.0.1' $at
        done
    done
done`), `^(308,){8}$`)
}
