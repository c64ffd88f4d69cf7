package failover

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	gocmp "github.com/google/go-cmp/cmp"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/test/must"
)

// TestDumps checks that the director writes the same files as keepalived on its signals, apart from times and counts.
func TestDumps(t *testing.T) {
	t.Parallel()

	d := newDuo(t)

	// The script runs only once: while it runs, keepalived dumps another state for it.
	text := "global_defs {\n router_id dumps\n umask 027\n script_user root\n}\nvrrp_script good {\n script \"/usr/bin/true\"\n interval 600\n}\n" +
		"vrrp_instance VI_1 {\n interface eth0\n virtual_router_id 51\n priority 150\n advert_int 1\n authentication {\n auth_type PASS\n auth_pass secret12\n }\n" +
		" track_script {\n good\n }\n preempt_delay 5\n virtual_ipaddress {\n 192.0.2.100/24\n 192.0.2.101 dev eth0 label eth0:1\n }\n virtual_ipaddress_excluded {\n 192.0.2.102\n }\n}\n" +
		"vrrp_instance VI_2 {\n interface eth0\n virtual_router_id 52\n version 3\n advert_int 0.5\n nopreempt\n virtual_ipaddress {\n 192.0.2.103\n }\n" +
		" notify_master \"/usr/bin/true a b\"\n notify_backup /usr/bin/true\n notify_fault /usr/bin/true\n notify_stop /usr/bin/true\n notify /usr/bin/true\n notify_master_rx_lower_pri /usr/bin/true\n" +
		" track_interface {\n lo weight 5\n }\n virtual_routes {\n 198.51.100.0/25 via 192.0.2.254 dev eth0 metric 5\n blackhole 198.51.100.128/25 no_track\n }\n" +
		" virtual_rules {\n from 192.0.2.103 table 100 priority 1234\n to 192.0.2.103 lookup main priority 1235\n }\n}\n" +
		"vrrp_instance VI_3 {\n interface eth0\n virtual_router_id 53\n use_vmac\n advert_int 1\n no_accept\n authentication {\n auth_type AH\n auth_pass secret12\n }\n" +
		" virtual_ipaddress {\n 192.0.2.104/24 brd +\n 192.0.2.105 scope link\n }\n}\n" +
		"vrrp_instance VI_4 {\n interface eth0\n virtual_router_id 54\n advert_int 1\n virtual_ipaddress {\n fe80::100\n 2001:db8::100/64\n }\n}\n"

	file := filepath.Join(d.folder, "dumps.conf")
	must.NoError(t, os.WriteFile(file, []byte(text), 0o644))
	volatile := regexp.MustCompile(`"last_transition":[0-9.]+|"advert_(sent|rcvd)":[0-9]+|(Sent|Received): \d+`)

	// written returns the three files.
	written := func(who string) (json, stats, data string) {
		d.run(high, who, file)
		d.wants("192.0.2.103", high, who)

		for _, vip := range []string{"192.0.2.101", "192.0.2.104", "2001:db8::100"} {
			d.wants(vip, high, who)
		}

		to := d.runs[high].Process.Pid
		if who == "keepalived" {
			pid, err := os.ReadFile(filepath.Join(d.folder, "high.vrrp"))
			must.NoError(t, err)
			if to, err = strconv.Atoi(strings.TrimSpace(string(pid))); err != nil {
				t.Fatal(err)
			}
		}

		read := func(name string, s unix.Signal) string {
			path := filepath.Join(d.folder, name)
			_ = os.Remove(path)
			must.NoError(t, unix.Kill(to, s))

			eventually(t, limit, func() string { // keepalived writes it piece by piece
				if info, err := os.Stat(path); err != nil || info.Size() == 0 || hasOpen(to, info) {
					return fmt.Sprintf("%s is not complete: %v", path, err)
				}
				return ""
			})

			text, err := os.ReadFile(path)
			must.NoError(t, err)
			if mode := must.Get(os.Stat(path)).Mode(); mode != 0o640 {
				t.Errorf("%s writes %s with the mode %v", who, name, mode)
			}

			_ = os.Remove(path)
			return strings.TrimSpace(volatile.ReplaceAllString(strings.ReplaceAll(string(text), `\/`, "/"), "…")) // JSON has both forms
		}

		json = read("keepalived.json", 36)
		stats = read("keepalived.stats", unix.SIGUSR2)
		data = read("keepalived.data", unix.SIGUSR1)

		const statsClear = 63
		stats += read("keepalived.stats", statsClear)
		stats += read("keepalived.stats", unix.SIGUSR2)

		d.end(high, unix.SIGTERM)
		return json, stats, data
	}

	kj, ks, kd := written("keepalived")
	dj, ds, dd := written("drover")
	if diff := gocmp.Diff(strings.Split(kj, ","), strings.Split(dj, ",")); diff != "" {
		t.Errorf("JSON (-keepalived +drover):\n%s", diff)
	}
	if diff := gocmp.Diff(ks, ds); diff != "" {
		t.Errorf("counters (-keepalived +drover):\n%s", diff)
	}

	theirs := strings.Split(kd, "\n") // which has more: of its processes and sockets
	for line := range strings.Lines(dd) {
		line = strings.TrimRight(line, "\n")
		if !strings.Contains(line, "Last transition") && !slices.Contains(theirs, line) {
			t.Errorf("data: keepalived has no line %q", line)
		}
	}
}

// hasOpen reports whether a process has a file open.
func hasOpen(pid int, file os.FileInfo) bool {
	fds, _ := filepath.Glob(fmt.Sprintf("/proc/%d/fd/*", pid)) // the pattern is well-formed
	return slices.ContainsFunc(fds, func(fd string) bool {
		info, err := os.Stat(fd)
		return err == nil && os.SameFile(info, file)
	})
}
