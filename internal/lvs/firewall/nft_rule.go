package firewall

import (
	"slices"

	"github.com/drover-lvs/drover/internal/lvs"
)

// An nftBuilder turns the statements of one nft rule into rules.
type nftBuilder struct {
	*nftParser
	from *nftRule
	rule *rule // the one being built
	done []*rule
}

func (b *nftBuilder) build() []*rule {
	for _, statement := range list(b.tree(b.from.Expr)) {
		if b.rule.verdict != next || !b.left.spend(1) {
			break
		}
		kind, body := only(statement)
		if kind == "vmap" {
			b.verdictMap(body)
			break
		}
		b.statement(kind, body)
	}
	return append(b.done, b.rule)
}

func (b *nftBuilder) statement(kind string, body any) {
	switch kind {
	case "match":
		b.require(b.match(str(get(body, "op")), get(body, "left"), get(body, "right"))...)
	case "mangle":
		b.mangle(get(body, "key"), get(body, "value"))
	case "notrack":
		b.rule.notrack = true
	case "counter", "log", "comment", "continue", "dup", "ct helper", "ct timeout", "ct expectation", "secmark", "last":
	case "limit", "quota", "ct count", "meter":
		b.require(unknown("it matches what Drover can't (%s)", kind))
	case "set", "map": // fails if the set is full, or by a limit in the element
		b.require(unknown("it depends on the set %s, which %s", str(get(body, kind)), changingSet))
	case "reject": // nft hides the condition that the kind of answer implies
		switch str(get(body, "type")) {
		case "tcp reset":
			b.require(equals(protocol, uint32(lvs.TCP)))
		case "icmp":
			b.require(equals(family, uint32(lvs.IPv4)))
		case "icmpv6":
			b.require(equals(family, uint32(lvs.IPv6)))
		}
		b.rule.verdict = deny
	case "xt":
		b.extension(str(get(body, "type")), str(get(body, "name")))
	default:
		b.setVerdict(b.rule, kind, body)
	}
}

func (b *nftBuilder) setVerdict(r *rule, kind string, body any) {
	r.to = b.chains[nftName{b.from.Family, b.from.Table, str(get(body, "target"))}]
	switch {
	case kind == "continue":
	case kind == "accept":
		r.verdict = accept
	case kind == "drop":
		r.verdict = deny
	case kind == "return":
		r.verdict = back
	case kind == "jump" && r.to != nil:
		r.verdict = jump
	case kind == "goto" && r.to != nil:
		r.verdict = goTo
	default:
		r.verdict, r.to, r.problem = leave, nil, "it hands the packet to "+kind
	}
}

// extension handles a part of an iptables rule that iptables-save did not print.
func (b *nftBuilder) extension(kind, name string) {
	problem := "neither nft nor iptables-save shows its part " + name
	switch {
	case name == "comment" || slices.Contains(harmlessTargets, name):
	case kind == "match":
		b.require(unknown("%s", problem))
	case name == "REJECT":
		b.rule.verdict = deny
	default:
		b.rule.verdict, b.rule.problem = leave, problem
	}
}

// require adds conditions to the rule.
func (b *nftBuilder) require(conditions ...condition) {
	b.split()
	b.rule.conditions = append(b.rule.conditions, conditions...)
}

// split ends the rule if it already changes the packet, because later conditions don't apply to that change. The rest
// becomes a second rule with the same conditions.
func (b *nftBuilder) split() {
	if b.rule.mark == nil && !b.rule.notrack {
		return
	}
	b.done = append(b.done, b.rule)
	b.rule = &rule{Place: b.rule.Place, conditions: slices.Clone(b.rule.conditions)}
	b.left.spend(len(b.rule.conditions))
	for i, c := range b.rule.conditions {
		if c.field == mark || c.field == ctState || c.field == anyOf {
			b.rule.conditions[i] = unknown("it changes what it has tested")
		}
	}
}

func (b *nftBuilder) mangle(key, value any) {
	kind, body := only(key)
	switch name := str(get(body, "key")) + str(get(body, "field")); {
	case kind == "meta" && name == "mark":
		b.split()
		b.rule.mark = &markChange{problem: "the mark is not a number, or one that the old mark is and-ed, or-ed or xor-ed with"}
		if keep, value, ok := nftMark(value); ok {
			b.rule.mark = &markChange{value: value, mask: ^keep}
		}
	case kind == "ct" || kind == "tcp option":
	case !slices.Contains([]string{"priority", "nftrace", "secmark", "dscp", "ecn", "ttl", "hoplimit", "flowlabel"}, name):
		b.rule.verdict, b.rule.problem = leave, "it rewrites the packet"
	}
}

// verdictMap adds a rule for each verdict of the map. A packet has one key, so it matches at most one of them.
func (b *nftBuilder) verdictMap(body any) {
	b.split()
	key := get(body, "key")
	elements, problem := b.elements(get(body, "data"))
	type target struct{ kind, chain string }
	var order []target
	keys, bodies := map[target][]any{}, map[target]any{}
	for _, e := range elements {
		pair := list(e)
		if len(pair) != 2 || str(pair[0]) == "*" {
			problem = "its verdict map has an element that Drover can't read"
			break
		}
		kind, body := only(pair[1])
		t := target{kind, str(get(body, "target"))}
		if keys[t] == nil {
			order = append(order, t)
		}
		keys[t], bodies[t] = append(keys[t], pair[0]), body
	}
	var rules []*rule
	for _, t := range order {
		r := &rule{Place: b.rule.Place}
		own := b.match("==", key, map[string]any{"set": keys[t]})
		r.conditions = slices.Concat(b.rule.conditions, own)
		b.setVerdict(r, t.kind, bodies[t])
		if r.verdict == jump && len(order) > 1 && testsMark(&rule{conditions: own}) {
			problem = "it jumps by the mark, which the chain may change"
		}
		if rules = append(rules, r); !b.left.spend(len(r.conditions)) {
			break
		}
	}
	if problem != "" {
		b.rule.verdict, b.rule.problem = leave, problem
		return
	}
	b.done = append(b.done, rules...)
}

// testsMark reports whether a condition of one of the rules depends on the packet's mark.
func testsMark(rules ...*rule) (found bool) {
	eachCondition(rules, func(c condition) { found = found || c.field == mark })
	return found
}

// nftMark reduces an nft expression on the old mark to the form (mark & keep) ^ value.
func nftMark(v any) (keep, value uint32, ok bool) {
	if value, ok = mark.number(str(v)); ok {
		return 0, value, true
	}
	op, body := only(v)
	if op == "meta" {
		return allBits, 0, get(body, "key") == "mark"
	}
	sides := list(body)
	if len(sides) < 2 {
		return 0, 0, false
	}
	keep, value, ok = nftMark(sides[0])
	for _, side := range sides[1:] {
		n, isNumber := mark.number(str(side))
		switch ok = ok && isNumber; op {
		case "&":
			keep, value = keep&n, value&n
		case "|":
			keep, value = keep&^n, value|n
		case "^":
			value ^= n
		default:
			ok = false
		}
	}
	return keep, value, ok
}
