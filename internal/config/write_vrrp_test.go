package config

import (
	"strings"
	"testing"
)

// TestShown: lines that "config show" prints for a file, and the findings that the file has.
func TestShown(t *testing.T) {
	t.Parallel()

	const unicast = "vrrp_instance V {\nvirtual_router_id 1\nunicast_peer {\n192.0.2.2\n}\nvirtual_ipaddress {\n192.0.2.100\n}\n"
	for _, c := range []struct{ name, text, shown, finding string }{
		{"static address", "static_ipaddress {\n192.0.2.7/24 dev eth0\n}", "static address 192.0.2.7/24 dev eth0", ""},
		{"static route", "static_routes {\n203.0.113.0/24 via 192.0.2.9 dev eth0\n}", "static route 203.0.113.0/24 via 192.0.2.9 dev eth0", ""},
		{"static rule", "static_rules {\nfrom 192.0.2.0/24 table 7 priority 9\n}", "static rule from 192.0.2.0/24 table 7 priority 9", ""},
		{"process", "vrrp_track_process p {\nprocess nginx\n}", "process nginx parameters any weight 0 quorum 1", ""},
		{"multihop", "bfd_instance b {\nneighbor_ip 192.0.2.9\nmultihop\n}", "multihop yes", "set max_hops"},
		{"no interface", unicast + "unicast_src_ip 192.0.2.1\n}", "address 192.0.2.100/32 dev eth0", ""},
		{"no interface, no source", unicast + "}", "", "it needs unicast_src_ip"},
		{"track_group", "track_group T {\ngroup {\nV\n}\n}", "", "T: vrrp_instance V does not exist"},
		{"ca", "SSL {\nca /dev/null\n}", "", "verifies the server's certificate"},
	} {
		conf, findings, err := Load(writeFile(t, c.text), Options{HasInterface: hasTestInterface})
		if err != nil {
			t.Fatal(err)
		}

		var out strings.Builder
		if err := conf.WriteText(&out); err != nil || !strings.Contains(joined(strings.Fields(out.String())), c.shown) {
			t.Errorf("%s: %q is not shown (%v):\n%s", c.name, c.shown, err, &out)
		}

		said := ""
		for _, f := range findings {
			said += f.Reason + "\n"
		}

		if (said == "") != (c.finding == "") || !strings.Contains(said, c.finding) {
			t.Errorf("%s: findings %q, want %q", c.name, said, c.finding)
		}
	}
}
