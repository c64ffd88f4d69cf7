// Package firewall reads the netfilter rules that mark, allow or deny packets, and converts them to Drover's own rules.
// Packets that the data path forwards never reach netfilter.
package firewall

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/drover-lvs/drover/internal/lvs"
)

// A Ruleset holds the chains that a packet for a VIP can pass.
type Ruleset struct {
	base      []*chain // in the order in which a packet passes them
	sourceNAT []*chain // the chains of type nat at postrouting, in the same order
}

// A hook is the netfilter hook that a base chain is attached to.
type hook int

// The hooks that a packet for a VIP passes on a director with ip_vs, in order.
const (
	noHook  hook = iota
	ingress      // or a hook of the bridge family: both see a device below the one that IP sees
	prerouting
	localIn
	postrouting // only on the way to a real server
)

// The priorities at which the kernel tracks connections and runs all chains of type nat (linux/netfilter_ipv4.h).
const (
	conntrackPriority = -200
	dnatPriority      = -100
	snatPriority      = 100
)

// A chain is a list of rules. The fields from family on apply to base chains only.
type chain struct {
	where    string // "iptables filter INPUT", "nft inet site input"
	rules    []*rule
	count    int        // netfilter's number of rules; a verdict map, for example, becomes several of ours
	family   lvs.Family // 0: both
	hook     hook
	priority int
	nat      bool
	drops    bool // the policy is drop
}

// A rule is a netfilter rule, or a part of one. If all conditions hold, it sets the mark and applies the verdict.
type rule struct {
	Place
	conditions []condition
	mark       *markChange
	notrack    bool
	verdict    verdict
	to         *chain // for jump and goTo
	problem    string // for leave: where the packet goes
	target     string // for leave: the name of the target or statement, if there is one
}

// A markChange sets mark = (mark &^ mask) ^ value. If it has a problem, the new mark is unknown.
type markChange struct {
	value, mask uint32
	problem     string
}

// A verdict says what happens next to a packet that matches a rule.
type verdict int

const (
	next verdict = iota
	accept
	deny
	back // return from the chain; in a base chain, the policy applies
	jump
	goTo
	leave // the packet goes where we can't follow it
)

// A Place identifies a rule, a chain's policy, or a whole chain (number 0).
type Place struct {
	Where  string // the chain
	Number int    // in the chain, from 1
	Text   string
}

// Name identifies the rule in messages, such as "iptables filter INPUT rule 3".
func (p Place) Name() string {
	if p.Number == 0 {
		return p.Where
	}
	return fmt.Sprintf("%s rule %d", p.Where, p.Number)
}

// policy returns the chain's policy as a final rule that matches everything.
func (c *chain) policy() *rule {
	r := &rule{Place: Place{c.where, c.count + 1, "policy accept"}, verdict: accept}
	if c.drops {
		r.Text = "policy drop"
		r.verdict = deny
	}
	return r
}

// order returns the priority at which the kernel runs the chain.
func (c *chain) order() int {
	switch {
	case c.nat && c.hook == prerouting:
		return dnatPriority
	case c.nat:
		return snatPriority
	}

	return c.priority
}

func newRuleset(chains []*chain) *Ruleset {
	base := slices.DeleteFunc(slices.Clone(chains), func(c *chain) bool { return c.hook == noHook })
	slices.SortStableFunc(base, func(a, b *chain) int {
		return cmp.Or(cmp.Compare(a.hook, b.hook), cmp.Compare(a.order(), b.order()), cmp.Compare(a.priority, b.priority))
	})

	end := slices.IndexFunc(base, func(c *chain) bool { return c.hook == postrouting })
	if end < 0 {
		end = len(base)
	}

	return &Ruleset{base[:end:end], slices.DeleteFunc(base[end:], func(c *chain) bool { return !c.nat })}
}

// reachable returns the rules of the chains and of all chains that they lead to, each once.
func reachable(chains ...*chain) (rules []*rule) {
	seen := map[*chain]bool{}
	for queue := slices.Clone(chains); len(queue) > 0; queue = queue[1:] {
		for _, r := range queue[0].rules {
			rules = append(rules, r)
			if r.to != nil && !seen[r.to] {
				seen[r.to] = true
				queue = append(queue, r.to)
			}
		}
	}

	return rules
}

// Bypassed returns the netfilter rules that deny or mark packets, and the chain policies that deny. The data path runs
// before netfilter, so none of them applies to the packets that it forwards.
func (rs *Ruleset) Bypassed() (found Findings) {
	for _, r := range reachable(rs.base...) {
		switch {
		case r.mark != nil:
			found.add(r.Place, "use drover mark import")
		case r.verdict == deny:
			found.add(r.Place, "use drover acl import")
		}
	}

	for _, c := range rs.base {
		if c.drops {
			found.add(c.policy().Place, "use drover acl import")
		}
	}

	return found
}
