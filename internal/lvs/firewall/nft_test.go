package firewall

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/test/must"
)

// TestNFT loads rules with the real nft, and compares the import with netfilter.
func TestNFT(t *testing.T) {
	const in = "chain in { type filter hook input priority 0; "
	for _, c := range []struct {
		name, script string
		want         []string
	}{
		{"a named set", "table inet t { set web { type inet_service; elements = { 80 } }\n" + in + "policy drop; tcp dport @web accept; }; }", nil},
		{"a dormant table", "table inet t { flags dormant\n" + in + "policy drop; }; }", nil},
		{"one beside another", "table inet d { flags dormant\n" + in + "policy drop; }; }\ntable ip a { }\ntable ip t { " + in + "ip saddr 203.0.113.66 drop; }; }", []string{deny66}},
		{"a named verdict map", "table ip t { map m { type ipv4_addr : verdict; elements = { 203.0.113.66 : drop } }\n" + in + "ip saddr vmap @m; }; }", []string{deny66}},
		{"a reject for one family", "table inet t { " + in + "reject with icmpv6 type no-route; }; }", nil},
		{
			"a rule that iptables-save prints wrongly",
			"table ip filter { chain INPUT { type filter hook input priority 0; tcp dport { 22, 443 } drop; }; }", nil,
		},
		{
			"a set that a rule fills",
			"table ip t { set seen { type ipv4_addr; flags dynamic; }\n" + in + "udp dport 9 add @seen { ip saddr }; ip saddr @seen drop; }; }",
			[]string{dependsOn + "nft ip t in rule 2", "nft ip t in rule 2: the set @seen changes by itself"},
		},
		{
			"a chain without a name",
			"table ip t { " + in + "tcp dport 80 jump { ip saddr 203.0.113.66 drop; }; }; }",
			[]string{dependsOn + "nft ip t in rule 1", "nft ip t in rule 1: " + notInJSON},
		},
		{
			"at ingress",
			"table netdev t { chain in { type filter hook ingress device in0 priority 0; ip saddr 203.0.113.66 drop; }; }",
			[]string{dependsOn + "nft netdev t in", "nft netdev t in: " + ingressDoubt},
		},
		{
			"a mark from a chain of the same priority",
			"table ip a { " + in + "meta mark set 1; }; }\ntable ip t { " + in + "meta mark 1 drop; }; }",
			[]string{dependsOn + "nft ip t in rule 1", "nft ip t in rule 1: it matches a mark that Drover can't work out"},
		},
		{
			"a port that Docker publishes",
			`table ip docker-bridges { chain pre { type nat hook prerouting priority dstnat; fib daddr type local jump both; }
			chain both { iifname != "docker0" tcp dport 80 counter dnat to 172.17.0.2:80 comment "DNAT"; }; }`,
			[]string{dependsOn + "nft ip docker-bridges both rule 1", "nft ip docker-bridges both rule 1: it hands the packet to dnat"},
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			inNamespace(t, func(k *kernel) {
				k.run(c.script+"\n", "nft", "-f", "-")
				host := testHost("tcp 192.0.2.10:80")
				d, err := readDump(t.Context())
				must.NoError(t, err)
				check(t, c.want, describe(importAccess(t, d, host)))
				k.compareAccess(host, c.script)
			})
		})
	}
}

// TestWithoutNFT: a table that no installed program shows is an error, not an open firewall.
func TestWithoutNFT(t *testing.T) {
	inNamespace(t, func(k *kernel) {
		save, err := exec.LookPath("iptables-nft-save")
		must.NoError(t, err)
		nft, err := exec.LookPath("nft")
		must.NoError(t, err)
		k.run("", "iptables-nft", "-P", "INPUT", "DROP")

		folder := t.TempDir()
		must.NoError(t, os.Symlink(save, filepath.Join(folder, "iptables-nft-save")))
		onlyProgramsIn(t, folder)

		d, err := readDump(t.Context())
		must.NoError(t, err)
		check(t, []string{denyAll}, describe(importAccess(t, d, testHost("tcp 192.0.2.10:80"))))
		k.run("", nft, "add table inet firewalld")
		if _, err := Read(t.Context()); err == nil || !strings.Contains(err.Error(), "table firewalld: install nftables") {
			t.Errorf("got %v, want an error that names the table", err)
		}
	})
}

// onlyProgramsIn hides all programs outside folder until the test ends.
func onlyProgramsIn(t *testing.T, folder string) {
	t.Setenv("PATH", folder)
	before := systemFolders
	systemFolders = nil
	t.Cleanup(func() { systemFolders = before })
}

// TestLegacyRulesAreNeverMissed: they are read even if PATH lacks the program, and are an error without it.
func TestLegacyRulesAreNeverMissed(t *testing.T) {
	inNamespace(t, func(k *kernel) {
		k.run("", "iptables-legacy", "-P", "INPUT", "DROP")
		t.Setenv("PATH", t.TempDir())
		d, err := readDump(t.Context())
		must.NoError(t, err)
		check(t, []string{denyAll}, describe(importAccess(t, d, testHost("tcp 192.0.2.10:80"))))
		onlyProgramsIn(t, t.TempDir())
		if _, err := Read(t.Context()); err == nil || !strings.Contains(err.Error(), "table filter: install iptables-legacy-save") {
			t.Errorf("got %v, want an error that names the table", err)
		}
	})
}
