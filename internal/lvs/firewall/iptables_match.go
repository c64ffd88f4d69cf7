package firewall

import (
	"slices"
	"strings"
)

// iptablesConditions parses the part of a rule before its target. iptables-save prints the basic
// options first, and then each module with its options.
func iptablesConditions(words []word, sets ipsets) (all []condition) {
	basic, words := cutAt(words, "-m")
	for _, o := range parseOptions(basic) {
		all = append(all, optionCondition(o, "").negated(o.not))
	}

	for len(words) > 1 {
		module := words[1].text
		var own []word
		own, words = cutAt(words[2:], "-m")
		all = append(all, moduleConditions(module, parseOptions(own), sets)...)
	}

	if len(words) > 0 {
		all = append(all, unknown("it ends too early"))
	}

	return all
}

func moduleConditions(module string, options []option, sets ipsets) (all []condition) {
	has := func(name string) bool {
		return slices.ContainsFunc(options, func(o option) bool { return o.name == name && !o.not })
	}
	switch module {
	case "comment":
		return nil

	case "tcp", "udp", "sctp", "multiport", "conntrack", "state", "iprange", "mark", "pkttype", "addrtype":
		if has("--limit-iface-in") || has("--limit-iface-out") {
			break
		}

		for _, o := range options {
			all = append(all, optionCondition(o, module).negated(o.not))
		}

		return all

	case "rt", "frag", "hbh", "dst", "mh", "ah", "esp", "icmp", "icmp6": // each needs a header of its own
		return []condition{always(false)}

	case "rpfilter":
		return []condition{{field: returnPath, not: has("--invert")}}

	case "recent":
		if has("--set") {
			return nil
		}

	case "set":
		if len(options) == 1 && options[0].name == "--match-set" {
			return []condition{sets.condition(options[0].arg(0), options[0].arg(1)).negated(options[0].not)}
		}
	}

	return []condition{unknown("it matches what Drover can't (-m %s)", module)}
}

// optionCondition returns the condition of one option, without its negation.
func optionCondition(o option, module string) condition {
	arg := o.arg(0)
	c := condition{}
	ok := false
	switch o.name {
	case "-p":
		n, known := protocol.number(arg)
		c = equals(protocol, n)
		ok = known
		if arg == "all" || arg == "0" {
			c = always(true)
		}
	case "-s", "--src-range":
		c = condition{field: source, values: &values{}}
		ok = c.addAddresses(arg)
	case "-d", "--dst-range":
		c = condition{field: destination, values: &values{}}
		ok = c.addAddresses(arg)
	case "-i":
		ok = arg != "" && !strings.HasSuffix(arg, "*")
		if start, wild := strings.CutSuffix(arg, "+"); wild {
			arg = start + "*"
		}
		c = condition{field: inInterface, values: &values{names: []string{arg}}}
	case "-o": // an incoming packet has no such interface
		c = always(arg == "+")
		ok = true
		c.out = &values{names: []string{strings.Replace(arg, "+", "*", 1)}}
	case "-f":
		c = hasAny(fragment, 0x1fff)
		ok = true
	case "--dport", "--dports":
		c, ok = portCondition(port, arg)
	case "--sport", "--sports":
		c, ok = portCondition(sourcePort, arg)
	case "--ports":
		from, _ := portCondition(sourcePort, arg)
		c, ok = portCondition(port, arg)
		c = condition{field: anyOf, values: &values{alternatives: [][]condition{{from}, {c}}}}
	case "--syn":
		c = masked(tcpFlags, 0x17, 0x02)
		ok = true
	case "--tcp-flags":
		mask, okMask := namedBits(tcpFlags, arg)
		set, okSet := namedBits(tcpFlags, o.arg(1))
		c = masked(tcpFlags, mask, set)
		ok = okMask && okSet
	case "--ctstate", "--state":
		states, known := namedBits(ctState, arg)
		c = hasAny(ctState, states)
		ok = known
	case "--mark":
		value, mask, known := valueAndMask(arg)
		c = masked(mark, mask, value)
		ok = known
	case "--pkt-type":
		c = always(arg == "unicast")
		ok = true
	case "--dst-type": // a VIP is an address of the director
		c = always(slices.Contains(strings.Split(arg, ","), "LOCAL"))
		ok = true
	}

	switch {
	case ok:
		return c
	case module != "":
		return unknown("it matches what Drover can't (-m %s %s)", module, o.name)
	}

	return unknown("it matches what Drover can't (%s %s)", o.name, arg)
}

// portCondition parses a list such as "80,8000:8099".
func portCondition(f field, list string) (condition, bool) {
	c := condition{field: f, mask: allBits, values: &values{}}
	for text := range strings.SplitSeq(list, ",") {
		from, to, ranged := strings.Cut(text, ":")
		if !ranged {
			to = from
		}

		first, okFirst := f.number(from)
		last, okLast := f.number(to)
		if !okFirst || !okLast || first > last || last > 65535 {
			return c, false
		}

		c.spans = append(c.spans, span{first, last})
	}

	return c, true
}

// namedBits parses a list such as "SYN,ACK".
func namedBits(f field, list string) (bits uint32, ok bool) {
	for name := range strings.SplitSeq(list, ",") {
		bit, ok := f.number(name)
		if !ok {
			return 0, false
		}
		bits |= bit
	}

	return bits, true
}

// valueAndMask parses "VALUE[/MASK]".
func valueAndMask(text string) (value, mask uint32, ok bool) {
	valueText, maskText, hasMask := strings.Cut(text, "/")
	value, ok = mark.number(valueText)
	if !ok || !hasMask {
		return value, allBits, ok
	}

	mask, ok = mark.number(maskText)
	return value, mask, ok
}
