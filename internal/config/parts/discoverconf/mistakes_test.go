package discoverconf

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/config/configtest"
)

func TestMistakeTakesNoOtherEntry(t *testing.T) {
	for _, row := range []struct {
		lines, kept string
		badEntries  []string
	}{
		{"network 203.0.113/24 192.0.2.0/24 192.0.2.0/33", "[198.51.100.0/24 192.0.2.0/24]", []string{`network: "203.0.113/24"`, `"192.0.2.0/33"`}},
		{"network 192.0.2.0/7 2001:db8::/12", "[198.51.100.0/24]", []string{"would admit all of 192.0.0.0/7", "would admit all of 2000::/12"}},
		{"network 192.0.2.7/8 2001:db8::/16 0.0.0.0/0", "[198.51.100.0/24 192.0.0.0/8 2001::/16 0.0.0.0/0]", nil},
		{"service 192.0.2.100\nservice 192.0.2.100 81", "[198.51.100.0/24]", []string{"service: expected an address", "192.0.2.100 81: the file has no"}},
		{"zookeeper {\nhosts a:x b c;d\napplication e\n}", "[b:2181]", []string{`discover web: hosts: "a:x"`, `"c;d"`}},
		{"dns web {\nserver 192.0.2\nserver 192.0.2.1 5e\nserver 192.0.2.2\n}", "[192.0.2.2:53]", []string{"expected an IP address", "5e"}},
	} {
		c, _ := configtest.Load(t, discoverFile("NAT", "", webBlock+row.lines+"\n"+tcpChecked), Part)
		d := Of(c)[0]
		kept := fmt.Sprint(d.Networks)
		if d.Source.DNS != nil {
			kept = fmt.Sprint(d.Source.DNS.Servers)
		} else if d.Source.ZooKeeper != nil {
			kept = fmt.Sprint(d.Source.ZooKeeper.Hosts)
		}

		if kept != row.kept || len(c.LeftOut) != len(row.badEntries) {
			t.Fatalf("%q: kept %s and left out %v, want %s and %q", row.lines, kept, c.LeftOut, row.kept, row.badEntries)
		}

		for i, want := range row.badEntries {
			if !strings.Contains(c.LeftOut[i].Reason, want) {
				t.Errorf("%q: the status has %q, want %q", row.lines, c.LeftOut[i].Reason, want)
			}
		}
	}
}

func TestMisspeltSourceIsNotTheAgents(t *testing.T) {
	for line, want := range map[string]string{"fiel /etc/web.json": "file", "konsull {\n}": "consul", "max 4": "", "colour red": "", "dsn web\n" + fileSource: "file"} {
		c, _ := configtest.Load(t, discoverFile("NAT", "", webBlock+line+"\n"+tcpChecked), Part)
		s := Of(c)[0].Source
		if s.Kind != want || s.Broken != (want != "" && !strings.Contains(line, fileSource)) {
			t.Errorf("%q: got %+v, want the kind %q", line, s, want)
		}
	}
}

func TestExceptedNetworkIsRefused(t *testing.T) {
	c, findings := configtest.Load(t, discoverFile("NAT", "", webBlock+"network 203.0.113.0/24 !203.0.113.9\n"+fileSource+tcpChecked), Part)
	refuses := func(server string) bool { return Of(c)[0].Refuses(netip.MustParseAddrPort(server)) != "" }
	if !refuses("203.0.113.9:80") || refuses("203.0.113.8:80") || len(findings) != 1 {
		t.Errorf("want only 203.0.113.9 refused, with one warning; got %q", findings)
	}
}
