package firewall

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
)

// A generator writes random rulesets. Unless it is opaque, the import can evaluate everything in them.
type generator struct {
	*rand.Rand
	opaque  bool
	marking bool // most rules set a mark
}

func (g generator) pick(choices ...string) string { return choices[g.IntN(len(choices))] }

// fill replaces each "‹a;b›" in the text with one of its choices.
func (g generator) fill(text string) string {
	for {
		end := strings.Index(text, "›")
		if end < 0 {
			return text
		}
		start := strings.LastIndex(text[:end], "‹")
		text = text[:start] + g.pick(strings.Split(text[start+len("‹"):end], ";")...) + text[end+len("›"):]
	}
}

// matches returns up to three different matches, in the order of the list.
func (g generator) matches(readable, opaque []string) (chosen []string) {
	for _, m := range readable {
		if g.IntN(2*len(readable)) < 3 && len(chosen) < 3 {
			chosen = append(chosen, m)
		}
	}

	if g.marking {
		chosen = slices.DeleteFunc(chosen, func(m string) bool { return !slices.Contains(readable[:5], m) })
		for i := range chosen {
			chosen[i] = strings.NewReplacer("‹;;! ›", "", "‹;;!= ›", "").Replace(chosen[i])
		}
	}

	if g.opaque && g.IntN(6) == 0 {
		chosen = append(chosen, g.pick(opaque...))
	}

	return chosen
}

const (
	sources4 = "‹203.0.113.0/24;203.0.113.64/26;203.0.113.66;203.0.113.66/31;203.0.113.128/25;198.51.100.0/24›"
	sources6 = "‹2001:db8:1::/48;2001:db8:1::/64;2001:db8:1::66;2001:db8:2::/48›"
)

// nftMatches returns matches for the header "ip" or "ip6".
func nftMatches(header string) []string {
	sources := sources4
	vip := "192.0.2.1‹0;1›"
	sets := "‹@bad;@bad;{ 203.0.113.20-203.0.113.66, 198.51.100.7 }›"
	if header == "ip6" {
		sources = sources6
		vip = "2001:db8::1‹0;1›"
		sets = "@bad6"
	}

	not := "‹;;!= ›"
	return []string{
		"iifname " + not + `‹"in0";"in*";"dmz0";"lo";"gone0";{ "in1", "dmz0" }›`,
		header + " saddr " + not + sources, header + " saddr " + not + sources, header + " saddr " + not + sets,
		header + " daddr " + not + vip,
		"‹tcp dport " + not + "‹80;{ 80, 443 };1-100;@web›;udp dport 53;th dport ‹<;>=› 443;meta l4proto " + not + "‹tcp;udp;{ tcp, udp }›;" +
			"tcp flags ‹syn;& (fin|syn|rst|ack) == syn;& (syn|ack) != syn;& (fin|rst) == 0;ack›;" + header + " saddr . tcp dport " + not + "@pairs" + header + "›",
		"‹ct state ‹new;established,related;invalid;!= new;{ new, untracked };untracked›;ct status dnat;fib daddr type " + not + "‹local;broadcast›;meta pkttype " + not + "host›",
		"meta mark ‹1;!= 0;& 2 == 2;3›",
	}
}

// nft returns a script for "nft -f" with up to three tables.
func (g generator) nft() string {
	var out strings.Builder
	priorities := g.Perm(7)
	for table := range 1 + g.IntN(3) {
		family := g.pick("inet", "inet", "ip", "ip6")
		fmt.Fprintf(&out, "table %s t%d {\n", family, table)
		if g.IntN(8) == 0 {
			out.WriteString("flags dormant\n")
		}

		out.WriteString(g.fill(`set bad { type ipv4_addr; flags interval;` + "‹\n;\nelements = { 203.0.113.66, 203.0.113.90-203.0.113.210 }\n›" + `}
set bad6 { type ipv6_addr; flags interval; elements = { 2001:db8:1::/64 } }
set web { type inet_service; elements = { 80, 443 } }
set pairsip { type ipv4_addr . inet_service; flags interval; elements = { 203.0.113.64/26 . 80, 198.51.100.7 . 400-500 } }
set pairsip6 { type ipv6_addr . inet_service; elements = { 2001:db8:1::66 . 80 } }
`))

		for c := range 3 {
			fmt.Fprintf(&out, "chain c%d {\n%s}\n", c, g.nftRules(family, c))
		}

		for base := range 1 + g.IntN(2) {
			priority := []int{-310, -290, -140, -50, 5, 10, 20}[priorities[2*table+base]]
			fmt.Fprintf(&out, "chain base%d {\ntype filter hook %s priority %d; policy %s;\n%s}\n",
				base, g.pick("input", "input", "prerouting"), priority, g.pick("accept", "accept", "accept", "drop"), g.nftRules(family, 3))
		}

		out.WriteString("}\n")
	}

	return out.String() + "table inet track {\nchain out {\ntype filter hook output priority 0; ct state new counter\n}\n}\n"
}

// nftRules returns rules that may jump to the first chains.
func (g generator) nftRules(family string, chains int) (rules string) {
	for range g.IntN(6) {
		header := family
		if family == "inet" {
			header = g.pick("ip", "ip", "ip6")
		}

		verdict := "‹accept;accept;drop;return›"
		if chains > 0 {
			verdict = fmt.Sprintf("‹%s;‹jump;jump;goto› c%d›", verdict, g.IntN(chains))
		}

		if g.marking && g.IntN(4) > 0 {
			rules += g.fill(strings.Join(g.matches(nftMatches(header), []string{"meta length > 45"}), " ") + " meta mark set ‹1;2;meta mark or 4;meta mark xor 1›\n")
			continue
		}

		matches := g.matches(nftMatches(header), []string{"meta length > 45", "th sport < 30000", "numgen inc mod 2 == 0", "limit rate 1/hour"})
		then := "‹;; accept; iifname \"in0\" drop›"
		if !g.opaque && strings.Contains(strings.Join(matches, " "), "meta mark") {
			then = "" // the import does not follow a rule that tests the mark, changes it, and tests more
		}

		rules += g.fill(strings.Join(matches, " ")+" "+g.pick(verdict, verdict, verdict, verdict, "counter", "notrack",
			"meta mark set ‹1;2;meta mark or 2;meta mark xor 1›"+then, "meta mark set ‹1;3›",
			`iifname vmap { "in0" : `+verdict+`, "dmz0" : `+verdict+" }", "ct state vmap { established : accept, new : "+verdict+" }")) + "\n"
	}

	return rules
}

// iptables returns a file for iptables-restore or ip6tables-restore.
func (g generator) iptables(six bool) string {
	sources := sources4
	vip := "192.0.2.1‹0;1›"
	span := "203.0.113.20-203.0.113.66"
	hops := "-m ttl --ttl-lt 50"
	if six {
		sources = sources6
		vip = "2001:db8::1‹0;1›"
		span = "2001:db8:1::2-2001:db8:1:1::5"
		hops = "-m hl --hl-lt 50"
	}

	not := "‹;;! ›"
	readable := []string{
		not + "-i ‹in0;in+;dmz0;lo;gone0›", not + "-s " + sources, not + "-d " + vip, "-m iprange " + not + "--src-range " + span,
		"‹-p tcp " + not + "--dport ‹80;1:100›;-p udp --dport 53;" + not + "-p ‹tcp;udp›;-p tcp -m multiport " + not + "--dports 80,443;" +
			"-p tcp " + not + "--syn;-p tcp --tcp-flags ‹ALL NONE;SYN,RST SYN,RST;ALL SYN››",
		"‹-m conntrack " + not + "--ctstate ‹NEW;RELATED,ESTABLISHED;INVALID;UNTRACKED;DNAT›;-m state --state NEW;-m addrtype " + not + "--dst-type ‹LOCAL;MULTICAST››",
		"-m mark " + not + "--mark ‹1;2/2›", `-m comment --comment ‹-j;"a -j DROP"›`,
	}

	opaque := []string{hops, "-m length --length 45:99", "-m limit --limit 1/hour", "-m statistic --mode nth --every 2 --packet 0"}
	var out strings.Builder
	for _, table := range [][]string{{"raw", "PREROUTING"}, {"mangle", "PREROUTING", "INPUT"}, {"filter", "INPUT"}} {
		fmt.Fprintf(&out, "*%s\n:c0 -\n:c1 -\n:c2 -\n", table[0])
		special := map[string]string{
			"raw": "-j ‹NOTRACK;CT --notrack›", "mangle": "-j MARK ‹--set-mark 1;--set-mark 3;--or-mark 2;--xor-mark 1›", "filter": "-j REJECT",
		}[table[0]]

		for _, base := range table[1:] {
			if table[0] == "filter" {
				fmt.Fprintf(&out, ":%s %s\n-A OUTPUT -m conntrack --ctstate NEW\n", base, g.pick("ACCEPT", "DROP"))
			}
		}

		for i, name := range append([]string{"c0", "c1", "c2"}, table[1:]...) {
			verdict := "-j ‹ACCEPT;ACCEPT;DROP;RETURN›"
			if i > 0 {
				verdict = fmt.Sprintf("‹%s;‹-j;-j;-g› c%d›", verdict, g.IntN(min(i, 3)))
			}
			if g.marking {
				verdict = "‹-j MARK --set-mark 5;-j MARK --xor-mark 8;-j MARK --and-mark 6;" + verdict + "›"
			}

			for range g.IntN(6) {
				fmt.Fprintln(&out, g.fill("-A "+name+" "+strings.Join(g.matches(readable, opaque), " ")+" "+g.pick(verdict, verdict, verdict, special, special, "")))
			}
		}

		out.WriteString("COMMIT\n")
	}

	return out.String()
}
