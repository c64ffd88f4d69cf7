//go:build kernel61

package doctor

import (
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/doctor/examine"
	"github.com/drover-lvs/drover/test/links"
)

// A site has two directors and two DR servers on 192.0.2.0/24, and a NAT server behind lvs1. The router is the client.
type site struct{ links.Nodes }

var nodes = map[string]int{"lvs1": 1, "lvs2": 2, "rs1": 11, "rs2": 12}

func newSite(t *testing.T, name string) *site {
	s := &site{links.Nodes{T: t, Prefix: name}}
	add := "netns add @router\nnetns add @rs3\n"
	router := "link add br0 up type bridge\naddress add 192.0.2.254/24 dev br0\n"
	for node := range nodes {
		add += "netns add @" + node + "\n"
		router += fmt.Sprintf("link add %s up master br0 type veth peer name eth0 netns @%[1]s\n", node)
	}

	s.IP("", add)
	s.IP("router", router)

	for node, n := range nodes {
		s.IP(node, fmt.Sprintf("link set lo up\nlink set eth0 up\naddress add 192.0.2.%d/24 dev eth0\nroute add default via 192.0.2.254\n", n))
	}

	s.IP("lvs1", "link add eth1 up type veth peer name eth0 netns @rs3\naddress add 198.51.100.1/24 dev eth1\n")
	s.IP("rs3", "link set eth0 up\naddress add 198.51.100.13/24 dev eth0\nroute add default via 198.51.100.1\n")
	s.Sysctl("lvs1", "ip_forward", "1")

	for _, node := range []string{"rs1", "rs2"} {
		s.Sysctl(node, "conf/all/arp_ignore", "1")
		s.Sysctl(node, "conf/all/arp_announce", "2")
		s.IP(node, "address add 192.0.2.100/32 dev lo\n")
	}

	for _, node := range []string{"rs1", "rs2", "rs3"} {
		s.in(node, func() error { return s.listen("tcp4") })
	}

	return s
}

// in is In, and ends the test if f fails.
func (s *site) in(node string, f func() error) {
	s.Helper()
	if err := s.In(node, f); err != nil {
		s.Fatalf("%s: %v", node, err)
	}
}

func (s *site) must(node, stdin string, args ...string) string {
	s.Helper()
	output, exit := s.Exec(node, stdin, args...)
	if exit != 0 {
		s.Fatalf("%s: %q: status %d: %s", node, args, exit, output)
	}
	return output
}

// listen serves HTTP in the namespace of the calling thread.
func (s *site) listen(network string) error {
	pages := http.NewServeMux()
	pages.HandleFunc("/{$}", func(http.ResponseWriter, *http.Request) {})

	l, err := net.Listen(network, ":80")
	if err == nil {
		s.Cleanup(func() { l.Close() })
		go http.Serve(l, pages) //nolint:errcheck // it ends with the listener
	}

	return err
}

func (s *site) keepalived(node, text string) {
	base := "/run/" + s.Prefix + node
	cmd := exec.Command("keepalived", "-nf", base+".conf", "-p", base+".pid", "-r", base+".vrrp", "-c", base+".check")
	s.in(node, func() error {
		if err := os.WriteFile(base+".conf", []byte(text), 0o644); err != nil {
			return err
		}
		return cmd.Start()
	})
	s.Cleanup(func() {
		_ = cmd.Process.Signal(syscall.SIGTERM)
		_ = cmd.Wait()
	})
}

// await polls until a command's output on a node contains a text.
func (s *site) await(node, text string, args ...string) {
	s.Helper()

	for end := time.Now().Add(2 * time.Minute); ; time.Sleep(500 * time.Millisecond) {
		if output, _ := s.Exec(node, "", args...); strings.Contains(output, text) {
			return
		} else if time.Now().After(end) {
			s.Fatalf("%s: %q does not show %q: %s", node, args, text, output)
		}
	}
}

func (s *site) awaitVIP(node, vip string) {
	s.Helper()
	s.await(node, vip+"/", "ip", "-4", "-o", "address")
}

// expect runs the doctor until it finds exactly these codes, in alphabetical order. A busy machine may delay an advert
// or an answer, so it tries for two minutes.
func (s *site) expect(node, want string, flags ...string) *examine.Report {
	s.Helper()

	for end := time.Now().Add(2 * time.Minute); ; {
		began := time.Now()
		r := &examine.Report{}
		output, exit := s.Exec(node, "", append([]string{"drover", "doctor", "--json"}, flags...)...)
		if err := json.Unmarshal([]byte(output), r); err != nil {
			s.Fatalf("%s: status %d: %v: %s", node, exit, err, output)
		}

		got := codes(r.Findings)
		s.Logf("%s: status %d after %.1f s: %s", node, exit, time.Since(began).Seconds(), got)
		if got == want && exit == min(len(want), 1) {
			return r
		} else if time.Now().After(end) {
			s.Errorf("%s: want %q; not examined: %v", node, want, r.NotExamined)
			return r
		}
	}
}

func codes(problems []status.Problem) string {
	var all []string
	for _, p := range problems {
		all = append(all, string(p.Code))
	}
	slices.Sort(all)
	return strings.Join(slices.Compact(all), " ")
}
