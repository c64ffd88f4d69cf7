//go:build kernel61

package ipvs

import (
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// TestAdoptionOfMarkInGroup: keepalived lists the DR servers of a group's fwmark without their port.
func TestAdoptionOfMarkInGroup(t *testing.T) {
	s := newCluster(t)
	s.expect("lvs1", "nft 'add table ip t; add chain ip t c { type filter hook prerouting priority -150; }; add rule ip t c ip daddr 192.0.2.100 mark set 9'", 0, "")
	s.configure("lvs1", instance(100)+"virtual_server_group G {\nfwmark 9\n192.0.2.101 80\n}\n"+strings.Replace(direct, "192.0.2.100 80", "group G", 1))

	stop := s.keepalived("lvs1", "--dont-release-ipvs")
	s.awaitOutput("lvs1", "ipvsadm -Sn | wc -l", "6")
	open := s.visit("192.0.2.100", 10)
	before := s.rules("lvs1")
	stop(syscall.SIGTERM)
	s.director("lvs1")
	s.awaitOutput("lvs1", "ip -4 address", "192.0.2.100/")
	if diff := cmp.Diff(before, s.rules("lvs1")); diff != "" {
		t.Errorf("(-keepalived +Drover):\n%s", diff)
	}

	s.stillServed("under Drover", open)
}

// TestIPVLAN pairs a director with keepalived. Both must have the same interfaces and addresses.
func TestIPVLAN(t *testing.T) {
	const addresses = "ip -o -4 address | awk '$2 != \"lo\" && $2 != \"eth1\" { print $2, $4 }' | xargs"
	s := newCluster(t)
	file := func(priority int, lines string) string {
		return strings.Replace(instance(priority), "advert_int 2", "advert_int 2\n"+lines, 1) + direct
	}
	s.configure("lvs1", file(100, "use_ipvlan 192.0.2.5"))
	s.configure("lvs2", file(150, "use_ipvlan 192.0.2.6"))
	stopPeer := s.keepalived("lvs2")
	s.awaitOutput("lvs2", addresses, "eth0 192.0.2.2/24 eth0 192.0.2.100/32 vrrp.51 192.0.2.6/32\n")
	stop := s.director("lvs1")
	s.awaitOutput("lvs1", "drover status --json", `"from": "192.0.2.6"`)
	s.awaitOutput("lvs1", addresses, "eth0 192.0.2.1/24 vrrp.51 192.0.2.5/32\n")

	stopPeer(syscall.SIGTERM)
	s.awaitOutput("lvs1", addresses, "eth0 192.0.2.1/24 eth0 192.0.2.100/32 vrrp.51 192.0.2.5/32\n")
	open := s.visit("192.0.2.100", 4)
	s.serve("lvs1", ":81")
	s.awaitOutput("client", "wget -qO- http://192.0.2.5:81/", "lvs1")

	stop(syscall.SIGKILL)
	s.configure("lvs1", strings.Replace(file(100, "use_ipvlan v0 192.0.2.1"), "192.0.2.100\n", "192.0.2.100 dev v0\n", 1))
	stop = s.director("lvs1")
	s.awaitOutput("lvs1", addresses, "eth0 192.0.2.1/24 v0 192.0.2.1/32 v0 192.0.2.100/32\n")
	s.stillServed("after a restart with another name", open)
	stop(syscall.SIGTERM)
	s.awaitOutput("lvs1", addresses+"; ip -o link show type ipvlan | wc -l", "eth0 192.0.2.1/24\n0\n")
}

// TestProcessKeywords starts keepalived and then a director outside the namespace that their file
// names. Each script says whether it sees an address, and its nice value.
func TestProcessKeywords(t *testing.T) {
	s := newCluster(t)
	script := s.file("script", "")
	calls := s.file("calls", "")
	pid := "/run/keepalived/" + s.Prefix + "lvs1/keepalived_one.pid"

	s.check(os.WriteFile(script, []byte("#!/bin/sh\necho $1 $(ip -o -4 address | grep -c \" $2/\") nice $(cut -d' ' -f19 /proc/$$/stat) >>"+calls+"\n"), 0o755))
	s.configure("", fmt.Sprintf("net_namespace %slvs1\ninstance one\nglobal_defs {\nscript_user root\nrs_init_notifies\nvrrp_priority -5\nvrrp_no_swap\n"+
		"startup_script \"%s start 192.0.2.1\"\nshutdown_script \"%[2]s stop 192.0.2.100\"\n}\n", s.Prefix, script)+
		strings.Replace(instance(100), "advert_int 2", "advert_int 2\nnotify_master \""+script+" master 192.0.2.100\"", 1)+
		strings.NewReplacer("alpha\n", "", "weight 1", "notify_up \""+script+" up 192.0.2.1\"").Replace(service("192.0.2.100", "DR", "192.0.2.11")))

	for _, daemon := range [][]string{{"keepalived"}, append([]string{"drover", "director"}, onIPVS()...)} {
		stop := s.start("", append(daemon, "-nlf", s.file("", ".conf"))...)
		s.awaitOutput("", "cat "+calls, "master")
		s.visit("192.0.2.100", 1)
		s.expect("", "cat /proc/$(cat "+pid+")/comm", 0, daemon[0])
		if daemon[0] == "drover" {
			s.expect("", "drover status", 1, "ip netns exec "+s.Prefix+"lvs1 drover status")
			s.expect("", "MAINPID=$(cat "+pid+") drover reload", 0, "is in force")
			s.expect("", "drover config check "+s.file("", ".conf"), 6, "0 errors, 0 warnings")
			s.expect("lvs1", "drover ipvsadm -Sn", 0, "-r 192.0.2.11:80")
		}

		stop(syscall.SIGTERM)
		s.expect("", "xargs <"+calls+" && rm "+calls+" && ! test -e "+pid, 0, "start 1 nice 0 up 1 nice 0 master 1 nice 0 stop 0 nice 0\n")
	}
}
