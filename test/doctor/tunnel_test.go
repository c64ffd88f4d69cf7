//go:build kernel61

package doctor

import (
	"encoding/json"
	"fmt"
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/agent/realserver"
)

// fetch requests a page from the router, and returns the largest segment that the server lets it send.
func (s *site) fetch(address string) (mss int) {
	s.Helper()

	s.in("router", func() error {
		conn, err := net.DialTimeout("tcp", address, time.Minute)
		if err != nil {
			return err
		}
		defer conn.Close()

		raw, _ := conn.(*net.TCPConn).SyscallConn()
		_ = raw.Control(func(fd uintptr) { mss, _ = unix.GetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_MAXSEG) })
		_ = conn.SetDeadline(time.Now().Add(time.Minute))
		fmt.Fprint(conn, "GET / HTTP/1.0\r\n\r\n")
		if page, err := io.ReadAll(conn); !strings.HasPrefix(string(page), "HTTP/1.0 200") {
			return fmt.Errorf("%s: got %q (%w)", address, page, err)
		}

		return nil
	})

	return mss
}

// TestTunnels: the same command sets up a real server behind ip_vs, whether or not the kernel can run our programs.
func TestTunnels(t *testing.T) {
	s := newSite(t, "d")
	s.in("rs1", func() error { return s.listen("tcp6") })
	s.Sysctl("router", "tcp_timestamps", "0") // they would come off the segment size
	s.IP("router", "address add 2001:db8::254/64 dev br0 nodad\n")
	s.IP("lvs1", "address add 192.0.2.101/32 dev eth0\naddress add 192.0.2.102/32 dev eth0\naddress add 192.0.2.103/32 dev eth0\n"+
		"address add 192.0.2.100/32 dev eth0\naddress add 2001:db8::1/64 dev eth0 nodad\naddress add 2001:db8::100/128 dev eth0 nodad preferred_lft 0\n")
	s.IP("rs1", "address add 2001:db8::11/64 dev eth0 nodad\n")

	tunnels := map[string]string{
		"192.0.2.101:80": "192.0.2.11 -i", "192.0.2.102:80": "192.0.2.11 -i --tun-type gre",
		"192.0.2.103:80": "192.0.2.11 -i --tun-type gue --tun-port 6080", "[2001:db8::100]:80": "[2001:db8::11]:80 -i",
	}

	table := "-A -t 192.0.2.100:80 -s rr\n-a -t 192.0.2.100:80 -r 192.0.2.11 -i\n" // on rs1's lo, but not a VIP of the command below
	for service, server := range tunnels {
		table += fmt.Sprintf("-A -t %s -s rr\n-a -t %[1]s -r %s\n", service, server)
	}

	s.must("lvs1", table, "ipvsadm", "-R")

	const traces = "nft list ruleset; ip -o link list up; ip -o address list scope global"
	before := s.must("rs1", "", "sh", "-c", traces)
	up := strings.Fields("drover realserver up --vip 192.0.2.101,192.0.2.102,192.0.2.103,2001:db8::100 --tunnel xdp --tunnel-port 6080 --clamp-mss")
	t.Log(s.must("rs1", "", up...))

	for service := range tunnels {
		want := 1400
		if service[0] == '[' {
			want = 1380
		}
		if mss := s.fetch(service); mss != want {
			t.Errorf("%s: segments of %d bytes, want %d", service, mss, want)
		}
	}

	s.in("router", func() error {
		if conn, err := net.DialTimeout("tcp", "192.0.2.100:80", time.Second); err == nil {
			t.Error("a tunnel delivers to an address that is no VIP")
			return conn.Close()
		}
		return nil
	})

	s.must("rs1", "", up...) // it keeps the counter
	var status realserver.Status
	text := s.must("rs1", "", "drover", "realserver", "status", "--json")
	err := json.Unmarshal([]byte(text), &status)
	if err != nil || status.Clamped < 4 || status.MSS4 != 1400 || len(status.Problems) > 0 {
		t.Errorf("status: %s (%v)", text, err)
	}

	s.must("rs1", "", "drover", "realserver", "down")
	if after := s.must("rs1", "", "sh", "-c", traces); after != before {
		t.Errorf("the server was\n%sand is\n%s", before, after)
	}
}
