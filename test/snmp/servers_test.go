//go:build kernel61

package snmp

import (
	"net"
	"os"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/test/links"
	"github.com/drover-lvs/drover/test/must"
)

var serverDifferences = []difference{
	{"rates are those of a moment", `K\.3\.3\.1\.(3[2-6]|4[13579]|7[4-8])\..*|K\.3\.4\.1\.(2[2-6]|3[02468]|5[89]|6[0-2])\..*`, `\w+: \d+`, `\w+: \d+`},
}

// visit opens three TCP connections, which stay open, and asks twice by UDP.
func (s *side) visit() {
	var echo net.PacketConn
	s.far[1](func() {
		links.AddRoute(s.T, "192.0.2.0/24", "198.51.100.1")
		echo = must.Get(net.ListenPacket("udp", "198.51.100.2:8053"))
		for _, port := range []string{"8000", "8001"} {
			l := must.Get((&net.ListenConfig{KeepAlive: -1}).Listen(s.Context(), "tcp", "198.51.100.2:"+port))
			s.Cleanup(func() { l.Close() })
		}
	})
	defer echo.Close()

	s.far[0](func() {
		for range 3 {
			c := must.Get((&net.Dialer{KeepAlive: -1}).Dial("tcp", "192.0.2.100:80"))
			s.Cleanup(func() { c.Close() })
		}

		c := must.Get(net.Dial("udp", "192.0.2.100:53"))
		defer c.Close()

		for range 2 {
			must.Get(c.Write([]byte("question")))
			_, client, err := echo.ReadFrom(make([]byte, 100))
			must.NoError(s, err)
			must.Get(echo.WriteTo([]byte("a longer answer"), client))
			must.Get(c.Read(make([]byte, 100)))
		}
	})
}

func TestServers(t *testing.T) {
	j := newJudge(t, serverDifferences)
	conf := string(must.Get(testdata.ReadFile("testdata/servers.conf")))
	j.step("start", func(s *side) {
		s.write("notify", "#!/bin/sh\n")
		s.write("first", "0")
		s.write("second", "0")

		s.here(func() {
			links.AddAddress(t, "eth0", "192.0.2.100/32")
			must.NoError(t, os.WriteFile("/proc/sys/net/ipv4/ip_forward", []byte("1"), 0o644))
		})

		s.startDirector(conf, "-x", "-A", s.path("agentx"))
	}, "K.3.3.1.21.1 = Gauge32: 2", "K.3.4.1.15.1.2 = Gauge32: 0")

	j.step("traffic", (*side).visit, "K.3.3.1.38.1 = Counter64: 3", "K.3.4.1.29.2.1 = Counter64: 2")
	j.step("a weight rises", func(s *side) { s.write("second", "2") }, "K.3.4.1.7.1.3 = INTEGER: 6")
	j.step("a server fails", func(s *side) { s.write("first", "1") }, "K.3.4.1.6.1.2 = INTEGER: 2", "K.3.5.0.1")
	j.step("the quorum is lost", func(s *side) { s.write("second", "-2") }, "K.3.3.1.23.1 = INTEGER: 2", "K.3.5.0.2")

	j.step("all return", func(s *side) {
		s.write("first", "0")
		s.write("second", "0")
	}, "K.3.3.1.23.1 = INTEGER: 1", "K.3.4.1.7.1.3 = INTEGER: 4")

	j.step("a reload", func(s *side) {
		s.reload(conf[:strings.Index(conf, "virtual_server fwmark")])
	}, "K.3.3.1.4 = Gauge32: 9", "K.3.3.1.7 = Gauge32: 443")
	j.allowed = append(j.allowed, difference{
		"a stop sends traps only with omega", `K\.3\.5\.0\.[12]\t.*(K\.3\.3\.1\.7 = Gauge32: 53|"sites")\t.*`, `extra`, ``,
	})
	j.step("stop", func(s *side) { stop(s.director) }, "K.3.3.1.23 = INTEGER: 3")
}
