package realserver

import (
	"errors"
	"fmt"
	"net/netip"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/sys/sleep"
	"github.com/drover-lvs/drover/test/must"
)

func TestLeaksHeedARPRules(t *testing.T) {
	inNewNamespace(t)
	run := func(stdin, program string, args ...string) {
		t.Helper()
		cmd := exec.Command(program, args...)
		cmd.Stdin = strings.NewReader(stdin)
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%s: %v: %s", program, err, out)
		}
	}

	run("link add eth0 up type veth\naddress add 192.0.2.11/24 dev eth0\naddress add 192.0.2.100/32 dev eth0\n", "ip", "-batch", "-")
	if err := (kernel{}).setSysctl("net/ipv4/conf/all/arp_announce", "0"); err != nil {
		t.Fatal(err)
	}

	for _, step := range []struct{ hook, rule, answers string }{
		{"input", "arp daddr ip 192.0.2.101 drop", "[true]"},
		{"input", "arp daddr ip 192.0.2.100 drop", "[false]"},
		{"output", "arp saddr ip 192.0.2.100 arp saddr ip set 192.0.2.11", "[]"},
	} {
		run(fmt.Sprintf("table arp t {\nchain on_%s {\ntype filter hook %[1]s priority 0\n%s\n}\n}\n", step.hook, step.rule), "/usr/sbin/nft", "-f", "-")
		leaks, err := new(LeakFinder).Leaks([]netip.Addr{vip4})
		var answers []bool
		for _, l := range leaks {
			answers = append(answers, l.Answers)
		}
		if err != nil || fmt.Sprint(answers) != step.answers {
			t.Errorf("after %q: got %v and %v, want leaks whose Answers are %s", step.rule, leaks, err, step.answers)
		}
	}
}

func TestLeaksOfLocalRoute(t *testing.T) {
	inNewNamespace(t)

	for _, step := range []struct {
		commands, ignore string
		leaks            int
	}{
		{"link set lo up\nlink add eth0 up type veth\naddress add 192.0.2.11/24 dev eth0\n", "0", 0},
		{"route add local 192.0.2.96/28 dev lo\n", "0", 1},
		{"", "1", 0},
	} {
		cmd := exec.Command("ip", "-batch", "-")
		cmd.Stdin = strings.NewReader(step.commands)
		if err := errors.Join(cmd.Run(), setAllARP(step.ignore)); err != nil {
			t.Fatal(err)
		}
		if leaks, err := new(LeakFinder).Leaks([]netip.Addr{vip4}); err != nil || len(leaks) != step.leaks {
			t.Errorf("after %q: got %v and %v, want %d leaks", step.commands, leaks, err, step.leaks)
		}
	}
}

func TestLeakFinderPausesAfterACleanSearch(t *testing.T) {
	inNewNamespace(t)

	cmd := exec.Command("ip", "-batch", "-")
	cmd.Stdin = strings.NewReader("link set lo up\nlink add eth0 up type veth\naddress add 192.0.2.11/24 dev eth0\naddress add 192.0.2.100/32 dev lo\n")
	must.NoError(t, errors.Join(cmd.Run(), setAllARP("1")))

	var finder LeakFinder
	want := func(when string, n int, vips ...netip.Addr) {
		t.Helper()
		if leaks, err := finder.Leaks(vips); err != nil || len(leaks) != n {
			t.Errorf("%s: got %v and %v, want %d leaks", when, leaks, err, n)
		}
	}

	want("at first", 0, vip4)
	must.NoError(t, setAllARP("0"))

	finder.cleanAt = time.Now().Add(time.Hour) // however slow this machine is
	want("in the pause", 0, vip4)
	want("for other VIPs", 1, vip4, vip4.Next())

	finder.cleanAt = time.Now().Add(-sleep.Slow)
	want("after the pause", 1, vip4)

	must.NoError(t, setAllARP("1"))
	want("after the repair", 0, vip4)
}

func setAllARP(ignore string) error {
	k := kernel{}
	return errors.Join(k.setSysctl("net/ipv4/conf/all/arp_announce", "2"), k.setSysctl("net/ipv4/conf/all/arp_ignore", ignore),
		k.setSysctl("net/ipv4/conf/eth0/arp_ignore", "0"))
}
