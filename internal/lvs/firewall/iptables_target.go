package firewall

import "slices"

// harmlessTargets continue with the next rule, and change nothing that a condition of ours tests.
var harmlessTargets = []string{
	"AUDIT", "CHECKSUM", "CLASSIFY", "CONNSECMARK", "DSCP", "ECN", "HL", "IDLETIMER", "LED", "LOG", "NFLOG", "RATEEST",
	"SECMARK", "SET", "TCPMSS", "TCPOPTSTRIP", "TEE", "TOS", "TRACE", "TTL", "ULOG",
}

// setTarget parses "-j TARGET OPTION..." or "-g CHAIN". The function find returns a chain of the same table, or nil.
func (r *rule) setTarget(words []word, find func(name string) *chain) {
	if len(words) < 2 {
		r.verdict = leave
		r.problem = "it ends too early"
		return
	}

	name := words[1].text
	first := option{}
	if options := parseOptions(words[2:]); len(options) > 0 {
		first = options[0]
	}

	switch name {
	case "ACCEPT":
		r.verdict = accept

	case "RETURN":
		r.verdict = back

	case "DROP", "REJECT":
		r.verdict = deny

	case "MARK":
		r.mark = iptablesMark(first)

	case "HMARK":
		r.mark = &markChange{problem: "its mark is a hash (HMARK)"}

	case "CONNMARK":
		if first.name == "--restore-mark" {
			r.mark = &markChange{problem: "it uses the connection's mark (CONNMARK)"}
		}

	case "NOTRACK", "CT":
		r.notrack = name == "NOTRACK" || first.name == "--notrack"

	default:
		r.to = find(name)
		switch {
		case r.to != nil && words[0].is("-g"):
			r.verdict = goTo
		case r.to != nil:
			r.verdict = jump
		case !slices.Contains(harmlessTargets, name):
			r.verdict = leave
			r.problem = "it hands the packet to " + name
			r.target = name
		}
	}
}

func iptablesMark(o option) *markChange {
	value, mask, ok := valueAndMask(o.arg(0))
	if !ok {
		return &markChange{problem: "the mark is not a number"}
	}

	switch o.name {
	case "--set-xmark":
		return &markChange{value: value, mask: mask}
	case "--set-mark":
		return &markChange{value: value, mask: mask | value}
	case "--or-mark":
		return &markChange{value: value, mask: value}
	case "--and-mark":
		return &markChange{mask: ^value}
	case "--xor-mark":
		return &markChange{value: value}
	}

	return &markChange{problem: "MARK " + o.name + " is not known"}
}
