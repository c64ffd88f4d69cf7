package firewall

import (
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/lvs"
)

var nobody = map[string]int{"u": 65534, "g": 65534}

// The rules are as nft 1.0.6 and iptables-save 1.8.9 have printed them.
func TestOwnerRule(t *testing.T) {
	const root = "-A OUTPUT -m owner --uid-owner 0 -j ACCEPT"
	for _, row := range []struct {
		name, rules string
		warns       bool // of the first rule
	}{
		{"root is allowed", root + "\n-A OUTPUT -m owner --gid-owner 0-999 -j ACCEPT", true},
		{"others are refused", "-A OUTPUT -m owner ! --uid-owner 0 -j REJECT --reject-with icmp-port-unreachable", true},
		{"a range of groups", "-A OUTPUT -m owner --gid-owner 0-999 -j ACCEPT", true},
		{"the user is denied", "-A OUTPUT -m owner --uid-owner 65534 -j DROP", true},
		{"the user is allowed later", root + "\n-A OUTPUT -m owner --uid-owner 65534 -m comment --comment ours -j ACCEPT", false},
		{"the user is allowed by nft", "meta skuid 0 accept\nmeta skuid 1-65535 accept # handle 10", false},
		{"another user is denied", "-A OUTPUT -m owner --uid-owner 33 -j DROP", false},
		{"any socket", "-A OUTPUT -m owner --socket-exists -j ACCEPT", false},
		{"nft allows root", "meta skuid 0 accept # handle 2", true},
		{"nft allows both", "meta skuid { 0, 65534 } accept # handle 4", false},
		{"nft refuses other groups", "meta skgid != 0 reject # handle 5", true},
		{"nft spares both", "meta skuid != { 0, 65534 } drop # handle 7", false},
		{"high IDs", "meta skuid >= 1000 drop # handle 8", true},
		{"low IDs", "meta skuid < 1000 accept # handle 9", true},
		{"a verdict map", "meta skuid vmap { 0 : accept, 33 : drop } # handle 12", true},
		{"a concatenation", "meta skuid . tcp dport { 0 . 179 } accept # handle 14", true},
		{"the user is allowed first", "meta skuid 65534 counter accept comment \"ours\"\nmeta skuid != 0 drop", false},
		{"the user is allowed too late", "meta skuid != 0 drop\nmeta skuid 65534 accept", true},
		{"the user is allowed one port", root + "\n-A OUTPUT -p udp -m owner --uid-owner 65534 -m udp --dport 53 -j ACCEPT", true},
		{"only the user is allowed one port", "meta skuid 65534 udp dport 53 accept", false},
		{"the user is allowed in another table", root + "\nmeta skuid 65534 accept", true},
		{"the user is allowed in another chain", root + "\n-A unused -m owner --uid-owner 65534 -j ACCEPT", true},
		{"the user is allowed in another chain of nft", "meta skuid 0 accept\n}\nchain unused {\nmeta skuid 65534 accept", true},
		{"a comment of iptables", `-A OUTPUT -m comment --comment "was -m owner --uid-owner 0 ok" -j ACCEPT`, false},
		{"a chain that may deny", "-A OUTPUT -m owner --uid-owner 1000-65535 -j LOGDROP", true},
		{"a verdict map with both", "meta skuid vmap { 0 : accept, 65534 : drop }", true},
		{"ports are no IDs", "meta skuid . udp dport { 0 . 1-65535 } accept", true},
		{"a named set", "meta skuid @users accept", true},
		{"a comment", `tcp dport 22 accept comment "meta skuid 0" # handle 15`, false},
	} {
		t.Run(row.name, func(t *testing.T) {
			var iptables, nft, want string
			for line := range strings.Lines(row.rules + "\n") {
				if strings.HasPrefix(line, "-A ") {
					iptables += line
				} else {
					nft += "\t\t" + line
				}
			}

			if row.warns {
				want, _, _ = strings.Cut(strings.Split(row.rules, "\n")[0], " # handle")
			}

			d := &dump{iptables: []iptablesDump{{"iptables", lvs.IPv4, iptables + "COMMIT\n"}}, outline: "table inet t { # handle 3\n" + nft + "}\n"}
			check(t, []string{want}, []string{d.ownerRule(nobody)})
		})
	}
}

func TestOwnerRuleOfDormantTable(t *testing.T) {
	d := &dump{outline: "table inet off { # handle 1\n\tflags dormant\n\n\tchain output { # handle 1\n\t\tmeta skuid 65534 drop # handle 2\n\t}\n}\n"}
	check(t, []string{""}, []string{d.ownerRule(nobody)})
}
