package failover

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/system"
	"github.com/drover-lvs/drover/test/tier"
)

// A duo is two hosts for virtual routers on one segment. Each is a network namespace.
type duo struct {
	t      *testing.T
	name   string
	folder string
	runs   map[string]*exec.Cmd // by host
}

// The two hosts.
const (
	high = "high" // of higher priority, 192.0.2.1 and fe80::1
	low  = "low"  // 192.0.2.2 and fe80::2
)

const duoVIP, duoVIP6 = "192.0.2.100", "2001:db8::100"

func newDuo(t *testing.T) *duo {
	t.Helper()

	name := system.LabPrefix() + strings.ToLower(strings.NewReplacer("/", "", "_", "", ",", "", " ", "").Replace(strings.TrimPrefix(t.Name(), "Test")))
	folder, err := os.MkdirTemp("", "duo") // t.TempDir's has the test's name, and a socket's path has 107 bytes at most
	must.NoError(t, err)
	t.Cleanup(func() { _ = os.RemoveAll(folder) })

	d := &duo{t: t, name: name, folder: folder, runs: map[string]*exec.Cmd{}}
	for _, n := range []string{"segment", high, low} {
		ip(t, "netns add "+d.node(n))
		t.Cleanup(func() { _ = exec.Command("ip", "netns", "del", d.node(n)).Run() })
		ip(t, "-n "+d.node(n)+" link set lo up")
	}

	t.Cleanup(d.stopAll)

	segment := d.node("segment")
	ip(t, "-n "+segment+" link add br0 type bridge mcast_snooping 0")
	ip(t, "-n "+segment+" link set br0 up")

	for i, n := range []string{high, low} {
		ip(t, fmt.Sprintf("-n %s link add eth0 type veth peer name to-%s netns %s", d.node(n), n, segment))
		ip(t, fmt.Sprintf("-n %s link set to-%s master br0 up", segment, n))
		ip(t, fmt.Sprintf("-n %s link set eth0 addrgenmode none", d.node(n)))
		ip(t, fmt.Sprintf("-n %s link set eth0 up", d.node(n)))
		ip(t, fmt.Sprintf("-n %s address add 192.0.2.%d/24 dev eth0", d.node(n), i+1))
		ip(t, fmt.Sprintf("-n %s address add fe80::%d/64 dev eth0 nodad", d.node(n), i+1))
	}

	return d
}

func (d *duo) node(n string) string { return d.name + n }

// start runs a director or keepalived on a host, with one vrrp_instance. more holds further lines for that block.
func (d *duo) start(n, who, more string, priority int) {
	d.t.Helper()
	file := filepath.Join(d.folder, n+".conf")
	text := fmt.Sprintf("global_defs {\n router_id %s\n}\nvrrp_instance VI_1 {\n interface eth0\n virtual_router_id 51\n priority %d\n%s\n}\n",
		n, priority, more)
	must.NoError(d.t, os.WriteFile(file, []byte(text), 0o644))
	d.run(n, who, file)
}

func (d *duo) run(n, who, file string) {
	d.t.Helper()

	line := []string{"netns", "exec", d.node(n), system.Program(), "director", "-l", "-P", "-f", file}
	if who == "keepalived" {
		pid := func(kind string) string { return filepath.Join(d.folder, n+"."+kind) }
		line = []string{"netns", "exec", d.node(n), "keepalived", "-n", "-l", "-P", "-f", file, "-p", pid("pid"), "-r", pid("vrrp"), "-b", pid("bfd")}
	}

	log, err := os.OpenFile(filepath.Join(d.folder, n+".log"), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o644)
	must.NoError(d.t, err)
	defer log.Close()

	cmd := exec.Command("ip", line...)
	cmd.Stdout = log
	cmd.Stderr = log
	cmd.Env = append(os.Environ(), "DROVER_RUN="+filepath.Join(d.folder, "run"), "TMPDIR="+d.folder) // for the dumps
	must.NoError(d.t, cmd.Start())
	d.runs[n] = cmd
}

// end stops a host's program with a signal, and waits for it. SIGKILL goes to all of the host's processes.
func (d *duo) end(n string, s unix.Signal) {
	d.t.Helper()

	cmd := d.runs[n]
	delete(d.runs, n)
	if s != unix.SIGKILL {
		d.signal(cmd.Process.Pid, s)
		_ = cmd.Wait()
		return
	}

	// The program may not be in the namespace yet, and keepalived may start a child after we have listed the processes.
	for pids := append(d.pids(n), cmd.Process.Pid); len(pids) > 0; pids = d.pids(n) {
		for _, pid := range pids {
			d.signal(pid, s)
		}
		_ = cmd.Wait()
	}

	for _, kind := range []string{"pid", "vrrp", "bfd"} { // keepalived would take a zombie for a running daemon
		_ = os.Remove(filepath.Join(d.folder, n+"."+kind))
	}
}

func (d *duo) signal(pid int, s unix.Signal) {
	d.t.Helper()
	if err := unix.Kill(pid, s); err != nil && !errors.Is(err, unix.ESRCH) { // a child may end with its parent
		d.t.Fatal(err)
	}
}

// pids returns the processes of a host.
func (d *duo) pids(n string) (all []int) {
	d.t.Helper()

	out, err := exec.Command("ip", "netns", "pids", d.node(n)).Output()
	if err != nil {
		d.t.Error(err)
	}

	for text := range strings.FieldsSeq(string(out)) {
		pid, err := strconv.Atoi(text)
		must.NoError(d.t, err)
		all = append(all, pid)
	}

	return all
}

func (d *duo) stopAll() {
	for n, cmd := range d.runs {
		if slices.Contains(cmd.Args, "keepalived") { // it takes a second to stop, and ignores SIGTERM for a moment as it starts
			d.end(n, unix.SIGKILL)
		} else {
			d.end(n, unix.SIGTERM)
		}
	}

	if d.t.Failed() {
		for _, n := range []string{high, low} {
			log, _ := os.ReadFile(filepath.Join(d.folder, n+".log"))
			d.t.Logf("%s:\n%s", n, log)
		}
	}
}

// masters returns the hosts that have the VIP.
func (d *duo) masters(vip string) string {
	d.t.Helper()

	var all []string
	for _, n := range []string{high, low} {
		out, err := exec.Command("ip", "-n", d.node(n), "-o", "address", "show", "to", vip).CombinedOutput()
		if err != nil {
			d.t.Fatalf("%v: %s", err, out)
		}
		if len(out) > 0 {
			all = append(all, n)
		}
	}

	return strings.Join(all, " ")
}

// wants waits until only the host want has the VIP.
func (d *duo) wants(vip, want, when string) {
	d.t.Helper()

	eventually(d.t, limit, func() string {
		if got := d.masters(vip); got != want {
			return fmt.Sprintf("%s: the VIP is on %q, want it on %q", when, got, want)
		}
		return ""
	})
}

// vrrpForms are the variants of VRRP that are tested.
var vrrpForms = []struct {
	name, vip  string
	more, peer string // of each host; peer has the other's address in the place of %s
}{
	{"v2", duoVIP, "advert_int 1\n authentication {\n auth_type PASS\n auth_pass secret12\n }\n virtual_ipaddress {\n 192.0.2.100/32\n }", ""},
	{"AH", duoVIP, "advert_int 1\n authentication {\n auth_type AH\n auth_pass secret12\n }\n virtual_ipaddress {\n 192.0.2.100/32\n }", ""},
	{"VMAC", duoVIP, "advert_int 1\n use_vmac\n virtual_ipaddress {\n 192.0.2.100/24\n }", ""},
	{"v6 VMAC", duoVIP6, "version 3\n advert_int 0.2\n use_vmac\n virtual_ipaddress {\n fe80::100/64\n 2001:db8::100/64\n }", ""},
	{"v3", duoVIP, "version 3\n advert_int 0.1\n virtual_ipaddress {\n 192.0.2.100/32\n 192.0.2.101/32\n }", ""},
	{"v3 without a pseudo header", duoVIP, "version 3\n advert_int 0.2\n v3_checksum_as_v2\n virtual_ipaddress {\n 192.0.2.100/32\n }", ""},
	{"v6", duoVIP6, "version 3\n advert_int 0.2\n virtual_ipaddress {\n fe80::100/64\n 2001:db8::100/128\n }", ""},
	{"unicast", duoVIP, "version 3\n advert_int 0.2\n virtual_ipaddress {\n 192.0.2.100/32\n }", "unicast_src_ip %s\n unicast_peer {\n %s\n }"},
	{"AH by unicast", duoVIP, "advert_int 1\n authentication {\n auth_type AH\n auth_pass secret12\n }\n virtual_ipaddress {\n 192.0.2.100/32\n }", "unicast_src_ip %s\n unicast_peer {\n %s\n }"},
}

// TestVRRPPairs shares a virtual router between Drover and Debian's keepalived, with each having
// the higher priority once, and between two directors. It covers the election, a restart after a
// stop and after a kill, and equal priorities.
func TestVRRPPairs(t *testing.T) {
	t.Parallel()

	for _, form := range vrrpForms {
		pairs := [][2]string{{"drover", "keepalived"}, {"keepalived", "drover"}, {"drover", "drover"}}
		if strings.Contains(form.more, "v3_checksum_as_v2") { // keepalived 2.2.7 does not know it, and accepts no such advert
			pairs = pairs[2:]
		}

		for _, pair := range pairs {
			t.Run(form.name+" "+pair[0]+" "+pair[1], func(t *testing.T) {
				tier.Case(t, pair == pairs[0] && (form.name == "v2" || strings.Contains(form.more, "version 3"))) // version 2 waits whole seconds
				t.Parallel()

				d := newDuo(t)
				more := map[string]string{high: form.more, low: form.more}
				if form.peer != "" {
					more[high] += "\n " + fmt.Sprintf(form.peer, "192.0.2.1", "192.0.2.2")
					more[low] += "\n " + fmt.Sprintf(form.peer, "192.0.2.2", "192.0.2.1")
				}

				d.start(low, pair[1], more[low], 100)
				d.wants(form.vip, low, "alone")
				d.start(high, pair[0], more[high], 150)
				d.wants(form.vip, high, "the higher has come")
				d.end(high, unix.SIGTERM)
				d.wants(form.vip, low, "the higher was stopped")
				d.start(high, pair[0], more[high], 150)
				d.wants(form.vip, high, "the higher is back")
				d.end(low, unix.SIGKILL)
				d.start(low, pair[1], more[low], 100)
				d.end(high, unix.SIGKILL)

				eventually(t, limit, func() string { // the dead one has the VIP still
					if got := d.masters(form.vip); got != "high low" && got != low {
						return "the higher was killed: the VIP is on " + got
					}
					return ""
				})

				d.start(high, pair[0], more[high], 100)
				d.wants(form.vip, low, "the killed one is back, with an equal priority")
			})
		}
	}
}

func TestSlowVRRPPairs(t *testing.T) {
	tier.Slow(t)
	TestVRRPPairs(t)
}

// TestVRRPGroup checks that an IPv4 and an IPv6 virtual router in a sync group become MASTER
// together, with their routes, rules and notify scripts. A failing track script puts both into
// FAULT until it succeeds again.
func TestVRRPGroup(t *testing.T) {
	t.Parallel()

	d := newDuo(t)
	bad := filepath.Join(d.folder, "bad")
	told := filepath.Join(d.folder, "told")
	program := filepath.Join(d.folder, "program")
	must.NoError(t, os.WriteFile(program, []byte("#!/bin/sh\necho \"$*\" >> "+told+"\n"), 0o755))

	text := "global_defs {\n script_user root\n}\nvrrp_script good {\n script \"/usr/bin/test ! -e " + bad + "\"\n interval 1\n fall 2\n}\n" +
		"vrrp_sync_group VG {\n group {\n VI_1\n VI_2\n }\n notify " + program + "\n}\n" +
		"vrrp_instance VI_1 {\n interface eth0\n virtual_router_id 51\n version 3\n advert_int 0.1\n track_script {\n good\n }\n notify " + program + "\n" +
		" virtual_ipaddress {\n 192.0.2.100/32\n }\n virtual_routes {\n 198.51.100.0/24 via 192.0.2.254 dev eth0 no_track\n }\n" +
		" virtual_rules {\n from 192.0.2.100 table 100 priority 1234\n }\n}\n" +
		"vrrp_instance VI_2 {\n interface eth0\n virtual_router_id 52\n version 3\n advert_int 0.1\n virtual_ipaddress {\n fe80::100/64\n 2001:db8::100/128\n }\n" +
		" virtual_routes {\n 2001:db8:9::/64 via fe80::9 dev eth0\n }\n}\n"

	file := filepath.Join(d.folder, "group.conf")
	must.NoError(t, os.WriteFile(file, []byte(text), 0o644))

	has := func(want bool, when string) {
		t.Helper()

		for _, line := range []string{"-o address show to 192.0.2.100", "-o address show to 2001:db8::100", "route show 198.51.100.0/24", "rule show priority 1234", "-6 route show 2001:db8:9::/64"} {
			eventually(t, limit, func() string {
				out, err := exec.Command("ip", append([]string{"-n", d.node(high)}, strings.Fields(line)...)...).CombinedOutput()
				if err != nil || (len(out) > 0) != want {
					return fmt.Sprintf("%s: ip %s: %v, %q", when, line, err, out)
				}
				return ""
			})
		}
	}

	d.run(high, "drover", file)
	has(true, "MASTER")
	must.NoError(t, os.WriteFile(bad, nil, 0o644))
	has(false, "the script fails")
	must.NoError(t, os.Remove(bad))
	has(true, "it is well again")
	d.end(high, unix.SIGTERM)
	has(false, "stopped")

	got, err := os.ReadFile(told)
	must.NoError(t, err)

	for _, want := range []string{"INSTANCE VI_1 MASTER 100\n", "INSTANCE VI_1 FAULT 100\n", "GROUP VG MASTER 0\n", "GROUP VG FAULT 0\n", "INSTANCE VI_1 STOP 100\n"} {
		if !strings.Contains(string(got), want) {
			t.Errorf("the programs were not told %q:\n%s", want, got)
		}
	}
}
