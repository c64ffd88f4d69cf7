package firewall

import (
	"net/netip"
	"testing"
)

func TestARPRules(t *testing.T) {
	chain := func(hook, rules string) string {
		return "table arp t {\n\tchain c {\n\t\ttype filter hook " + hook + " priority filter; policy accept;\n\t\t" + rules + "\n\t}\n}\n"
	}
	const ethernet, saved = "arp htype 1 arp hlen 6 arp plen 4 ", "*filter\n:INPUT ACCEPT\n:OUTPUT ACCEPT\n"
	for _, row := range []struct {
		text              string
		answers, requests bool
	}{
		{saved + "-A INPUT -j DROP -d 192.0.2.100\n", true, false},
		{saved + "-A OUTPUT -j mangle -s 192.0.2.100 --mangle-ip-s 192.0.2.11\n", true, true},
		{saved + "-A INPUT -j DROP -i eth0 -d 192.0.2.96/28\n", true, false},
		{saved + "-A INPUT -j DROP -i eth1 -d 192.0.2.100\n", false, false},
		{saved + "-A INPUT -j DROP ! -d 192.0.2.100\n", false, false},
		{saved + "-A INPUT -j DROP -s 192.0.2.1 -d 192.0.2.100\n", false, false},
		{saved + "-A INPUT -j ACCEPT\n-A INPUT -j DROP -d 192.0.2.100\n", false, false},
		{saved + "-A unused -j DROP -d 192.0.2.100\n", false, false},
		{chain("input", ethernet+"arp daddr ip 192.0.2.100 counter packets 4 bytes 112 drop"), true, false},
		{chain("output", ethernet+"arp saddr ip 192.0.2.100 counter packets 0 bytes 0 xt target mangle"), true, true},
		{chain("output", "arp saddr ip 192.0.2.100 arp saddr ip set 192.0.2.11"), true, true},
		{chain("input", `iifname "eth0" arp operation request arp daddr ip { 192.0.2.99, 192.0.2.100 } drop`), true, false},
		{chain("input", "arp daddr ip 192.0.2.101 drop"), false, false},
		{chain("input", "arp daddr ip != 192.0.2.100 drop"), false, false},
		{chain("input", "arp operation reply arp daddr ip 192.0.2.100 drop"), false, false},
		{"table arp t {\nflags dormant\nchain c {\ntype filter hook input priority 0;\narp daddr ip 192.0.2.100 drop\n}\n}\n", false, false},
	} {
		answers, requests := parseARP(row.text).Hide(netip.MustParseAddr("192.0.2.100"), "eth0")
		if answers != row.answers || requests != row.requests {
			t.Errorf("%shides answers %v and requests %v, want %v and %v",
				row.text, answers, requests, row.answers, row.requests)
		}
	}
}
