package datapath

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"strings"
	"sync"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/tier"
)

var spliceModes = map[string]lvs.ServiceFlags{
	"SYN proxy": lvs.SynProxy, "PROXY": lvs.ProxyProtocol, "both": lvs.SynProxy | lvs.ProxyProtocol,
}

// Bits of tcp_info's options (linux/tcp.h): timestamps, SACK and window scaling.
const allTCPOptions = 1 | 2 | 4

const greeting = "220 ready\r\n"

// echo returns a server that reads the PROXY header if it expects one, may greet, and then sends
// back all that it has got.
func echo(vip netip.AddrPort, flags lvs.ServiceFlags, greets bool) func(net.Conn) {
	return func(c net.Conn) {
		var header []byte
		if flags&lvs.ProxyProtocol != 0 {
			header = make([]byte, len(proxyHeader(vip, vip)))
		}
		if _, err := io.ReadFull(c, header); err != nil {
			return
		}
		if greets {
			fmt.Fprint(c, greeting)
		}

		_, _ = io.Copy(c, io.MultiReader(bytes.NewReader(header), c)) // the client compares it
	}
}

// askEcho sends that many bytes to echo, after its greeting if it has one. It returns what went wrong.
func (s *site) askEcho(vip netip.AddrPort, flags lvs.ServiceFlags, greets bool, size int, options uint8) error {
	c, err := s.dial(vip, waitTimeout)
	if err != nil {
		return err
	}
	defer c.Close()

	if info, err := tcpInfo(c); err != nil || info.Options&options != options {
		return fmt.Errorf("the client lacks options: %+v, %v", info, err)
	}

	got := make([]byte, len(greeting))
	if greets {
		if _, err := io.ReadFull(c, got); err != nil || string(got) != greeting {
			return fmt.Errorf("the greeting is %q: %v", got, err)
		}
	}

	want := pattern(size)
	go func(data []byte) {
		if _, err := c.Write(data); err == nil {
			_ = c.(*net.TCPConn).CloseWrite() // the reader notices a failure
		}
	}(want)

	if flags&lvs.ProxyProtocol != 0 {
		want = append([]byte(proxyHeader(c.LocalAddr().(*net.TCPAddr).AddrPort(), vip)), want...)
	}
	if got, err := io.ReadAll(c); err != nil || !bytes.Equal(got, want) {
		return fmt.Errorf("got %d bytes of %d, beginning %.60q: %v", len(got), len(want), got, err)
	}

	return nil
}

// A loss is a rule of nftables that drops packets of one connection. PORT stands for the port of its service.
type loss struct {
	atServer, atClient string
	modes              lvs.ServiceFlags // it needs one of these
	silent             bool             // it is also tried with a client that waits for a greeting
}

const (
	first   = " numgen inc mod 100000 0 counter drop"
	anyMode = lvs.SynProxy | lvs.ProxyProtocol
)

var losses = map[string]loss{
	"nothing":       {modes: anyMode, silent: true},
	"SYN":           {atServer: "tcp dport PORT tcp flags == syn" + first, modes: anyMode, silent: true},
	"third ACK":     {atServer: "tcp dport PORT tcp flags & syn == 0" + first, modes: anyMode, silent: true},
	"three ACKs":    {atServer: "tcp dport PORT tcp flags & syn == 0 numgen inc mod 100000 < 3 counter drop", modes: lvs.ProxyProtocol},
	"SYN-ACK":       {atClient: "tcp sport PORT tcp flags & syn == syn" + first, modes: anyMode, silent: true},
	"window update": {atClient: "tcp sport PORT tcp flags & syn == 0" + first, modes: lvs.SynProxy, silent: true},
	"some data": {
		atServer: "tcp dport PORT numgen inc mod 17 6 counter drop", atClient: "tcp sport PORT numgen inc mod 19 5 counter drop",
		modes: anyMode,
	},
}

// TestSlowSplicedSockets: Linux's TCP talks through each kind of splice, whatever is lost. All connections run at once,
// because most wait for a retransmission.
func TestSlowSplicedSockets(t *testing.T) {
	tier.Slow(t)

	eachHook(t, func(t *testing.T, s *site) {
		s.server(func() { shell(t, "echo 4096 65536 1000000 > /proc/sys/net/ipv4/tcp_rmem") }) // another window scale
		var atServer, atClient []string
		clients := map[string]func() error{}
		add := func(name string, p splicePool, flags lvs.ServiceFlags, l loss, greets bool) {
			vip := s.addPool(p, flags)
			s.serve(t, vip.Port(), echo(vip, flags, greets))

			port := strings.NewReplacer("PORT", fmt.Sprint(vip.Port()))
			if l.atServer != "" {
				atServer = append(atServer, port.Replace(l.atServer))
			}
			if l.atClient != "" {
				atClient = append(atClient, port.Replace(l.atClient))
			}

			clients[fmt.Sprintf("%s, port %d", name, vip.Port())] = func() error { return s.askEcho(vip, flags, greets, 200_000, allTCPOptions) }
		}

		for _, p := range splicePools {
			for mode, flags := range spliceModes {
				for name, l := range losses {
					name = p.name + ", " + mode + ", losing " + name
					if l.modes&flags != 0 {
						add(name, p, flags, l, false)
					}
					if l.modes&flags != 0 && l.silent {
						add(name+", server first", p, flags, l, true)
					}
				}
			}
		}

		s.server(func() { filter(t, atServer) })
		s.client(func() { filter(t, atClient) })
		s.together(t, clients)

		for _, in := range []func(func()){s.server, s.client} {
			in(func() {
				for line := range strings.Lines(shell(t, "nft list ruleset")) {
					if strings.Contains(line, "packets 0 ") {
						t.Errorf("nothing was lost by: %s", line)
					}
				}
			})
		}
	})
}

// together runs the clients side by side.
func (s *site) together(t *testing.T, clients map[string]func() error) {
	t.Helper()

	var running sync.WaitGroup
	for name, client := range clients {
		running.Go(func() {
			if err := client(); err != nil {
				t.Errorf("%s: %v", name, err)
			}
		})
	}

	running.Wait()
	if t.Failed() {
		t.Log(s.outcomes())
	}
}

// TestSlowSplicedOddServers: the server has no TCP options, uses SYN cookies itself, refuses, or is
// behind a narrow path.
func TestSlowSplicedOddServers(t *testing.T) {
	tier.Slow(t)

	const settings = "cd /proc/sys/net/ipv4; "
	eachHook(t, func(t *testing.T, s *site) {
		for _, step := range []struct {
			name     string
			in       func(func())
			commands string
		}{
			{"SYN cookies", s.server, settings + "echo 2 > tcp_syncookies"},
			{"no options", s.server, settings + "echo 1 > tcp_syncookies; for f in tcp_sack tcp_timestamps tcp_window_scaling; do echo 0 > $f; done"},
			{"a small MSS", s.server, "ip link set back_peer mtu 1400"},
			{"a narrow path to the client", func(f func()) { f() }, "ip link set front mtu 1300"},
		} {
			step.in(func() { shell(t, step.commands) })
			clients := map[string]func() error{}
			for _, p := range splicePools {
				for mode, flags := range spliceModes {
					vip := s.addPool(p, flags)

					// With the greeting, no data overtakes the header on another CPU. A server's
					// cookie would not match then.
					s.serve(t, vip.Port(), echo(vip, flags, true))
					if strings.Contains(step.name, "narrow") && flags&lvs.SynProxy == 0 {
						continue // nothing tells the client that the link is narrow
					}

					clients[step.name+", "+p.name+", "+mode] = func() error { return s.askEcho(vip, flags, true, 300_000, 0) }
				}
			}

			s.together(t, clients)
		}

		clients := map[string]func() error{}
		var rejects []string
		for _, p := range splicePools {
			for mode, flags := range spliceModes {
				closed := s.addPool(p, flags)
				rejected := s.addPool(p, flags)
				rejects = append(rejects, fmt.Sprintf("tcp dport %d reject", rejected.Port()))
				clients["RST, "+p.name+", "+mode] = func() error { return s.isRefused(closed) }
				clients["ICMP, "+p.name+", "+mode] = func() error { return s.isRefused(rejected) }
			}
		}

		s.server(func() {
			shell(t, settings+"echo 0 > icmp_ratelimit; echo 0 > ../ipv6/icmp/ratelimit")
			filter(t, rejects)
		})

		s.together(t, clients)
	})
}

// TestSlowSynProxyDeadServer: the server gets five SYNs for a silent client, which is then reset.
func TestSlowSynProxyDeadServer(t *testing.T) {
	tier.Slow(t)

	eachHook(t, func(t *testing.T, s *site) {
		vip := s.addPool(splicePools[len(splicePools)-1], lvs.SynProxy)
		s.server(func() { filter(t, []string{"tcp flags syn counter drop"}) })
		refused := make(chan error, 1)
		go func() { refused <- s.isRefused(vip) }()

		for syns := uint64(1); syns <= 5; syns++ {
			must.Eventually(t, "the next SYN", func() bool { return s.outcomes()["forward fullnat_in"] >= syns })
			s.skipped.Add(1000 << (syns - 1))
		}

		must.NoError(t, <-refused)
		if got := s.outcomes(); got["forward fullnat_in"] != 5 || got["answer reset"] != 1 {
			t.Errorf("outcomes %v, want five SYNs and a reset", got)
		}
	})
}

// isRefused returns an error unless a connection is refused or reset.
func (s *site) isRefused(vip netip.AddrPort) error {
	c, err := s.dial(vip, waitTimeout)
	if err == nil {
		defer c.Close()
		_, err = c.Read(make([]byte, 1))
	}
	if errors.Is(err, unix.ECONNREFUSED) || errors.Is(err, unix.ECONNRESET) {
		return nil
	}

	return fmt.Errorf("not refused: %v", err)
}
