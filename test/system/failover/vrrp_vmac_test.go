package failover

import (
	"fmt"
	"os/exec"
	"strings"
	"testing"

	"golang.org/x/sys/unix"
)

// TestVMAC checks that a MASTER with use_vmac uses the virtual router's MAC address for its VIP and
// its adverts. It must leave the host as it was, even after a kill and a restart.
func TestVMAC(t *testing.T) {
	t.Parallel()

	d := newDuo(t)
	const mac = "00:00:5e:00:01:33"

	in := func(n string, words ...string) string {
		t.Helper()
		out, err := exec.Command("ip", append([]string{"netns", "exec", d.node(n)}, words...)...).CombinedOutput()
		if err != nil {
			return fmt.Sprintf("%v: %s", err, out)
		}
		return strings.TrimSpace(string(out))
	}

	settings := func() string {
		return in(high, "cat", "/proc/sys/net/ipv4/conf/eth0/arp_ignore", "/proc/sys/net/ipv4/conf/eth0/arp_announce")
	}
	before := settings()
	more := "version 3\n advert_int 0.1\n use_vmac\n virtual_ipaddress {\n 192.0.2.100/24\n }"
	d.start(high, "drover", more, 150)
	d.wants(duoVIP, high, "begun")

	eventually(t, limit, func() string {
		if refused, text := d.isRefused(low, duoVIP); !refused {
			return text
		}
		if text := in(low, "ip", "neigh", "show", duoVIP); !strings.Contains(text, mac) {
			return "the VIP is at " + text
		}

		return ""
	})

	if text := settings(); text != "1\n2" {
		t.Errorf("arp_ignore and arp_announce are %q", text)
	}
	if text := in(high, "ip", "route", "show", "192.0.2.0/24"); strings.Contains(text, "vrrp") {
		t.Errorf("the host's own packets go by the VMAC: %s", text)
	}

	text := in(low, "timeout", "60", "tcpdump", "-Z", "root", "-i", "eth0", "-nne", "-c", "1", "proto 112")
	if !strings.Contains(text, mac+" > 01:00:5e:00:00:12") || !strings.Contains(text, "vrid 51") {
		t.Errorf("an advert: %s", text)
	}

	d.end(high, unix.SIGKILL)
	d.start(high, "drover", strings.Replace(more, "advert_int 0.1", "advert_int 30", 1), 150) // it stays BACKUP for longer than we wait

	eventually(t, limit, func() string {
		if text := in(high, "ip", "link", "show", "vrrp.51"); !strings.Contains(text, "does not exist") {
			return "killed, and begun again as BACKUP: " + text
		}
		return ""
	})

	d.end(high, unix.SIGTERM)
	if text := settings(); text != before {
		t.Errorf("arp_ignore and arp_announce are %q, and were %q", text, before)
	}
}
