package firewall

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"

	"github.com/drover-lvs/drover/internal/text/lazy"
)

var (
	// ownerMatch captures iptables' negation, u or g, nft's operator, and the IDs, which both
	// programs print as numbers. It captures no IDs of a named set, a map or a concatenation.
	ownerMatch = lazy.Compile(`(! )?(?:--|meta sk)([ug])id(?:-owner)? (!= |[<>]=? )?(\{[\d, -]*\}|\d[\d-]*)?`)
	idRange    = lazy.Compile(`(\d+)(?:-(\d+))?`)
	comment    = lazy.Compile(` (-m comment --)?comment ("(\\.|[^"\\])*"|\S+)`)
	appendsTo  = lazy.Compile(`^-A \S+`)
	accepts    = lazy.Compile(`(-j ACCEPT| accept)$`)
	// onlyAccepts matches what remains of a rule without its owner match, if the rule has no other condition.
	onlyAccepts = lazy.Compile(`^(-A \S+ -m owner +-j ACCEPT| *(counter( packets \d+ bytes \d+)? )?accept)$`)
)

// OwnerRule returns the first rule that may stop a user's sockets while root's sockets pass. It returns "" if there is
// none, or if it can't read the rules.
func OwnerRule(ctx context.Context, uid, gid int) string {
	if ReadGeneration().Empty {
		return ""
	}

	d, err := readDump(ctx)
	if err != nil {
		return ""
	}

	return d.ownerRule(map[string]int{"u": uid, "g": gid})
}

func (d *dump) ownerRule(ids map[string]int) string {
	for _, rules := range d.ownerChains() {
		if rule := doubtfulRule(rules, ids); rule != "" {
			return clip(rule)
		}
	}
	return ""
}

// doubtfulRule returns the first of a chain's rules that may treat root and the user differently. A
// rule that accepts the user without any other condition makes up for the later rules, and for the
// earlier ones that accept.
func doubtfulRule(rules []string, ids map[string]int) (first string) {
	for _, line := range rules {
		rule := comment.ReplaceAllString(line, "")
		for _, m := range ownerMatch.FindAllStringSubmatch(rule, -1) {
			matches := func(id int) bool { return hasID(m[3], m[4], id) != (m[1] != "" || m[3] == "!= ") }
			known := m[4] != ""
			user := matches(ids[m[2]])
			switch {
			case known && user && onlyAccepts.MatchString(strings.Replace(rule, m[0], "", 1)):
				return ""
			case known && user == matches(0), known && user && accepts.MatchString(rule):
			case !accepts.MatchString(rule):
				return line
			case first == "":
				first = line
			}
		}
	}

	return first
}

// ownerChains returns the rules that may match an owner, for each chain that is in force.
func (d *dump) ownerChains() (chains [][]string) {
	text := ""
	for _, iptables := range d.iptables {
		text += iptables.text
	}

	active, _ := outlineTables(d.outline)
	inForce := true
	last := "" // the chain of the last rule that was added
	for line := range strings.Lines(text + d.outline) {
		line, _, _ = strings.Cut(line, " # handle ")
		if table, ok := tableOf(line); ok {
			inForce = slices.Contains(active, table)
		} else {
			line = strings.TrimSpace(line)
			if line == "COMMIT" || line == "}" {
				last = ""
			} else if inForce && (strings.Contains(line, "id-owner ") || strings.Contains(line, "meta sk")) {
				if chain := cmp.Or(appendsTo.FindString(line), "of nft"); chain != last {
					chains = append(chains, nil)
					last = chain
				}
				chains[len(chains)-1] = append(chains[len(chains)-1], line)
			}
		}
	}

	return chains
}

// hasID reports whether id is among the numbers and ranges of list, or on the operator's side of its number.
func hasID(operator, list string, id int) bool {
	return slices.ContainsFunc(idRange.FindAllStringSubmatch(list, -1), func(m []string) bool {
		low, _ := strconv.Atoi(m[1])  // digits only
		high, _ := strconv.Atoi(m[2]) // 0 without a range
		if strings.ContainsAny(operator, "<>") && id != low {
			return id < low == (operator[0] == '<')
		}
		return operator != "< " && operator != "> " && low <= id && id <= max(low, high)
	})
}
