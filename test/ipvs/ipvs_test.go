//go:build kernel61

package ipvs

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/ipvs"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/sys/sysctl"
	"github.com/drover-lvs/drover/test/madeup"
)

func oldKernel() bool {
	release, _ := sysctl.Get("kernel/osrelease")
	return strings.HasPrefix(release, "5.")
}

// onIPVS returns the flags that a director on an empty table needs to use ip_vs.
func onIPVS() []string {
	if oldKernel() {
		return nil
	}
	return []string{"--data-path", "ip_vs"}
}

func instance(priority int) string {
	return fmt.Sprintf("vrrp_instance VI {\ninterface eth0\nvirtual_router_id 51\nadvert_int 2\npriority %d\nvirtual_ipaddress {\n192.0.2.100\n}\n}\n", priority)
}

func service(vip, kind string, servers ...string) string {
	text := "virtual_server " + vip + " 80 {\nlb_algo wrr\nlb_kind " + kind + "\nprotocol TCP\ndelay_loop 2\nalpha\n"
	for _, s := range servers {
		text += "real_server " + s + " 80 {\nweight 1\nHTTP_GET {\nconnect_timeout 30\nurl {\npath /\n}\n}\n}\n"
	}
	return text + "}\n"
}

var direct = service("192.0.2.100", "DR", "192.0.2.11", "192.0.2.12")

// TestCommands runs first, so that Drover has to load the module.
func TestCommands(t *testing.T) {
	s := newSite(t, "real", "drover")
	if oldKernel() {
		s.expect("drover", "drover datapath load --data-path bpf", 1, "the kernel lacks")
		s.expect("drover", "drover ipvsadm -A -f 9", 0, "the data path is ip_vs, because the kernel lacks")
	} else {
		s.expect("drover", "drover datapath load --data-path ip_vs && drover ipvsadm -A -f 9", 0, "ip_vs, because it was chosen by hand")
	}

	s.expect("real", "ipvsadm -A -f 9", 0, "")
	const rules = `-A -t 192.0.2.100:80 -s wrr -p 50 -M 255.255.255.0
-a -t 192.0.2.100:80 -r 192.0.2.11 -g -w 3 -x 100 -y 10
-a -t 192.0.2.100:80 -r 192.0.2.12 -i --tun-type gue --tun-port 6080
-A -u 192.0.2.100:5060 -s sh -b sh-port -p 30 --pe sip -o
-A -t [2001:db8::100]:443 -s lc -p 10 -M 64
-a -t [2001:db8::100]:443 -r [2001:db8:1::11]:8443 -m -w 0
-A --sctp-service 192.0.2.100:99 -s rr
-a -f 9 -r 192.0.2.13 -g
--set 100 20 30
--start-daemon backup --mcast-interface lo --syncid 7 --mcast-port 9000
-Z
`

	const listings = "ipvsadm -Sn; ipvsadm -Ln; ipvsadm -L --timeout; ipvsadm -L --daemon; ipvsadm -A -f 9; ipvsadm -A -f 8 -s absent; ipvsadm -d -f 9 -r 192.0.2.1"
	s.check(os.WriteFile(s.file("rules", ""), []byte(rules), 0o644))
	s.expect("real", "ipvsadm -R <"+s.file("rules", ""), 0, "")
	s.expect("drover", "drover ipvsadm -R <"+s.file("rules", ""), 0, "")

	want, _ := s.Exec("real", "", "sh", "-c", listings)
	for _, line := range []string{listings, strings.ReplaceAll(listings, "ipvsadm", "drover ipvsadm")} {
		got, _ := s.Exec("drover", "", "sh", "-c", line)
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%s (-real +Drover):\n%s", line, diff)
		}
	}

	before := s.rules("drover")
	saved := s.file("saved", "")
	s.expect("drover", "drover tune set expire_nodest_conn 1 && drover save | tee "+saved, 0, "tune set expire_nodest_conn 1")
	s.expect("drover", "drover acl add deny 203.0.113.0/24", 1, "access rules need BPF")
	s.expect("drover", "printf 'ipvsadm -A -f 1\nacl limit --rate 5/s --burst 5\n' | drover restore", 1, "needs BPF")
	s.expect("drover", "drover datapath status", 0, "ip_vs, because")
	if diff := cmp.Diff(before, s.rules("drover")); diff != "" {
		t.Errorf("after a refused restore (-before +after):\n%s", diff)
	}

	s.expect("drover", "ipvsadm -C && drover restore "+saved, 0, "")
	s.killRestore("drover")
	s.expect("drover", "drover ipvsadm -Ln", 0, "")
	if diff := cmp.Diff(before, s.rules("drover")); diff != "" {
		t.Errorf("after a restore, and a killed one (-before +after):\n%s", diff)
	}

	s.expect("drover", "drover datapath unload && ipvsadm -Sn | wc -l", 0, "\n0\n")
}

// killRestore kills a drover restore that has added some of its services.
func (s *site) killRestore(node string) {
	var text strings.Builder
	for mark := 1000; mark < 9000; mark++ {
		fmt.Fprintf(&text, "ipvsadm -A -f %d\n", mark)
	}

	cmd := exec.Command("drover", "restore")
	cmd.Stdin = strings.NewReader(text.String())
	s.check(s.In(node, cmd.Start))

	for end := time.Now().Add(3 * time.Minute); !strings.Contains(s.proc(node, "ip_vs"), "FWM  000003E9") && time.Now().Before(end); {
		time.Sleep(20 * time.Millisecond)
	}

	err := errors.Join(cmd.Process.Kill(), cmd.Wait())
	if err == nil || !strings.Contains(s.proc(node, "ip_vs"), "FWM  000003E9") {
		s.Fatalf("the restore was not killed in the middle: %v", err)
	}
}

// TestSameTable runs the same generated file under keepalived and Drover, while servers fail and return.
func TestSameTable(t *testing.T) {
	seed := *firstSeed
	nodes := []string{"keepalived", "drover"}
	t.Logf("seed %d", seed)

	s := newSite(t, nodes...)
	listeners := map[string][]net.Listener{}

	for _, node := range nodes {
		s.IP(node, "address add 198.51.100.11/32 dev lo\naddress add 198.51.100.12/32 dev lo\naddress add 198.51.100.13/32 dev lo")
		s.configure(node, madeup.PoolFile(seed, 16))
	}

	var last []string
	for step, up := range []string{"123", "13", "", "2", "123"} {
		for _, server := range "123" {
			address := "198.51.100.1" + string(server) + ":80"
			if !strings.ContainsRune(up, server) {
				for _, l := range listeners[address] {
					l.Close()
				}
				delete(listeners, address)
			} else if listeners[address] == nil {
				listeners[address] = []net.Listener{s.serve(nodes[0], address), s.serve(nodes[1], address)}
			}
		}

		if step == 0 {
			s.keepalived("keepalived")
			s.director("drover", onIPVS()...)
		}

		s.await(func() error {
			want := s.rules("keepalived")
			if diff := cmp.Diff(want, s.rules("drover")); diff != "" {
				return fmt.Errorf("with the servers %q up (-keepalived +Drover):\n%s", up, diff)
			}
			if slices.Equal(want, last) || serving(want) != up {
				return fmt.Errorf("with the servers %q up, both have:\n%s", up, want)
			}

			last = want
			return nil
		})
	}
}

// serving returns the last digits of the real servers that have a weight in some service.
func serving(rules []string) (digits string) {
	for _, server := range "123" {
		if slices.ContainsFunc(rules, func(r string) bool {
			return strings.Contains(r, "-r 198.51.100.1"+string(server)) && !strings.Contains(r, "-w 0")
		}) {
			digits += string(server)
		}
	}

	return digits
}

// TestPairWithKeepalived fails over in both directions, with a file that has nothing of Drover's.
func TestPairWithKeepalived(t *testing.T) {
	const sync = "global_defs {\nlvs_sync_daemon eth0 inst VI\n}\n"
	s := newCluster(t)
	s.configure("lvs1", sync+instance(100)+direct)
	s.configure("lvs2", sync+instance(150)+direct)
	s.keepalived("lvs2")
	first := s.visit("192.0.2.100", 4)
	s.director("lvs1", onIPVS()...)
	shows := s.console("lvs1")
	shows("BACKUP")
	s.awaitOutput("lvs1", "ipvsadm -Sn | wc -l", "3")
	s.awaitSynced("lvs1", first)

	s.IP("client", "link set lvs2 down")
	shows("MASTER")
	s.stillServed("from keepalived to Drover", first)
	s.awaitOutput("lvs1", "ipvsadm -L --daemon", "master sync daemon (mcast=eth0, syncid=51")

	s.IP("client", "link set lvs2 up")
	shows("BACKUP")
	s.stillServed("and back", append(first, s.visit("192.0.2.100", 2)...))
}

// TestAdoption has Drover take over from keepalived, and then uses the director's commands.
func TestAdoption(t *testing.T) {
	file := strings.Replace(instance(100), "192.0.2.100", "192.0.2.100\n192.0.2.101", 1) + direct + service("192.0.2.101", "NAT", "198.51.100.13")
	s := newCluster(t)
	s.configure("lvs1", file)
	s.keepalived("lvs1")
	s.awaitOutput("lvs1", "ipvsadm -Sn | wc -l", "5")

	open := append(s.visit("192.0.2.100", 100), s.visit("192.0.2.101", 100)...)
	pids := "$(cat " + s.file("lvs1", ".pid ") + s.file("lvs1", ".vrrp ") + s.file("lvs1", ".check") + ")"
	s.expect("lvs1", "kill -STOP "+pids+" && kill -KILL "+pids, 0, "") // as the guide does it

	changes := s.countChanges()
	stop := s.director("lvs1", "--metrics", "127.0.0.1:9650")
	s.awaitOutput("lvs1", "drover status --json", `"kind": "ip_vs"`)
	s.stillServed("under Drover", open)
	if n := changes(); n != 0 {
		t.Errorf("the adoption made %d changes", n)
	}

	s.configure("lvs1", strings.Replace(file, "weight 1", "weight 7", 1))
	s.expect("lvs1", "drover reload && ipvsadm -Sn", 0, "192.0.2.11:80 -g -w 7")
	if n := changes(); n != 1 {
		t.Errorf("a reload of one weight made %d changes", n)
	}

	s.expect("lvs1", "wget -qO- http://127.0.0.1:9650/metrics", 0, `drover_server_active_connections{address="tcp/192.0.2.101:80",server="198.51.100.13:80"} 100`)
	s.awaitOutput("lvs1", "drover doctor; echo status $?", "status 0")
	s.Sysctl("lvs1", "ip_forward", "0")
	s.awaitOutput("lvs1", "drover status --json", "forwarding_off")
	s.Sysctl("lvs1", "ip_forward", "1")

	s.expect("lvs1", "drover server disable 192.0.2.12 && ipvsadm -Sn", 0, "192.0.2.12:80 -g -w 0")
	stop(syscall.SIGKILL)
	s.director("lvs1", "--data-path", "bpf")
	s.awaitOutput("lvs1", "drover status --json", `"kind": "ip_vs"`)
	s.stillServed("after a restart", open)

	s.expect("lvs1", "drover drain 192.0.2.100:80 192.0.2.12:80 --deadline 1s && ipvsadm -Sn", 0, "192.0.2.12:80 -g -w 0")

	for _, v := range open {
		if v.server == "rs2" {
			_ = v.SetDeadline(time.Now().Add(time.Minute))
			if _, err := v.Read(make([]byte, 1)); !errors.Is(err, syscall.ECONNRESET) {
				t.Fatalf("an idle client of the drained server: %v", err)
			}
		}
	}

	s.stillServed("after a drain", slices.DeleteFunc(open, func(v *visitor) bool { return v.server == "rs2" }))
	s.expect("lvs1", "drover server enable 192.0.2.12 && ipvsadm -Sn", 0, "192.0.2.12:80 -g -w 1")
}

// TestWait has a client connect while the only server has weight 0, as between two primaries of a database.
func TestWait(t *testing.T) {
	s := newCluster(t)
	s.IP("lvs1", "address add 192.0.2.100/32 dev eth0")

	key := lvs.ServiceKey{Protocol: lvs.TCP, Addr: netip.MustParseAddrPort("192.0.2.100:80"), Family: lvs.IPv4}
	set := func(flags lvs.ServiceFlags, weight int32) {
		s.check(s.In("lvs1", func() error {
			table, err := ipvs.Open(s.folder, func() {})
			if err != nil {
				return err
			}

			table.Warn = func(text string) { t.Error(text) }
			server := lvs.Destination{Addr: netip.MustParseAddrPort("192.0.2.11:80"), Forwarding: lvs.DirectRoute, Weight: weight}
			return errors.Join(table.Begin(), table.Flush(), table.AddService(lvs.Service{ServiceKey: key, Scheduler: "wrr", Flags: flags}),
				table.AddDestination(key, server), table.Commit(), table.Close())
		}))
	}

	dial := func(timeout time.Duration) error {
		return s.In("client", func() error {
			conn, err := net.DialTimeout("tcp", key.Addr.String(), timeout)
			if err == nil {
				conn.Close()
			}
			return err
		})
	}

	s.check(ipvs.LoadModule())
	set(0, 0)
	if err := dial(time.Minute); !errors.Is(err, syscall.ECONNREFUSED) {
		t.Errorf("without the flag: %v", err)
	}

	set(lvs.Waits, 0)
	waited := make(chan error, 1)
	go func() { waited <- dial(time.Minute) }()
	if err := dial(2 * time.Second); !os.IsTimeout(err) {
		t.Errorf("with the flag: %v", err)
	}

	set(0, 1)
	s.check(<-waited)
}

// TestConnectionSync moves connections with Drover's own sync. On Linux 6.1 they come from BPF and return there.
func TestConnectionSync(t *testing.T) {
	const sync = "drover {\nconnection_sync {\ninterface eth0\nno_key\n}\n}\n"
	s := newCluster(t)
	s.configure("lvs1", sync+instance(100)+direct)
	s.configure("lvs2", sync+instance(150)+direct)
	stop := s.director("lvs2")
	open := s.visit("192.0.2.100", 20)
	s.director("lvs1", onIPVS()...)
	s.awaitOutput("lvs1", "ipvsadm -Sn | wc -l", "3")
	s.awaitSynced("lvs1", open)
	stop(syscall.SIGTERM)
	s.stillServed("after a failover", open)

	open = append(open, s.visit("192.0.2.100", 20)...)
	s.director("lvs2")
	s.awaitOutput("lvs2", "ip -4 address", "192.0.2.100/")
	s.stillServed("after the return", open)
}
