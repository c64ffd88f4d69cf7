//go:build kernel61

package kernel

import (
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/test/must"
)

// An sctpSite has a client, a director and two servers, joined by veth pairs. Each server also has
// a link to the client, for its direct replies.
type sctpSite struct {
	client, director *namespace
	servers          [2]*namespace
}

// An sctpFamily makes the site's addresses. Network 1 is the client's link, 2 and 3 are the
// servers', 4 and 5 are the direct links, and 9 has the VIP and the address from which the client
// connects without NAT.
type sctpFamily struct {
	format string
	bits   int
}

var sctpFamilies = []sctpFamily{{"10.7.%d.%d", 24}, {"2001:db8:%d::%d", 64}}

func (f sctpFamily) at(network, host int) netip.Addr {
	return netip.MustParseAddr(fmt.Sprintf(f.format, network, host))
}

func (f sctpFamily) vip() netip.Addr          { return f.at(9, 100) }
func (f sctpFamily) directClient() netip.Addr { return f.at(9, 10) }

const sctpPort, sctpServerPort = 3868, 13868

// in runs a program in a namespace, and returns its output.
func (n *namespace) in(t *testing.T, stdin, program string, args ...string) string {
	t.Helper()

	var r result
	must.NoError(t, n.run(func() (err error) {
		r, err = spawn(program, args, stdin)
		return err
	}))

	if r.Status != 0 {
		t.Fatalf("%s %s: %+v", program, args, r)
	}

	return r.Stdout
}

func newSCTPSite(t *testing.T) *sctpSite {
	t.Helper()

	s := &sctpSite{newNamespace(t), newNamespace(t), [2]*namespace{newNamespace(t), newNamespace(t)}}
	order := []*namespace{s.client, s.director, s.servers[0], s.servers[1]} // a link's first end makes it
	lines := map[*namespace][]string{}
	add := func(n *namespace, format string, args ...any) {
		lines[n] = append(lines[n], fmt.Sprintf(format, args...))
	}
	for i, ends := range [][2]int{{0, 1}, {1, 2}, {1, 3}, {0, 2}, {0, 3}} {
		network := i + 1
		tid := 0
		must.NoError(t, order[ends[1]].run(func() error {
			tid = unix.Gettid()
			return nil
		}))

		add(order[ends[0]], "link add net%d type veth peer name net%[1]d netns %d", network, tid)

		for host, end := range ends {
			add(order[end], "link set net%d up", network)
			for _, f := range sctpFamilies {
				add(order[end], "addr add %s/%d dev net%d", f.at(network, host+1), f.bits, network)
			}
		}
	}

	for _, f := range sctpFamilies {
		add(s.client, "addr add %s dev lo\nroute add %s via %s", f.directClient(), f.vip(), f.at(1, 2))
		add(s.director, "addr add %s dev lo\nroute add %s via %s", f.vip(), f.directClient(), f.at(1, 1))
		for i, server := range s.servers {
			add(server, "addr add %s dev lo\nroute add %s via %s", f.vip(), f.directClient(), f.at(4+i, 1))
			add(server, "route add default via %s", f.at(2+i, 1))
		}
	}

	for _, server := range s.servers {
		add(server, "link set tunl0 up\nlink set ip6tnl0 up")
	}

	for _, n := range order {
		must.NoError(t, n.run(func() error { return set(settings) }))
	}

	// The client sends again after this time what was too large for a tunnel.
	must.NoError(t, s.client.run(func() error { return os.WriteFile("/proc/sys/net/sctp/rto_initial", []byte("1000"), 0o644) }))
	for _, n := range order {
		n.in(t, "link set lo up\n"+strings.Join(lines[n], "\n")+"\n", "ip", "-batch", "-")
	}

	for i, server := range s.servers {
		for _, f := range sctpFamilies {
			serveSCTP(t, server, byte('1'+i), netip.AddrPortFrom(f.vip(), sctpPort))
			serveSCTP(t, server, byte('1'+i), netip.AddrPortFrom(f.at(2+i, 2), sctpServerPort))
		}
	}

	return s
}

// finishPackets makes the namespaces segment their packets and compute their CRCs, which a veth leaves undone.
func finishPackets(t *testing.T, all ...*namespace) {
	t.Helper()
	for _, n := range all {
		n.in(t, "", "sh", "-ec", `for d in $(grep -o 'net[0-9]' /proc/net/dev); do ethtool -K $d tx off tx-sctp-segmentation off; done`)
	}
}

func sockaddr(a netip.AddrPort) (domain int, address unix.Sockaddr) {
	if a.Addr().Is4() {
		return unix.AF_INET, &unix.SockaddrInet4{Addr: a.Addr().As4(), Port: int(a.Port())}
	}
	return unix.AF_INET6, &unix.SockaddrInet6{Addr: a.Addr().As16(), Port: int(a.Port())}
}

// sctpSocket returns a socket that is bound to one address, and so is not multi-homed. Package net takes it for TCP.
func sctpSocket(t *testing.T, n *namespace, at netip.AddrPort, start func(fd int) error) *os.File {
	t.Helper()

	var fd int
	must.NoError(t, n.run(func() (err error) {
		domain, address := sockaddr(at)
		if fd, err = unix.Socket(domain, unix.SOCK_STREAM|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, unix.IPPROTO_SCTP); err != nil {
			return err
		}
		return firstError(unix.Bind(fd, address), start(fd))
	}))

	return os.NewFile(uintptr(fd), at.String())
}

// serveSCTP sends each client the server's name, and then echoes what it receives.
func serveSCTP(t *testing.T, n *namespace, name byte, at netip.AddrPort) {
	t.Helper()

	file := sctpSocket(t, n, at, func(fd int) error { return unix.Listen(fd, 8) })
	defer file.Close()

	listener, err := net.FileListener(file)
	must.NoError(t, err)
	t.Cleanup(func() { listener.Close() })

	go func() {
		for {
			c, err := listener.Accept()
			if err != nil {
				return
			}

			go func() {
				defer c.Close()
				_, _ = c.Write([]byte{name})                                   // the client reports what is missing
				_, _ = io.Copy(struct{ io.Writer }{c}, struct{ io.Reader }{c}) // without splice(2)
			}()
		}
	}()
}

func (s *sctpSite) dial(t *testing.T, from, to netip.AddrPort) net.Conn {
	t.Helper()

	file := sctpSocket(t, s.client, from, func(fd int) error {
		_, address := sockaddr(to)
		if err := unix.Connect(fd, address); err != unix.EINPROGRESS {
			return err
		}
		return nil
	})
	defer file.Close()

	c, err := net.FileConn(file)
	must.NoError(t, err)
	t.Cleanup(func() { c.Close() })

	return c
}
