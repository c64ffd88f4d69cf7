package system

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/test/manual"
	"github.com/drover-lvs/drover/test/tier"
)

// play types a transcript, written as in the guide.
func (r *reader) play(transcript string) {
	for _, c := range (fence{manual.Block{Lines: strings.Split(strings.TrimSpace(transcript), "\n")}}).commands() {
		r.do(c)
	}
}

// TestRealserverProblems holds the status against what the router learns by ARP.
func TestRealserverProblems(t *testing.T) {
	t.Parallel()

	newReader(t).play(`
# drover lab up --family v4
director# ip address del 192.0.2.100/32 dev eth0
rs1# sysctl -qw net.ipv4.conf.all.arp_ignore=0 net.ipv4.conf.eth0.arp_ignore=1
rs1# drover realserver status
Real server
...
rs1# sysctl -qw net.ipv4.conf.all.arp_ignore=1 net.ipv4.conf.eth0.arp_ignore=3
client# curl -s http://192.0.2.100/
rs1: client 203.0.113.10:40000, address 192.0.2.100:80
rs1# sysctl -qw net.ipv4.conf.all.arp_announce=0 net.ipv4.conf.eth0.arp_announce=0
rs1# drover realserver status | grep sysctl | tee fix
  sysctl -w net.ipv4.conf.all.arp_ignore=1 net/ipv4/conf/eth0/arp_ignore=1
  sysctl -w net.ipv4.conf.all.arp_announce=2
rs1# sh fix > /dev/null; drover realserver status
Real server
...
rs2# ip address del 192.0.2.100/32 dev lo
rs2# drover realserver status
Problem: 192.0.2.100 is no longer on lo, so its clients get no answer. Run:
  ip address add 192.0.2.100/32 dev lo
...
rs3# ip address add 192.0.2.100/32 dev eth0
rs3# drover realserver status
...
  ip address delete 192.0.2.100/32 dev eth0
...`)
}

func TestSlowAdviceWithoutDirector(t *testing.T) {
	tier.Slow(t)
	t.Parallel()

	r := newReader(t)
	r.play(`
# drover lab up --family v4
director# drover status 2>&1 | grep -o 'ipvsadm -Ln'
ipvsadm -Ln
director# ip link set eth0 down
director# ipvsadm -A -t 192.0.2.100:80
Can't initialize ipvs: no interface is up with a global address: give one an address, or first run "drover datapath load --interface NAME"
exit 2
director# drover datapath load --interface eth0 --connections 1024 > /dev/null 2>&1
director# ipvsadm -A -t 192.0.2.100:80
director# ip link set lo down
director# drover datapath status
Data path: 2 problems
  ! eth0 is down: check its cable, or run ip link set eth0 up
  ! lo is down or has lost its hook, which local clients and tunnels need: run
    drover datapath load
...
director# ip link set eth0 up && drover datapath load > /dev/null
director# drover datapath status | grep -E '^Data|^Maps|masq_in'
Data path: OK
Maps
  forward  masq_in  0  to a server by NAT`)
}

// TestSlowLostHook: the director puts a hook back by itself. If it can't, the checks still pass, so
// only the verdict can say why clients get no answer.
func TestSlowLostHook(t *testing.T) {
	tier.Slow(t)
	t.Parallel()

	r := newReader(t)
	r.play("# drover lab up --family v4")
	r.save("one.conf", []string{"virtual_server 192.0.2.100 80 {", "protocol TCP", "lb_algo rr", "lb_kind DR", "real_server 192.0.2.11 80 {", "}", "}"})

	const verdict = "director# drover status --json | jq -c '[.verdict.problems[]?.code]'"
	r.play(fmt.Sprintf(`
director# drover director --log-console --use-file one.conf &
client# curl -s http://192.0.2.100/ | cut -d: -f1
rs1
director# ip link add br7 up type bridge && drover datapath load -i br7 > /dev/null && ip link del br7
director# mv %[1]s/program_drover_tc %[1]s/program_away
director# tc qdisc del dev eth0 clsact 2> /dev/null || rm %[1]s/hook_in_*
client# curl -s http://192.0.2.100/
exit 7
%[2]s
["hook_lost","interface_deleted"]
director# mv %[1]s/program_away %[1]s/program_drover_tc
client# curl -s http://192.0.2.100/ | cut -d: -f1
rs1
director# drover datapath load > /dev/null
%[2]s
[]`, fmt.Sprint("/run/drover/bpf/", r.cookie(lab.Director)), verdict))
}

// TestSlowIpvsadmRepairs: without a director, even a listing gives an interface its hook back.
func TestSlowIpvsadmRepairs(t *testing.T) {
	tier.Slow(t)
	t.Parallel()

	newReader(t).play(`
# drover lab up --family v4
director# (ipvsadm -A -t 192.0.2.100:80 && ipvsadm -a -t 192.0.2.100:80 -r 192.0.2.11) 2> /dev/null
director# ip link add br0 up type bridge && ip address flush eth0 && ip link set eth0 master br0
director# ip address add 192.0.2.1/24 dev br0 && ip address add 192.0.2.100/32 dev br0
director# ipvsadm -Ln > /dev/null
drover: data path attached to br0 (TC)
client# curl -s http://192.0.2.100/ | cut -d: -f1
rs1`)
}

func TestLabDownRemovesFilesOfDaemons(t *testing.T) {
	t.Parallel()

	r := newReader(t)
	r.play("# drover lab up --family v4")

	stays := map[string]bool{}
	for name, foreign := range map[string]bool{"director_%d.json.aside-1": false, "agent_%d.sock": false, "director_%d0000.json": true} {
		path := filepath.Join(runFolder, fmt.Sprintf(name, r.cookie(lab.Director)))
		if err := os.WriteFile(path, nil, 0o600); err != nil {
			t.Fatal(err)
		}
		stays[path] = foreign
	}

	newCluster(t, lab.Config{Family: lab.V4}) // it goes last, and takes the empty folder along
	r.play("# drover lab down")

	for path, want := range stays {
		if stayed := os.Remove(path) == nil; stayed != want {
			t.Errorf("%s: stayed %t, want %t", path, stayed, want)
		}
	}
}

// TestSlowPairAtTheShell checks what needs running directors: completion, a user who is not root, and the lab's status.
func TestSlowPairAtTheShell(t *testing.T) {
	tier.Slow(t)
	t.Parallel()

	r := newReader(t)
	r.save("pool.conf", []string{"virtual_server 192.0.2.100 80 {", "protocol TCP", "lb_algo rr", "lb_kind DR", "protocol TCP", "real_server 192.0.2.11 80 {", "}", "}"})
	r.play("# drover lab up --family v4 --directors 2 --config pool.conf")

	for line, want := range map[string]string{
		"failover ''":                        "VI_4",
		"timeouts set ''":                    "tcp/192.0.2.100:80",
		"drain 192.0.2.100:80 ''":            "192.0.2.11:80",
		"server disable ''":                  "192.0.2.11",
		"ipvsadm -D -t ''":                   "192.0.2.100:80",
		"ipvsadm -d -t 192.0.2.100:80 -r ''": "192.0.2.11:80",
		"lab exec --name " + r.lab + " d":    "director1\ndirector2",
	} {
		r.play("director1# drover __complete " + line + " 2> /dev/null\n" + want + "\n:4")
	}

	r.play(`
director1# setpriv --reuid 65534 --regid 65534 --clear-groups drover status
drover: permission denied: "drover status" needs root; try sudo
exit 1
# drover lab stop director1
# drover lab status | grep 'director[12]'
├─ director1 eth0  02:00:00:00:02:01  192.0.2.1  no VIP
├─ director2 eth0  02:00:00:00:02:02  192.0.2.2  VIP as MASTER
director2  drover  pid 1  running
director1  drover  -  stopped
director1# ip address add 192.0.2.100/32 dev eth0
# drover lab status
...
Problem: director1 and director2 both hold 192.0.2.100: see drover vrrp there`)
}
