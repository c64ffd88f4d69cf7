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

// notInJSON is the problem of a statement that nft prints as plain text.
const notInJSON = "nft's JSON lacks a part of it, such as a chain without a name"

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
	case kind == "":
		r.verdict = leave
		r.problem = notInJSON
	default:
		r.verdict = leave
		r.to = nil
		r.problem = "it hands the packet to " + kind
		r.target = kind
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
		b.rule.verdict = leave
		b.rule.problem = problem
		b.rule.target = name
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

	first := b.rule
	b.done = append(b.done, first)
	b.rule = &rule{Place: first.Place, conditions: slices.Clone(first.conditions)}
	b.left.spend(len(b.rule.conditions))

	for i, c := range b.rule.conditions {
		testsOldMark := first.mark != nil && c.tests(mark)
		testsOldState := first.notrack && c.tests(ctState)
		if testsOldMark || testsOldState {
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
		b.rule.verdict = leave
		b.rule.problem = "it rewrites the packet"
	}
}
