package system

import (
	"bytes"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"syscall"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/tier"
)

// TestSlowLocalSources: a program on a director that is a server too reaches every server, whatever its source address.
func TestSlowLocalSources(t *testing.T) {
	tier.Slow(t)
	t.Parallel()

	for _, cfg := range []lab.Config{
		{Mode: lab.DR}, {Mode: lab.DR, Tuned: true}, {Mode: lab.TUN}, {Mode: lab.TUN, Tuned: true}, {Mode: lab.NAT}, {Mode: lab.FNAT},
	} {
		t.Run(fmt.Sprint(cfg.Mode, " XDP ", cfg.Tuned), func(t *testing.T) {
			t.Parallel()

			c := newCluster(t, cfg)
			c.run(lab.Director, "sysctl -w net.ipv4.conf.all.rp_filter=1")
			if cfg.Tuned {
				c.run(lab.Director, "drover datapath load --native")
			}

			c.serveOn(lab.Director, c.serverPort())
			for _, f := range families {
				c.localSources(f)
			}
		})
	}
}

func (c *cluster) localSources(f lab.Family) {
	c.balance(f, lab.Director, "rs1", "rs2")
	c.balanceEcho(f, "rs1")
	vip := c.Topology.VIP(f)
	own := c.Topology.Addr(lab.Director, f)

	answers := func(from netip.Addr) []string {
		var names []string
		for range 3 {
			name, err := c.askFromAddr(lab.Director, &net.TCPAddr{IP: from.AsSlice()}, c.vip(f, 80), limit)
			must.NoError(c.t, err)
			names = append(names, name)
		}

		return serverNames(names)
	}

	for _, from := range []netip.Addr{{}, vip, own, netip.MustParseAddrPort(loopback(80)(c, f)).Addr()} {
		check(c.t, fmt.Sprint("servers from ", from), []string{lab.Director, "rs1", "rs2"}, answers(from))
		c.wantEcho(f, c.sendFromDirector(from, c.vip(f, echoPort), []byte("hello")), 0, []byte("hello"))
	}

	c.deleteServer(f, lab.Director)
	check(c.t, "servers without the director's own", []string{"rs1", "rs2"}, answers(vip))
	c.uploadFromDirector(f)
	if c.Config.Mode == lab.DR {
		full := make([]byte, map[lab.Family]int{lab.V4: 1472, lab.V6: 1452}[f]) // the answer has two fragments
		c.wantEcho(f, c.sendFromDirector(vip, c.vip(f, echoPort), full), 1, full)
		c.wantRefusedDatagram(f)
	}

	c.run(lab.Director, fmt.Sprintf("drover datapath vip %s standby", vip))
	if !c.Config.Mode.Translates() {
		check(c.t, "servers on standby", []string{lab.Director}, answers(vip))
	}
}

func (c *cluster) sendFromDirector(from netip.Addr, to string, data []byte) (conn *net.UDPConn) {
	c.t.Helper()

	must.NoError(c.t, c.Do(lab.Director, func() (err error) {
		conn, err = net.DialUDP("udp", &net.UDPAddr{IP: from.AsSlice()}, net.UDPAddrFromAddrPort(netip.MustParseAddrPort(to)))
		return err
	}))
	c.t.Cleanup(func() { conn.Close() })

	_, err := conn.Write(data)
	must.NoError(c.t, err)
	return conn
}

// uploadFromDirector sends full segments, which must fit into a tunnel.
func (c *cluster) uploadFromDirector(f lab.Family) {
	c.t.Helper()
	got := c.outcome(lab.Director, c.url(f, "/"), bytes.NewReader(make([]byte, 100_000)))
	if got != "rs1" && got != "rs2" {
		c.t.Errorf("%s: an upload: %s", f, got)
	}
}

func (c *cluster) wantRefusedDatagram(f lab.Family) {
	c.t.Helper()

	const closed = 9999
	c.ipvsadm("-A -u " + c.vip(f, closed))
	c.ipvsadm("-a -g -u " + c.vip(f, closed) + " -r " + c.rip("rs1", f, closed))

	conn := c.sendFromDirector(netip.Addr{}, c.vip(f, closed), []byte("hello"))
	must.NoError(c.t, conn.SetReadDeadline(time.Now().Add(limit)))
	if _, err := conn.Read(make([]byte, 1)); !errors.Is(err, syscall.ECONNREFUSED) {
		c.t.Errorf("%s: a closed port: %v, want refused", f, err)
	}
}
