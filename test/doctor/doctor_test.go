//go:build kernel61

package doctor

import (
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/sys/sysctl"
	"github.com/drover-lvs/drover/test/links"
)

func instance(id, priority int, vip, more string) string {
	return fmt.Sprintf("vrrp_instance VI_%d {\ninterface eth0\nvirtual_router_id %[1]d\npriority %d\nvirtual_ipaddress {\n%s\n}\n%s\n}\n",
		id, priority, vip, more)
}

func service(address, kind, path string, servers ...string) string {
	text := "virtual_server " + address + " {\nlb_algo rr\nlb_kind " + kind + "\nprotocol TCP\ndelay_loop 3\n"
	for _, s := range servers {
		text += "real_server " + s + " 80 {\nHTTP_GET {\nconnect_timeout 20\nurl {\npath " + path + "\n}\n}\n}\n"
	}
	return text + "}\n"
}

func password(text string) string {
	return "authentication {\nauth_type PASS\nauth_pass " + text + "\n}"
}

var direct = service("192.0.2.100 80", "DR", "/", "192.0.2.11", "192.0.2.12")

// dump prints what the doctor must not change. It leaves out counters and caches, which keepalived's checks change.
const dump = `cut -d' ' -f1 /proc/modules | sort; ip -4 -o address; ip -4 route list table all; ip -o link; ipvsadm -Sn; cat /proc/mounts /proc/net/igmp
ls -R /sys/fs/bpf /run /etc; cd /proc/sys/net/ipv4; grep -r . conf/all conf/eth0 conf/lo vs`

func TestWithoutTheModule(t *testing.T) {
	s := &site{links.Nodes{T: t}}
	before := s.must("", "", "cut", "-d ", "-f1", "/proc/modules")

	output, exit := s.Exec("", "", "drover", "doctor")
	if exit != 3 || !strings.Contains(output, "modprobe ip_vs") {
		t.Errorf("status %d: %s", exit, output)
	}
	if diff := cmp.Diff(before, s.must("", "", "cut", "-d ", "-f1", "/proc/modules")); diff != "" {
		t.Errorf("modules (-before +after):\n%s", diff)
	}

	s.must("", "", "modprobe", "ip_vs")
	if output, exit := s.Exec("", "", "drover", "doctor"); exit != 3 || !strings.Contains(output, "/proc/net/ip_vs is empty") {
		t.Errorf("status %d: %s", exit, output)
	}
}

// TestHealthy runs before the other sites, because they load modules.
func TestHealthy(t *testing.T) {
	s := newSite(t, "a")
	s.Sysctl("lvs1", "vs/expire_nodest_conn", "1")
	s.keepalived("lvs1", "global_defs {\nvrrp_cpu_affinity 0\n}\n"+instance(51, 150, "192.0.2.100\n192.0.2.101", "")+direct+service("192.0.2.101 80", "NAT", "/", "198.51.100.13"))
	s.expect("rs1", "", "--vip", "192.0.2.100:80")
	s.awaitVIP("lvs1", "192.0.2.101")

	for _, address := range []string{"192.0.2.100:80", "192.0.2.100:80", "192.0.2.101:80"} {
		s.in("router", func() error {
			conn, err := net.DialTimeout("tcp", address, time.Minute)
			if err == nil {
				t.Cleanup(func() { conn.Close() })
			}
			return err
		})
	}

	before := s.must("lvs1", "", "sh", "-c", dump)
	r := s.expect("lvs1", "", "--fix", "--yes")
	if diff := cmp.Diff(before, s.must("lvs1", "", "sh", "-c", dump)); diff != "" {
		t.Errorf("the machine has changed (-before +after):\n%s", diff)
	}

	want := "move_keyword move_tune"
	if release, _ := sysctl.Get("kernel/osrelease"); strings.HasPrefix(release, "5.") {
		want = "move_kernel " + want
	}
	if got := fmt.Sprint(r.Roles, r.Services, r.Servers, r.Instances, " ", codes(r.Moving)); got != "[ip_vs keepalived] 2 3 1 "+want {
		t.Errorf("got %s; not examined: %v", got, r.NotExamined)
	}
}

func TestMistakesOnServers(t *testing.T) {
	s := newSite(t, "b")
	s.IP("rs1", "address delete 192.0.2.100/32 dev lo\n")
	s.Sysctl("rs2", "conf/all/arp_ignore", "0")
	s.IP("rs3", "route delete default\n")
	s.keepalived("lvs1", instance(51, 150, "192.0.2.100\n192.0.2.101", password("one"))+direct+
		service("192.0.2.101 80", "NAT", "/", "198.51.100.13")+service("192.0.2.101 81", "NAT", "/testurl/test.jsp", "198.51.100.13"))
	s.keepalived("lvs2", instance(51, 100, "192.0.2.101", password("two")))
	s.awaitVIP("lvs1", "192.0.2.100")
	s.awaitVIP("lvs2", "192.0.2.101")
	s.expect("lvs1", "check_wrong nat_gateway server_answers_arp server_lacks_vip vrrp_setting_differs")

	// Source NAT cures rs3 under ip_vs, and would not under Drover.
	s.Sysctl("lvs1", "vs/conntrack", "1")
	s.must("lvs1", "table ip nat {\nchain out {\ntype nat hook postrouting priority 100\nip daddr 198.51.100.0/24 masquerade\n}\n}\n", "nft", "-f", "-")
	r := s.expect("lvs1", "check_wrong server_answers_arp server_lacks_vip vrrp_setting_differs")
	got := codes(r.Moving)
	if !strings.Contains(got, "move_firewall") || !strings.Contains(got, "move_sysctl") {
		t.Errorf("on a move: %s", got)
	}

	s.expect("rs2", "answers_arp")
	s.must("rs1", "y\n", "drover", "doctor", "--vip", "192.0.2.100:80", "--fix")
	s.awaitVIP("rs1", "192.0.2.100")
}

func TestMistakesInVRRP(t *testing.T) {
	const script = "vrrp_script web {\nscript /bin/false\ninterval 5\nweight -5\ninit_fail\nuser root\n}\n"
	s := newSite(t, "c")
	s.must("lvs2", "table ip site {\nchain in {\ntype filter hook input priority 0\nip protocol 112 drop\n}\n}\n", "nft", "-f", "-")
	s.keepalived("lvs1", script+instance(51, 150, "192.0.2.100", "strict_mode")+instance(52, 50, "192.0.2.102", "")+
		instance(53, 150, "192.0.2.103", "track_script {\nweb\n}")+instance(54, 150, "192.0.2.104", "state MASTER\nnopreempt")+direct)
	s.keepalived("lvs2", instance(52, 200, "192.0.2.200", "")+instance(54, 100, "192.0.2.104", ""))
	s.awaitVIP("lvs1", "192.0.2.103")
	s.awaitVIP("lvs2", "192.0.2.104")
	s.expect("lvs1", "nopreempt_ignored router_id_taken track_weight_too_small vrrp_adverts_lost vrrp_strict_blocks")

	s.in("router", func() error { // the doctor's claim about vrrp_strict
		if conn, err := net.DialTimeout("tcp", "192.0.2.100:80", time.Second); err == nil {
			t.Error("a client got through in strict mode")
			return conn.Close()
		}
		return nil
	})
}
