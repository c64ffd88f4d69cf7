package firewall

import (
	"fmt"
	"net/netip"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/must"
)

// testHost returns a host with services such as "tcp 192.0.2.10:80".
func testHost(services ...string) Host {
	h := Host{Interfaces: append([]string{"lo"}, probedInterfaces...), Addresses: []netip.Addr{netip.MustParseAddr("192.0.2.1")}}
	for _, text := range services {
		name, addr, _ := strings.Cut(text, " ")
		to := netip.MustParseAddrPort(addr)
		h.Services = append(h.Services, lvs.ServiceKey{Protocol: lvs.Protocol(symbols[protocol][name]), Addr: to, Family: lvs.FamilyOf(to.Addr())})
	}

	return h
}

// filter returns a filter table with the chains INPUT and site. A rule without -A goes to INPUT.
func filter(policy, rules string) *dump {
	var text strings.Builder
	text.WriteString("*filter\n:INPUT " + policy + " [0:0]\n:site - [0:0]\n")

	for rule := range strings.Lines(rules) {
		if !strings.ContainsAny(rule[:1], "*:") && !strings.HasPrefix(rule, "-A") {
			text.WriteString("-A INPUT ")
		}
		text.WriteString(rule)
	}

	return &dump{iptables: []iptablesDump{{"iptables", lvs.IPv4, text.String()}}}
}

func importAccess(t *testing.T, d *dump, h Host) ([]lvs.AccessRule, Report) {
	t.Helper()
	ruleset, err := d.parse()
	must.NoError(t, err)
	rules, report, err := ruleset.Access(h)
	must.NoError(t, err)
	return rules, report
}

// lines returns the findings without the rules' texts.
func lines(found Findings) (all []string) {
	for _, f := range found.List {
		all = append(all, strings.ReplaceAll(f.Name()+": "+f.Reason, "iptables filter ", ""))
	}
	return all
}

// describe returns an import's result as lines.
func describe(rules []lvs.AccessRule, report Report) (all []string) {
	for _, r := range rules {
		action := "allow"
		if r.Deny {
			action = "deny"
		}
		all = append(all, strings.TrimSpace(fmt.Sprintf("%s %v :%d %s", action, r.Source, r.Port, r.Interface)))
	}

	return append(append(all, lines(report.Skipped)...), lines(report.Notes)...)
}

func check(t *testing.T, want, got []string) {
	t.Helper()
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

const (
	denyAll   = "deny 0.0.0.0/0 :80"
	deny66    = "deny 203.0.113.66/32 :80"
	allow66   = "allow 203.0.113.66/32 :80"
	dependsOn = "service TCP 192.0.2.10:80: left unchanged: it depends on "
)

func TestAccess(t *testing.T) {
	const cannot = "it matches what Drover can't "
	for _, c := range []struct {
		name, policy, rules string
		want                []string
	}{
		{"open to SYNs", "DROP", "-m conntrack --ctstate ESTABLISHED -j ACCEPT\n-p tcp -m tcp --dport 80 --tcp-flags FIN,SYN,RST,ACK SYN -j ACCEPT", nil},
		{"a return to the policy", "DROP", "-p tcp -m tcp --dport 80 -j RETURN\n-j ACCEPT", []string{denyAll}},
		{"ports tested twice", "DROP", "-p tcp -m tcp --dport 443 -m multiport --dports 80,443 -j ACCEPT", []string{denyAll}},
		{"some return from a chain", "ACCEPT", "-j site\n-A site -s 203.0.113.66/32 -j RETURN\n-A site -j DROP", []string{denyAll, allow66}},
		{"a goto does not return", "DROP", "-g site\n-j ACCEPT\n-A site -s 203.0.113.66/32 -j ACCEPT", []string{denyAll, allow66}},
		{"a negated source", "ACCEPT", "! -s 203.0.113.66/32 -j DROP", []string{denyAll, allow66}},
		{"the first rule wins", "ACCEPT", "-s 203.0.113.0/24 -j ACCEPT\n-s 203.0.113.66/32 -j DROP", nil},
		{"a VIP is local", "ACCEPT", "-m addrtype ! --dst-type LOCAL -j ACCEPT\n-s 203.0.113.66/32 -j DROP", []string{deny66}},
		{"a comment is no option", "ACCEPT", "-s 203.0.113.66/32 -m comment --comment -j -j DROP", []string{deny66}},
		{"by mark", "DROP", "-m mark --mark 0x1 -j ACCEPT\n*mangle\n:PREROUTING ACCEPT\n-A PREROUTING -s 203.0.113.66/32 -j MARK --set-xmark 0x1/0xff", []string{denyAll, allow66}},
		{"untracked is not new", "DROP", "-m state --state NEW -j ACCEPT\n*raw\n:PREROUTING ACCEPT\n-A PREROUTING -s 203.0.113.66/32 -j CT --notrack", []string{deny66}},
		{"interfaces by pattern", "DROP", "-i in+ -j ACCEPT", []string{denyAll, "allow 0.0.0.0/0 :80 in0", "allow 0.0.0.0/0 :80 in1"}},
		{"only the host sends on lo", "ACCEPT", "-i lo -j ACCEPT\n-s 203.0.113.66/32 -j DROP\n-s 192.0.2.0/24 -j DROP", []string{
			"deny 192.0.2.0/24 :80", "allow 192.0.2.0/24 :80 lo", deny66,
		}},
		{"an absent interface", "DROP", "-i wg0 -j ACCEPT", []string{denyAll, "interface wg0: " + absentInterface}},
		{"a reverse path filter", "ACCEPT", "-m rpfilter --invert -j DROP", []string{"INPUT rule 1: access rules have no reverse path filter"}},
		{"an unreadable accept", "DROP", "-m limit --limit 5/sec -j ACCEPT", []string{dependsOn + "INPUT rule 1", "INPUT rule 1: " + cannot + "(-m limit)"}},
		{"an unreadable deny", "ACCEPT", "-s 203.0.113.66/32 -j DROP\n-p tcp -m tcp --sport 1:1023 -j DROP", []string{
			dependsOn + "INPUT rule 2", "INPUT rule 2: it matches the client's port",
		}},
		{"unreadable, for another port", "ACCEPT", "-p tcp -m tcp --dport 22 -m recent --update -j DROP\n-s 203.0.113.66/32 -j DROP", []string{deny66}},
		{"unreadable, but the same either way", "DROP", "-s 203.0.113.66/32 -j ACCEPT\n-m time --weekdays Mon -j REJECT", []string{denyAll, allow66}},
		{"only the rule that matters is named", "ACCEPT", "-m limit -j site\n-m time -j DROP\n-m limit -j site\n-A site -j LOG", []string{
			dependsOn + "INPUT rule 2", "INPUT rule 2: " + cannot + "(-m time)",
		}},
		{"a queue", "DROP", "-s 203.0.113.66/32 -j NFQUEUE", []string{dependsOn + "INPUT rule 1", "INPUT rule 1: it hands the packet to NFQUEUE"}},
		{"an ipset", "ACCEPT", "-m set --match-set bad src -j DROP", []string{deny66}},
		{"an ipset that expires", "ACCEPT", "-m set --match-set banned src -j DROP", []string{dependsOn + "INPUT rule 1", "INPUT rule 1: the set banned changes by itself"}},
		{"an ipset that rules fill", "ACCEPT", "-m set --match-set bad src -j DROP\n-p udp -j SET --add-set bad src", []string{
			dependsOn + "INPUT rule 1", "INPUT rule 1: the set bad changes by itself",
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			d := filter(c.policy, c.rules)
			d.ipsets = "create bad hash:net family inet\nadd bad 203.0.113.66\ncreate banned hash:ip family inet timeout 600\n"
			check(t, c.want, describe(importAccess(t, d, testHost("tcp 192.0.2.10:80"))))
		})
	}
}

// TestAccessOfAllPorts: the rules of a service for all ports must not change another service of the VIP.
func TestAccessOfAllPorts(t *testing.T) {
	const skipped = "service TCP 192.0.2.10:0: left unchanged: "
	host := testHost("tcp 192.0.2.10:0", "udp 192.0.2.10:80")
	check(t, []string{"deny 203.0.113.66/32 :0"}, describe(importAccess(t, filter("ACCEPT", "-s 203.0.113.66/32 -j DROP"), host)))
	check(t, []string{skipped + "its rules would also apply to UDP 192.0.2.10:80"}, describe(importAccess(t, filter("DROP", "-p udp -j ACCEPT"), host)))
	check(t, []string{denyAll, skipped + "it depends on INPUT rule 1", "INPUT rule 1: it matches only some ports of a service for all ports"},
		describe(importAccess(t, filter("DROP", "-p tcp -m tcp --dport 443 -j ACCEPT"), host)))
	host.Services[1] = lvs.ServiceKey{Mark: 7, Family: lvs.IPv4}

	check(t, []string{
		"service FWM 7: left unchanged: it has a firewall mark, and access rules need an address",
		skipped + "its rules could also apply to a service with a firewall mark",
	}, describe(importAccess(t, filter("DROP", ""), host)))
}

// TestAccessBesidePresentRules: an import never allows a client that the operator has denied, nor
// denies others for that.
func TestAccessBesidePresentRules(t *testing.T) {
	wide := netip.MustParsePrefix("203.0.113.0/24")
	overrides := []string{"service TCP 192.0.2.10:80: left unchanged: allowing 203.0.113.66/32 would override the rule that denies 203.0.113.0/24"}
	for _, c := range []struct {
		name    string
		present lvs.AccessRule
		want    []string
	}{
		{"a wider deny", lvs.AccessRule{Deny: true, Source: wide}, []string{denyAll, "allow 203.0.113.66/32: it is left out, as there is a rule that denies 203.0.113.0/24"}},
		{"one that expires", lvs.AccessRule{Deny: true, Source: wide, Expires: time.Unix(1e10, 0)}, overrides},
		{"one for an interface", lvs.AccessRule{Deny: true, Source: wide, Interface: "in0"}, overrides},
		{"one for another VIP", lvs.AccessRule{Deny: true, Source: wide, VIP: netip.MustParseAddr("192.0.2.11")}, []string{denyAll, allow66}},
		{"an allow that the firewall lacks", lvs.AccessRule{Source: wide}, []string{
			denyAll, allow66, "allow 203.0.113.0/24: this access rule stays, and allows clients that the firewall denies",
		}},
		{"one that it has", lvs.AccessRule{Source: netip.MustParsePrefix("203.0.113.66/32")}, []string{denyAll, allow66}},
		{
			"an earlier import",
			lvs.AccessRule{Deny: true, Source: wide, VIP: netip.MustParseAddr("192.0.2.10"), Protocol: lvs.TCP, Port: 80, Reason: "nft ip site in rule 8"},
			[]string{denyAll, allow66, "deny 203.0.113.0/24: it stays from an earlier import, but the firewall no longer has it"},
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			host := testHost("tcp 192.0.2.10:80")
			host.Present = []lvs.AccessRule{c.present}
			check(t, c.want, describe(importAccess(t, filter("DROP", "-s 203.0.113.66/32 -j ACCEPT"), host)))
		})
	}
}

func testdata(t testing.TB, name string) string {
	t.Helper()
	text, err := os.ReadFile("testdata/" + name)
	must.NoError(t, err)
	return string(text)
}

// TestRecorded imports the rules that TestSlowRealFirewalls records with -update, and Docker's.
func TestRecorded(t *testing.T) {
	host := testHost("tcp 192.0.2.10:80", "tcp 192.0.2.10:22", "tcp 192.0.2.10:8080", "tcp [2001:db8::10]:443")
	host.Interfaces = append(host.Interfaces, "docker0")

	for name, d := range map[string]*dump{
		"ufw":       {iptables: []iptablesDump{{"iptables", lvs.IPv4, testdata(t, "ufw.rules")}, {"ip6tables", lvs.IPv6, testdata(t, "ufw6.rules")}}},
		"firewalld": {nft: testdata(t, "firewalld.json"), outline: testdata(t, "firewalld.nft")},
		"docker":    {iptables: []iptablesDump{{"iptables", lvs.IPv4, testdata(t, "docker.rules")}}},
	} {
		t.Run(name, func(t *testing.T) {
			rules, report := importAccess(t, d, host)
			got := describe(rules, Report{})
			for _, f := range append(report.Skipped.List, report.Notes.List...) {
				got = append(got, f.String())
			}

			if *update {
				must.NoError(t, os.WriteFile("testdata/"+name+".golden", []byte(strings.Join(got, "\n")+"\n"), 0o644))
			}

			check(t, strings.Split(strings.TrimSpace(testdata(t, name+".golden")), "\n"), got)
		})
	}
}

func TestBypassed(t *testing.T) {
	ruleset, err := filter("DROP", "-i lo -j ACCEPT\n-j site\n-j site\n-A site -s 203.0.113.66/32 -j REJECT\n-A site -j MARK --set-mark 1").parse()
	must.NoError(t, err)
	check(t, []string{"site rule 1: use drover acl import", "site rule 2: use drover mark import", "INPUT rule 4: use drover acl import"}, lines(ruleset.Bypassed()))
}
