//go:build fleet

// Package ecmp tests forwarding by several active directors. The tests set the router's multipath routes themselves.
package ecmp

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/lab/fleet"
	"github.com/drover-lvs/drover/internal/lab/leftover"
	"github.com/drover-lvs/drover/test/fleet/harness"
	"github.com/drover-lvs/drover/test/must"
)

func TestMain(m *testing.M) { harness.Main(m) }

// The VIPs' TCP ports, by what is behind them.
const (
	wlcPort        = 81
	mhPort         = 82
	persistentPort = 83
	echoPort       = 53 // UDP: the lab's servers answer with their name and the datagram
)

// A site is a fleet with a service on each of those ports.
type site struct {
	*fleet.Fleet
	t *testing.T
}

// A variant is what differs between the directors' files.
type variant struct {
	withoutRS3, noSync bool
	more               string
}

func newSite(t *testing.T, mode lab.Mode, directors int, v variant) *site {
	t.Helper()

	f, err := fleet.Up(t.Context(), fleet.Config{Router: fleet.NoRouter, Lab: lab.Config{
		Name: fmt.Sprintf("%s%s%d", leftover.Prefix(), mode, directors), Program: harness.Program,
		Mode: mode, Layout: mode.Layouts()[0], Directors: directors,
	}})
	must.NoError(t, err)
	t.Cleanup(func() { must.NoError(t, f.Down()) })

	s := &site{f, t}
	for _, rs := range lab.Servers {
		for port := wlcPort; port <= persistentPort; port++ {
			s.serve(rs, port)
		}
	}

	must.NoError(t, f.Write(s.settings(v), f.Directors...))
	for _, node := range f.Directors {
		must.NoError(t, f.StartServer(t.Context(), node))
	}

	s.awaitSync()
	return s
}

// subtest runs f with all directors in the routes.
func (s *site) subtest(name string, f func(*site)) {
	s.t.Run(name, func(t *testing.T) {
		sub := &site{s.Fleet, t}
		sub.via(s.Directors...)
		f(sub)
	})
}

func (s *site) settings(v variant) fleet.Settings {
	text := v.more
	servers := lab.Servers
	if v.withoutRS3 {
		servers = servers[:2]
	}

	for _, vip := range s.Topology.VIPs {
		add := func(port int, lines string) {
			text += fmt.Sprintf("virtual_server %v %d {\nlvs_method %s\ndelay_loop 1\n%s\n",
				vip, port, strings.ToUpper(string(s.Config.Mode)), lines)
			for i, rs := range servers {
				text += fmt.Sprintf("real_server %v %d {\nweight %d\nTCP_CHECK {\nconnect_port 80\nconnect_timeout 2\nretry 1\ndelay_before_retry 1\n}\n}\n",
					s.addr(rs, vip), port, 7+i)
			}

			text += "}\n"
		}

		add(wlcPort, "protocol TCP\nlvs_sched wlc")
		add(mhPort, "protocol TCP")
		add(persistentPort, "protocol TCP\nlvs_sched wlc\npersistence_timeout 300")
		add(echoPort, "protocol UDP")
	}

	return fleet.Settings{Neighbor: "hold_time 9", Servers: servers, More: text, NoSync: v.noSync}
}

func (s *site) reload(v variant, directors ...string) {
	s.t.Helper()
	must.NoError(s.t, s.Write(s.settings(v), directors...))
	for _, node := range directors {
		s.run(node, "drover reload")
	}
}

func (s *site) addr(node string, like netip.Addr) netip.Addr {
	if like.Is4() {
		return s.Topology.Addr(node, lab.V4)
	}
	return s.Topology.Addr(node, lab.V6)
}

func (s *site) run(node, format string, args ...any) string {
	s.t.Helper()
	out, err := s.Exec(s.t.Context(), node, "sh", "-ec", fmt.Sprintf(format, args...))
	must.NoError(s.t, err)
	return string(out)
}

func (s *site) via(directors ...string) {
	s.t.Helper()
	must.NoError(s.t, s.SetRoutes(directors...))
}

func (s *site) await(what string, done func() bool) {
	s.t.Helper()

	harness.Eventually(s.t, func() string {
		if done() {
			return ""
		}
		return "still waiting until " + what
	})
}

func (s *site) syncOf(node string) status.SyncStatus {
	s.t.Helper()
	var out struct{ Director status.SyncStatus }
	must.NoError(s.t, json.Unmarshal([]byte(s.run(node, "drover sync --json")), &out))
	return out.Director
}

func (s *site) awaitSync() {
	s.t.Helper()

	for _, node := range s.Directors {
		s.await(node+" is in step with all", func() bool {
			peers := s.syncOf(node).Peers
			return len(peers) == len(s.Directors)-1 &&
				!slices.ContainsFunc(peers, func(p status.SyncPeer) bool { return !p.Synced })
		})
	}
}

// serve answers each byte with the last digit of the server's name.
func (s *site) serve(rs string, port int) {
	var l net.Listener
	must.NoError(s.t, s.Do(rs, func() (err error) {
		l, err = net.Listen("tcp", netip.AddrPortFrom(netip.IPv6Unspecified(), uint16(port)).String())
		return err
	}))

	ctx := s.t.Context()
	s.t.Cleanup(func() { l.Close() })

	go func() {
		for c, err := l.Accept(); err == nil; c, err = l.Accept() {
			go func() {
				defer c.Close()
				defer context.AfterFunc(ctx, func() { c.Close() })()

				buffer := make([]byte, 4096)
				for n, err := c.Read(buffer); err == nil; n, err = c.Read(buffer) {
					_, _ = c.Write(bytes.Repeat([]byte(rs[len(rs)-1:]), n)) // the next read fails too
				}
			}()
		}
	}()
}

// dial opens n connections to an address. The client picks their source if it is the zero value.
func (s *site) dial(n int, source netip.Addr, to netip.AddrPort) (conns []net.Conn) {
	s.t.Helper()

	dialer := net.Dialer{Timeout: harness.Timeout, LocalAddr: &net.TCPAddr{IP: source.AsSlice()}}
	must.NoError(s.t, s.Do(lab.Client, func() error {
		for range n {
			c, err := dialer.Dial("tcp", to.String())
			if err != nil {
				return err
			}
			s.t.Cleanup(func() { c.Close() })
			conns = append(conns, c)
		}

		return nil
	}))

	return conns
}

// dialAll opens n connections to a port of each VIP.
func (s *site) dialAll(n int, port uint16) (conns []net.Conn) {
	s.t.Helper()
	for _, vip := range s.Topology.VIPs {
		conns = append(conns, s.dial(n, netip.Addr{}, netip.AddrPortFrom(vip, port))...)
	}
	return conns
}

// ask exchanges size bytes on each connection at once. It returns a digit for each one's server, or
// "!" if it is broken.
func ask(conns []net.Conn, size int) string {
	servers := bytes.Repeat([]byte("!"), len(conns))
	var all sync.WaitGroup
	for i, c := range conns {
		all.Go(func() {
			buffer := make([]byte, size)
			_ = c.SetDeadline(time.Now().Add(harness.Timeout)) // the write fails too
			if _, err := c.Write(buffer); err != nil {
				return
			}
			if _, err := io.ReadFull(c, buffer); err == nil {
				servers[i] = buffer[0]
			}
		})
	}

	all.Wait()
	return string(servers)
}

// whole fails the test if a connection is broken, and returns the servers as ask does.
func (s *site) whole(what string, conns []net.Conn) string {
	s.t.Helper()
	servers := ask(conns, 1)
	if broken := strings.Count(servers, "!"); broken > 0 {
		s.t.Fatalf("%s: %d of %d connections are broken", what, broken, len(conns))
	}
	return servers
}

// newClients gives the client the addresses that end in first and the n-1 next numbers, in a VIP's family.
func (s *site) newClients(vip netip.Addr, first, n int) (addrs []netip.Addr) {
	s.t.Helper()

	var commands string
	for i := range n {
		b := s.addr(lab.Client, vip).AsSlice()
		b[len(b)-1] = byte(first + i)
		a, _ := netip.AddrFromSlice(b)
		addrs = append(addrs, a)
		commands = commands + "address add " + a.String() + " dev eth0"
		if a.Is6() {
			commands += " nodad preferred_lft 0" // no other test's source
		}

		commands += "\n"
	}

	s.run(lab.Client, "echo '%s' | ip -b -", commands)
	return addrs
}
