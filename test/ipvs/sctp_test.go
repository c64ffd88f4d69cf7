//go:build kernel61

package ipvs

import (
	"errors"
	"net"
	"net/netip"
	"os"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/sys/unix"
)

func sockaddr(address string) unix.Sockaddr {
	a := netip.MustParseAddrPort(address)
	return &unix.SockaddrInet4{Addr: a.Addr().As4(), Port: int(a.Port())}
}

// sctpSocket returns a socket that is bound to one address, and so is not multi-homed. Package net takes it for TCP.
func sctpSocket[T any](address string, start func(fd int) error, wrap func(*os.File) (T, error)) (socket T, err error) {
	fd, err := unix.Socket(unix.AF_INET, unix.SOCK_STREAM|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, unix.IPPROTO_SCTP)
	if err != nil {
		return socket, err
	}

	file := os.NewFile(uintptr(fd), address)
	defer file.Close()

	if err := errors.Join(unix.Bind(fd, sockaddr(address)), start(fd)); err != nil {
		return socket, err
	}

	return wrap(file)
}

func listenSCTP(address string) (net.Listener, error) {
	return sctpSocket(address, func(fd int) error { return unix.Listen(fd, 64) }, net.FileListener)
}

// dialSCTP waits for the end of the handshake. If that has failed, the first write fails.
func dialSCTP(address string, timeout time.Duration) (net.Conn, error) {
	return sctpSocket("192.0.2.254:0", func(fd int) error {
		err := unix.Connect(fd, sockaddr(address))
		for err == unix.EINPROGRESS || err == unix.EINTR {
			_, err = unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLOUT}}, int(timeout.Milliseconds()))
		}
		return err
	}, net.FileConn)
}

// TestMigrateSCTP keeps 40 associations in use, by DR and by NAT to another port, from ip_vs to BPF
// and back. On BPF, they are traced, and live through a restore.
func TestMigrateSCTP(t *testing.T) {
	if oldKernel() {
		t.Skip("needs BPF")
	}

	vips := []string{"192.0.2.100", "192.0.2.101"}
	s := newCluster(t)
	s.expect("", "modprobe sctp", 0, "")
	s.sctp = true
	s.serve("rs1", "192.0.2.100:80")
	s.serve("rs2", "192.0.2.100:80")
	s.serve("rs3", "198.51.100.13:8080")
	s.IP("lvs1", "address add 192.0.2.100/32 dev eth0\naddress add 192.0.2.101/32 dev eth0")

	s.expect("lvs1", `ipvsadm -R <<END
-A --sctp-service 192.0.2.100:80 -s rr
-a --sctp-service 192.0.2.100:80 -r 192.0.2.11 -g
-a --sctp-service 192.0.2.100:80 -r 192.0.2.12 -g
-A --sctp-service 192.0.2.101:80 -p 600
-a --sctp-service 192.0.2.101:80 -r 198.51.100.13:8080 -m
END`, 0, "")

	s.Sysctl("lvs1", "vs/sloppy_sctp", "1") // with it, BPF could schedule an open association again
	open := append(s.visit(vips[0], 20), s.visit(vips[1], 20)...)
	table := s.rules("lvs1")

	c := s.gather(open, vips...)
	s.migrate("", 0, "100:80 works (handshakes", "101:80 works (handshakes", "1 persistent client", "is on BPF")
	s.stillServed("on BPF", open)
	s.expect("lvs1", "drover save", 0, "sloppy_sctp 1")
	s.expect("lvs1", "drover trace proto sctp host 192.0.2.101 port 80 --count 20", 0, "ESTABLISHED, server 198.51.100.13:8080")
	s.expect("lvs1", "drover save >"+s.file("lvs1", ".saved")+" && drover restore "+s.file("lvs1", ".saved"), 0, "")
	s.migrate("--back", 0, "100:80 works (handshakes", "101:80 works (handshakes", "is on ip_vs")
	if diff := cmp.Diff(table, s.rules("lvs1")); diff != "" {
		t.Errorf("back on ip_vs (-before +after):\n%s", diff)
	}

	s.disperse("to BPF and back", c, open)
}
