//go:build twin

package snmp

import (
	"maps"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/net/vrrp"
	"github.com/drover-lvs/drover/test/links"
	"github.com/drover-lvs/drover/test/must"
)

var vrrpDifferences = []difference{
	{"there are no tables of routes and rules", `K\.2\.(7|8|11)\..*`, `.+`, ``},
	{"the time since the start", `V2\.1\.3\.1\.13\..*|V3\.1\.1\.1\.1\.12\..*`, `Timeticks: .*`, `Timeticks: .*`},
	{"commands are shown as written", `K\.2\.9\.1\.3\.2`, `.*/usr/bin/true.*`, `.*'/bin/true.*`},
	{"a VMAC exists only while its instance is MASTER", `K\.2\.6\.1\.7\.2\.1`, `INTEGER: \d+`, `INTEGER: \d+`},
	{"adverts with a wrong interval are counted", `V2\.2\.4\.1\.3\.10\.20|V3\.1\.2\.5\.1\.4\.10\.20\.1`, `Counter..: 0`, `Counter..: 1`},
	{"every member of a failed sync group sends priority 0", `V2\.2\.4\.1\.7\.11\.52|V3\.1\.2\.5\.1\.8\.11\.52\.1`, `Counter..: 0`, `Counter..: 1`},
	{"2.2.7 shows only the first instance in RFC 2787's tables", `V2\.(1\.3|2\.4)\.1\.\d+\.1.\.5.`, ``, `.+`},
	{"2.2.7 calls the VIPs of later instances not advertised", `K\.2\.6\.1\.11\.[2-5]\.\d`, `INTEGER: 2`, `INTEGER: 1`},
}

// advertise sends one advert from a neighbour. spoil, which may be nil, changes its bytes.
func (s *side) advertise(a vrrp.Advert, spoil func([]byte)) {
	link := 0
	from := netip.MustParseAddr("192.0.2.2")
	to := netip.MustParseAddr("224.0.0.18")
	if a.Version == 3 {
		link = 1
		from = netip.MustParseAddr("198.51.100.2")
		to = netip.MustParseAddr("198.51.100.1")
	}

	payload := a.Marshal(from, to, true)
	if spoil != nil {
		spoil(payload)
	}

	s.far[link](func() {
		socket := must.Get(vrrp.Listen(s.Context(), vrrp.SocketKey{Device: "far", Index: links.Device(s.T, "far").Attrs().Index}))
		defer socket.Close()
		must.NoError(s, socket.Send(payload, from, to))
	})
}

func toSlow(priority uint8, password string) vrrp.Advert {
	a := vrrp.Advert{Version: 2, VRID: 20, Priority: priority, Interval: 250 * time.Second, Auth: vrrp.AuthPass, Addresses: []netip.Addr{netip.MustParseAddr("192.0.2.120")}}
	copy(a.Password[:], password)
	return a
}

func toUnicast(priority uint8) vrrp.Advert {
	return vrrp.Advert{Version: 3, VRID: 30, Priority: priority, Interval: 40 * time.Second, Addresses: []netip.Addr{netip.MustParseAddr("198.51.100.130")}}
}

func startVRRP(s *side) {
	s.write("web", "#!/bin/sh\n")
	s.write("maintenance", "0")
	s.write("bonus", "4")
	s.startDirector(string(must.Get(testdata.ReadFile("testdata/vrrp.conf"))))
}

func TestVRRP(t *testing.T) {
	j := newJudge(t, vrrpDifferences)
	j.step("start", startVRRP, "K.2.1.1.3.1 = INTEGER: 2", "K.2.3.1.4.3 = INTEGER: 2", "K.2.3.1.4.4 = INTEGER: 1", "V2.0.1", "V3.0.1")

	var modules [2][]string
	for i, s := range j.sides {
		modules[i] = slices.Sorted(maps.Values(must.Get(s.walk(sysORDescr))))
	}

	if diff := cmp.Diff(modules[0], modules[1]); diff != "" {
		t.Errorf("sysORTable (-keepalived +Drover):\n%s", diff)
	}

	j.step("another master", func(s *side) {
		s.advertise(toSlow(251, "secret"), nil)
		s.advertise(toUnicast(251), nil)
	}, "V3.1.2.5.1.3.10.20.1 = Counter64: 1", "V3.1.1.1.1.3.11.30.1 = Hex-STRING: C6 33 64 02")

	j.step("faulty adverts", func(s *side) {
		s.advertise(toSlow(251, "wrong"), nil)
		open, quick := toSlow(251, ""), toSlow(251, "secret")
		open.Auth = vrrp.AuthNone
		quick.Interval = time.Second
		s.advertise(open, nil)
		s.advertise(quick, nil)
		s.advertise(toUnicast(251), func(b []byte) { b[6]++ })
	}, "V2.0.2", "V3.0.2", "V3.1.2.1.0 = Counter64: 1", "V3.1.2.5.1.4.10.20.1 = Counter64: 1")

	j.step("the masters resign", func(s *side) {
		s.advertise(toSlow(0, "secret"), nil)
		s.advertise(toUnicast(0), nil)
	}, "K.2.3.1.4.4 = INTEGER: 2", "K.2.3.1.4.5 = INTEGER: 2")

	j.step("a higher priority", func(s *side) { s.advertise(toSlow(252, "secret"), nil) }, "K.2.3.1.4.4 = INTEGER: 1")
	j.step("a script fails", func(s *side) { s.write("web", "#!/bin/sh\nexit 1\n") }, "K.2.9.1.6.1 = INTEGER: 2", "K.2.3.1.8.3 = INTEGER: 59")
	j.step("the group fails", func(s *side) { s.write("maintenance", "1") }, "K.2.1.1.3.1 = INTEGER: 3", "K.2.6.1.10.1.1 = INTEGER: 2", "K.2.10.0.1")
	j.step("the group returns", func(s *side) { s.write("maintenance", "0") }, "K.2.1.1.3.1 = INTEGER: 2", "K.2.6.1.10.1.1 = INTEGER: 1")
	j.step("stop", func(s *side) { stop(s.director) }, "K.2.3.1.4 = INTEGER: 5")
}

// TestWithoutSNMPD runs Drover alone: keepalived takes two minutes to find a new snmpd.
func TestWithoutSNMPD(t *testing.T) {
	s := newSides(t)[1]
	isMaster := func() bool {
		values, _ := s.walk(keepalived + ".2.3.1.4") // snmpd may not answer yet
		return values["K.2.3.1.4.1"] == "INTEGER: 2"
	}

	logged := func(text string, n int) func() bool {
		return func() bool { return strings.Count(s.read("director.log"), text) >= n }
	}
	stop(s.snmpd)
	startVRRP(s)
	must.Eventually(t, "MASTER without snmpd", logged("(front) Entering MASTER", 1))
	s.startSNMPD()
	must.Eventually(t, "the first snmpd", isMaster)

	must.NoError(t, s.snmpd.Process.Signal(unix.SIGSTOP))
	s.write("maintenance", "1")
	must.Eventually(t, "FAULT while snmpd hangs", logged("(front) Entering FAULT", 1))
	s.write("maintenance", "0")
	must.Eventually(t, "MASTER while snmpd hangs", logged("(front) Entering MASTER", 2))

	must.NoError(t, s.snmpd.Process.Kill())
	stop(s.snmpd)
	s.startSNMPD()
	must.Eventually(t, "the second snmpd", isMaster)
	if logged("(front) Entering", 7)() {
		t.Error("the instance has changed its state more often than the test made it")
	}
}
