//go:build kernel61

package ipvs

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/vishvananda/netns"

	"github.com/drover-lvs/drover/internal/sys/namespace"
)

var firstSeed = flag.Uint64("seed", 1, "the seed of TestSameTable")

// A site is a set of network namespaces. Its fields name the files of one test.
type site struct {
	*testing.T
	folder string
}

func newSite(t *testing.T, nodes ...string) *site {
	s := &site{t, t.TempDir()}
	for _, node := range nodes {
		s.ip("", "netns add @"+node)
		s.ip(node, "link set lo up")
	}
	return s
}

// newCluster returns the directors lvs1 and lvs2 and the DR servers rs1 and rs2 of 192.0.2.100, on the client's bridge.
// rs3 is a NAT server behind lvs1.
func newCluster(t *testing.T) *site {
	s := newSite(t, "client", "lvs1", "lvs2", "rs1", "rs2", "rs3")
	s.ip("client", "link add br0 up type bridge\naddress add 192.0.2.254/24 dev br0")
	for node, n := range map[string]int{"lvs1": 1, "lvs2": 2, "rs1": 11, "rs2": 12} {
		s.ip("client", fmt.Sprintf("link add %s up master br0 type veth peer name eth0 netns @%[1]s", node))
		s.ip(node, fmt.Sprintf("link set eth0 up\naddress add 192.0.2.%d/24 dev eth0", n))
	}
	s.ip("lvs1", "link add eth1 up type veth peer name eth0 netns @rs3\naddress add 198.51.100.1/24 dev eth1")
	s.ip("rs3", "link set eth0 up\naddress add 198.51.100.13/24 dev eth0\nroute add default via 198.51.100.1")
	s.set("lvs1", "ip_forward", "1")
	for _, node := range []string{"rs1", "rs2"} {
		s.set(node, "conf/all/arp_ignore", "1")
		s.set(node, "conf/all/arp_announce", "2")
		s.ip(node, "address add 192.0.2.100/32 dev lo")
	}
	for _, node := range []string{"rs1", "rs2", "rs3"} {
		s.serve(node, ":80")
	}
	return s
}

// in runs f on a thread in a node's namespace. The processes that f starts are there too.
func (s *site) in(node string, f func() error) error {
	return namespace.OnOwnThread(func() error {
		if node == "" {
			return f()
		}
		handle, err := netns.GetFromName(s.Name() + node)
		if err != nil {
			return err
		}
		defer handle.Close()
		if err := netns.Set(handle); err != nil {
			return err
		}
		return f()
	})
}

func (s *site) check(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

func (s *site) run(node, stdin string, args ...string) (output string, exit int) {
	s.Helper()
	s.check(s.in(node, func() error {
		cmd := exec.Command(args[0], args[1:]...)
		cmd.Stdin = strings.NewReader(stdin)
		out, err := cmd.CombinedOutput()
		if output, exit = string(out), cmd.ProcessState.ExitCode(); errors.As(err, new(*exec.ExitError)) {
			return nil
		}
		return err
	}))
	return output, exit
}

// expect runs a command line, and checks its exit status and that its output contains a text.
func (s *site) expect(node, line string, status int, text string) string {
	s.Helper()
	output, exit := s.run(node, "", "sh", "-c", line)
	if exit != status || !strings.Contains(output, text) {
		s.Errorf("%s: %s: status %d, want %d and %q:\n%s", node, line, exit, status, text, output)
	}
	return output
}

// ip runs lines of iproute2, in which @ stands for the test's name.
func (s *site) ip(node, lines string) {
	s.Helper()
	if output, exit := s.run(node, strings.ReplaceAll(lines, "@", s.Name())+"\n", "ip", "-batch", "-"); exit != 0 {
		s.Fatalf("%s: %s: %s", node, lines, output)
	}
}

func (s *site) set(node, setting, value string) {
	s.Helper()
	s.check(s.in(node, func() error { return os.WriteFile("/proc/sys/net/ipv4/"+setting, []byte(value), 0o644) }))
}

// proc returns a file of a node's /proc/net, or "".
func (s *site) proc(node, name string) (text string) {
	_ = s.in(node, func() error {
		raw, err := os.ReadFile("/proc/thread-self/net/" + name)
		text = string(raw)
		return err
	})
	return text
}

// serve answers HTTP with the node's name.
func (s *site) serve(node, address string) (l net.Listener) {
	s.Helper()
	s.check(s.in(node, func() (err error) {
		l, err = net.Listen("tcp4", address)
		return err
	}))
	s.Cleanup(func() { l.Close() })
	go http.Serve(l, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, node) })) //nolint:errcheck // it ends with the listener
	return l
}

func (s *site) file(node, suffix string) string { return filepath.Join(s.folder, node+suffix) }

func (s *site) configure(node, text string) {
	s.Helper()
	s.check(os.WriteFile(s.file(node, ".conf"), []byte(text), 0o644))
}

// start starts a daemon, and returns the function that ends it with a signal. A failed test shows the daemon's last lines.
func (s *site) start(node string, args ...string) (stop func(syscall.Signal)) {
	s.Helper()
	log, err := os.CreateTemp(s.folder, "log")
	s.check(err)
	cmd := exec.Command(args[0], args[1:]...)
	cmd.Stdout, cmd.Stderr = log, log
	s.check(s.in(node, cmd.Start))
	stop = func(signal syscall.Signal) {
		_ = cmd.Process.Signal(signal)
		_ = cmd.Wait()
	}
	s.Cleanup(func() {
		stop(syscall.SIGTERM)
		if text, _ := os.ReadFile(log.Name()); s.Failed() {
			s.Logf("%s on %s:\n%s", args[:2], node, text[max(0, len(text)-1500):])
		}
		log.Close()
	})
	return stop
}

func (s *site) keepalived(node string, flags ...string) func(syscall.Signal) {
	files := []string{"keepalived", "-nlf", s.file(node, ".conf"), "-p", s.file(node, ".pid"), "-r", s.file(node, ".vrrp"), "-c", s.file(node, ".check")}
	return s.start(node, append(files, flags...)...)
}

func (s *site) director(node string, flags ...string) func(syscall.Signal) {
	return s.start(node, append([]string{"drover", "director", "-lf", s.file(node, ".conf")}, flags...)...)
}

// await polls until f returns nil.
func (s *site) await(f func() error) {
	s.Helper()
	for end := time.Now().Add(2 * time.Minute); ; time.Sleep(300 * time.Millisecond) {
		if err := f(); err == nil {
			return
		} else if time.Now().After(end) {
			s.Fatal(err)
		}
	}
}

// awaitOutput polls until the output of a command line contains a text.
func (s *site) awaitOutput(node, line, text string) {
	s.Helper()
	s.await(func() error {
		if output, _ := s.run(node, "", "sh", "-c", line); !strings.Contains(output, text) {
			return fmt.Errorf("%s: %s does not show %q:\n%s", node, line, text, output)
		}
		return nil
	})
}

// rules returns the sorted lines of the real ipvsadm -Sn.
func (s *site) rules(node string) []string {
	output, _ := s.run(node, "", "ipvsadm", "-Sn")
	return slices.Sorted(strings.Lines(output))
}
