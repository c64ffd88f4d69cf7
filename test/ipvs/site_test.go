//go:build kernel61

package ipvs

import (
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

	"github.com/drover-lvs/drover/test/links"
	"github.com/drover-lvs/drover/test/must"
)

var firstSeed = flag.Uint64("seed", 1, "the seed of TestSameTable")

// A site is a set of network namespaces. Its fields name the files of one test.
type site struct {
	links.Nodes
	folder string
	sctp   bool // its clients speak HTTP over SCTP
}

func newSite(t *testing.T, nodes ...string) *site {
	s := &site{Nodes: links.Nodes{T: t, Prefix: t.Name()}, folder: t.TempDir()}
	for _, node := range nodes {
		s.IP("", "netns add @"+node)
		s.IP(node, "link set lo up")
	}
	return s
}

// newCluster returns the directors lvs1 and lvs2 and the DR servers rs1 and rs2 of 192.0.2.100, on the client's bridge.
// rs3 is a NAT server behind lvs1.
func newCluster(t *testing.T) *site {
	s := newSite(t, "client", "lvs1", "lvs2", "rs1", "rs2", "rs3")
	s.IP("client", "link add br0 up type bridge\naddress add 192.0.2.254/24 dev br0")

	for node, n := range map[string]int{"lvs1": 1, "lvs2": 2, "rs1": 11, "rs2": 12} {
		s.IP("client", fmt.Sprintf("link add %s up master br0 type veth peer name eth0 netns @%[1]s", node))
		s.IP(node, fmt.Sprintf("link set eth0 up\naddress add 192.0.2.%d/24 dev eth0", n))
	}

	s.IP("lvs1", "link add eth1 up type veth peer name eth0 netns @rs3\naddress add 198.51.100.1/24 dev eth1")
	s.IP("rs3", "link set eth0 up\naddress add 198.51.100.13/24 dev eth0\nroute add default via 198.51.100.1")
	s.Sysctl("lvs1", "ip_forward", "1")

	for _, node := range []string{"rs1", "rs2"} {
		s.Sysctl(node, "conf/all/arp_ignore", "1")
		s.Sysctl(node, "conf/all/arp_announce", "2")
		s.IP(node, "address add 192.0.2.100/32 dev lo")
	}

	for _, node := range []string{"rs1", "rs2", "rs3"} {
		s.serve(node, ":80")
	}

	return s
}

func (s *site) check(err error) {
	s.Helper()
	must.NoError(s.T, err)
}

// expect runs a command line, and checks its exit status and that its output contains a text.
func (s *site) expect(node, line string, status int, text string) string {
	s.Helper()
	output, exit := s.Exec(node, "", "sh", "-c", line)
	if exit != status || !strings.Contains(output, text) {
		s.Errorf("%s: %s: status %d, want %d and %q:\n%s", node, line, exit, status, text, output)
	}
	return output
}

// proc returns a file of a node's /proc/net, or "".
func (s *site) proc(node, name string) (text string) {
	_ = s.In(node, func() error {
		raw, err := os.ReadFile("/proc/thread-self/net/" + name)
		text = string(raw)
		return err
	})
	return text
}

// serve answers HTTP with the node's name.
func (s *site) serve(node, address string) (l net.Listener) {
	s.Helper()

	s.check(s.In(node, func() (err error) {
		if s.sctp {
			l, err = listenSCTP(address)
		} else {
			l, err = net.Listen("tcp4", address)
		}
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

// start starts a daemon, and returns the function that ends it with a signal. A failed test shows
// the daemon's last lines.
func (s *site) start(node string, args ...string) (stop func(syscall.Signal)) {
	s.Helper()

	log, err := os.CreateTemp(s.folder, "log")
	s.check(err)
	cmd := exec.Command(args[0], args[1:]...)
	cmd.Stdout = log
	cmd.Stderr = log
	s.check(s.In(node, cmd.Start))

	stop = func(signal syscall.Signal) {
		_ = cmd.Process.Signal(signal)
		_ = cmd.Wait()
	}
	s.Cleanup(func() {
		stop(syscall.SIGTERM)
		text, _ := os.ReadFile(log.Name())
		if s.Failed() {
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
	must.Retry(s.T, f)
}

// awaitOutput polls until the output of a command line contains a text.
func (s *site) awaitOutput(node, line, text string) {
	s.Helper()

	s.await(func() error {
		if output, _ := s.Exec(node, "", "sh", "-c", line); !strings.Contains(output, text) {
			return fmt.Errorf("%s: %s does not show %q:\n%s", node, line, text, output)
		}
		return nil
	})
}

// rules returns the sorted lines of the real ipvsadm -Sn.
func (s *site) rules(node string) []string {
	output, _ := s.Exec(node, "", "ipvsadm", "-Sn")
	return slices.Sorted(strings.Lines(output))
}
