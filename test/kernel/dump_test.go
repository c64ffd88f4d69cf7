//go:build kernel61

package kernel

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/dump"
	"github.com/drover-lvs/drover/internal/config/parts"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/test/madeup"
	"github.com/drover-lvs/drover/test/must"
)

// dumpLeftOut are the lines of dumps that are not compared.
var dumpLeftOut = []struct {
	reason string
	lines  *regexp.Regexp
}{
	{"of keepalived's own processes, and of what Drover has otherwise: namespaces, SNMP, D-Bus, nftables, buffers", regexp.MustCompile(
		`^ (Network namespace|No test config|Disable local IGMP|FIFO write vrrp|nftables |libnftnl |Max auto priority|Min auto priority|(VRRP|Checker|BFD) (process priority|don't swap|realtime)` +
			`|SNMP |DBus |(vrrp|lvs)_netlink_|process_monitor_|rs_init_notifies|no_checker_emails|rx_bufs_|umask )`)},
	{"keepalived's checkers have no defaults for them, its virtual routers have", regexp.MustCompile(`^ Gratuitous ARP lower priority (delay|repeat) = `)},
	{"a machine whose name has no address is unknown to keepalived", regexp.MustCompile(`^ Router ID = (\[unknown\]|vm)$`)},
	{"keepalived counts some servers of a group twice, and some not", regexp.MustCompile(`^     Alive: `)},
	{"programs that are not there, which keepalived forgets", regexp.MustCompile(`notify script = '/usr/local/`)},
	{"the name that a check gives itself, where nothing is said", regexp.MustCompile(`^   helo = (smtpchecker.keepalived.org|vm)$`)},
	{"when a program ran last, and its status", regexp.MustCompile(`^   Last (ran|status) = `)},
	{"the number in a file, as it was when that was read", regexp.MustCompile(`^   Status = `)},
	{"all options that there are, whichever are set; and how many urls share an expression", regexp.MustCompile(`^     Regex (options:|ref count)`)},
	{"-1 for the times of a BFD_CHECK, which has none", regexp.MustCompile(`= 18446744073709551615 us$|^   Retries( iterations)? = 4294967295$`)},
	{"no part of the dump", regexp.MustCompile(`^(Startup complete|(Deactivating|Activating) healthchecker|Script user)`)},
}

// dumpDifferences are what keepalived has, at the same place, where Drover has something else.
var dumpDifferences = []struct{ keepalived, drover, reason string }{
	{"   quorum = 0, hysteresis = 4294967295", "   quorum = 1, hysteresis = 0", "all weights are 0, and keepalived takes 1 from a hysteresis of 0"},
	{"     Timeout = 0.000000", "     Timeout = ", "keepalived's further hosts of an SMTP_CHECK have no time to answer in"},
}

// TestDumps compares what made-up files are dumped as. Samples, and a file with a bit of all, are
// in the tests of models.
func TestDumps(t *testing.T) {
	kernel := newKernel(t)
	folder := t.TempDir()

	file := filepath.Join(folder, "keepalived.conf")
	var text strings.Builder
	for n, i := 0, 0; i < together; n++ {
		if one, ok := withoutErrors(t, file, apart(madeup.File(uint64(n)), i)); ok {
			text.WriteString(one)
			i++
		}
	}

	must.NoError(t, os.WriteFile(file, []byte(text.String()), 0o644))
	dump, ok := dumped(t, kernel, folder, file)
	if !ok {
		t.Fatal("keepalived crashes on the made-up files")
	}
	if lines := compareDumps(t, dump, ownDump(t, file)); lines < 1000 {
		t.Errorf("%d lines: want 1000 or more", lines)
	}
}

// runningConfig has pools with and without a quorum when the first server is gone.
func runningConfig() string {
	var out strings.Builder
	out.WriteString("global_defs {\n router_id running\n script_user root\n}\n")

	for i, options := range []string{"", "quorum 6\n sorry_server " + sorryServer + " 80", "inhibit_on_failure", "alpha\n quorum 5\n hysteresis 1"} {
		fmt.Fprintf(&out, "virtual_server 192.0.2.%d 80 {\n delay_loop 1\n warmup 0\n lvs_sched wrr\n lvs_method NAT\n protocol TCP\n %s\n", i+1, options)
		for j, server := range poolServers {
			fmt.Fprintf(&out, " real_server %s 80 {\n weight %d\n TCP_CHECK {\n connect_timeout 30\n}\n MISC_CHECK {\n misc_path /bin/true\n misc_timeout 30\n}\n}\n", server, j+1)
		}
		out.WriteString("}\n")
	}

	return out.String()
}

// compareRunningDumps compares what both write at SIGUSR1 while a server is gone.
func compareRunningDumps(t *testing.T, kernel, drover *director, farms [2]*farm) {
	for _, f := range farms {
		must.NoError(t, f.set(0, false))
	}

	folder := t.TempDir()
	file := filepath.Join(folder, "keepalived.conf")
	checkers := filepath.Join(folder, "checkers")
	director := filepath.Join(folder, "director")

	must.NoError(t, os.WriteFile(file, []byte(runningConfig()), 0o644))
	kernel.start(t, "keepalived", "-n", "-l", "-C", "-f", file, "-p", filepath.Join(folder, "pid"), "-c", checkers)
	drover.startDirector(t, "-f", file, "-p", director)
	awaitSamePools(t, "the first server is gone", kernel, drover, func(pools string) bool { return strings.Contains(pools, sorryServer) })
	if lines := compareDumps(t, signalled(t, checkers), signalled(t, director)); lines < 300 {
		t.Errorf("%d lines: want 300 or more", lines)
	}
}

// withoutErrors leaves out the lines that have errors; false for a file where one begins a block,
// by which keepalived loses its place.
func withoutErrors(t *testing.T, file, text string) (string, bool) {
	t.Helper()

	must.NoError(t, os.WriteFile(file, []byte(text), 0o644))
	_, findings, err := parts.Load(file, config.Options{})
	must.NoError(t, err)

	lines := strings.Split(text, "\n")
	for _, f := range findings {
		if f.Severity == syntax.Error {
			if strings.Contains(strings.Join(lines[f.At.Line-1:min(f.At.Line+2, len(lines))], ""), "{") {
				return "", false
			}
			lines[f.At.Line-1] = ""
		}
	}

	return strings.Join(lines, "\n"), true
}

// dumpLines returns the lines of a dump that are compared.
func dumpLines(text string) []string {
	return slices.DeleteFunc(strings.Split(text, "\n"), func(line string) bool {
		for _, out := range dumpLeftOut {
			if out.lines.MatchString(line) {
				return true
			}
		}
		return false
	})
}

// ownDump is what `drover director -d` prints of the pools of a file.
func ownDump(t *testing.T, file string) string {
	t.Helper()
	c, _, err := parts.Load(file, config.Options{})
	must.NoError(t, err)
	var out bytes.Buffer
	must.NoError(t, firstError(dump.Global(&out, c), dump.Pools(&out, c, nil)))
	return out.String()
}

// compareDumps holds Drover's dump against keepalived's, line by line, and gives how many there were.
func compareDumps(t *testing.T, keepalived, drover string) int {
	t.Helper()

	want, got := dumpLines(keepalived), dumpLines(drover)
	for i := range min(len(want), len(got)) {
		for _, d := range dumpDifferences {
			if want[i] == d.keepalived && strings.HasPrefix(got[i], d.drover) {
				want[i] = got[i]
			}
		}
	}

	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("dumps (-keepalived +drover):\n%s", diff)
	}

	return len(want)
}

// signalled returns what a daemon writes of its pools at SIGUSR1, without what is of a moment.
func signalled(t *testing.T, pidFile string) string {
	t.Helper()

	const path = "/tmp/keepalived_check.data"
	text, err := os.ReadFile(pidFile)
	must.NoError(t, err)

	pid, err := strconv.Atoi(strings.TrimSpace(string(text)))
	must.NoError(t, err)
	must.NoError(t, os.RemoveAll(path))
	must.NoError(t, unix.Kill(pid, unix.SIGUSR1))

	for deadline := time.Now().Add(waitTimeout); ; time.Sleep(100 * time.Millisecond) { // keepalived writes it piece by piece
		if info, err := os.Stat(path); err == nil && info.Size() > 0 && !hasOpen(pid, info) {
			break
		}
		if time.Now().After(deadline) {
			t.Fatalf("no complete dump in %s", path)
		}
	}

	dump, err := os.ReadFile(path)
	must.NoError(t, err)
	return ofMoment.ReplaceAllString(string(dump), "")
}

// hasOpen reports whether a process has a file open.
func hasOpen(pid int, file os.FileInfo) bool {
	fds, _ := filepath.Glob(fmt.Sprintf("/proc/%d/fd/*", pid)) // the pattern is well-formed
	return slices.ContainsFunc(fds, func(fd string) bool {
		info, err := os.Stat(fd)
		return err == nil && os.SameFile(info, file)
	})
}

// ofMoment are lines of retries and failures, which the two count otherwise.
var ofMoment = regexp.MustCompile(`(?m)^ +(Retries iterations|Last errno|Failed URL) = .*\n`)
