package firewall

import (
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/text/lazy"
)

// ipsets holds the sets of "ipset save" by name.
type ipsets map[string]*ipset

type ipset struct {
	values
	problem string // why the set is not a fixed list of addresses
}

const changingSet = "changes by itself"

var setTarget = lazy.Compile(` --(?:add|del)-set (\S+)`)

// parseIPSets parses the output of "ipset save". The dumps show which sets the rules themselves change.
func parseIPSets(text string, dumps []iptablesDump, left *budget) (ipsets, error) {
	if strings.Count(text, "\n") > maxValues {
		return nil, errTooManyValues
	}

	sets := ipsets{}
	for line := range strings.Lines(text) {
		words := strings.Fields(line[:min(len(line), maxLine)])
		if len(words) < 3 {
			continue
		}

		options := words[3:]
		if i := slices.Index(options, "comment"); i >= 0 && words[0] == "add" {
			options = options[:i]
		}

		switch s := sets[words[1]]; {
		case words[0] == "create":
			sets[words[1]] = newIPSet(words[2], options)

		case words[0] == "add" && s != nil && s.problem == "":
			before := s.size()
			if slices.Contains(options, "nomatch") || !s.addAddresses(words[2]) {
				s.problem = "has an entry that Drover can't read"
			}
			if !left.spend(s.size() - before) {
				return nil, errTooManyValues
			}
		}
	}

	for _, d := range dumps {
		for _, m := range setTarget.FindAllStringSubmatch(d.text, maxRules) {
			if s := sets[m[1]]; s != nil {
				s.problem = changingSet
			}
		}
	}

	return sets, nil
}

func newIPSet(kind string, options []string) *ipset {
	switch {
	case slices.Contains(options, "timeout"):
		return &ipset{problem: changingSet}
	case !slices.Contains([]string{"hash:ip", "hash:net", "bitmap:ip"}, kind),
		slices.Contains(options, "netmask"), slices.Contains(options, "bitmask"):
		return &ipset{problem: "is not a plain list of addresses"}
	}

	return &ipset{}
}

// condition returns the condition of "--match-set NAME DIRECTION".
func (sets ipsets) condition(name, direction string) condition {
	s := sets[name]
	switch {
	case s == nil:
		return unknown("ipset does not list the set %s", name)
	case s.problem != "":
		return unknown("the set %s %s", name, s.problem)
	case strings.HasPrefix(direction, "src"):
		return condition{field: source, values: &s.values}
	}

	return condition{field: destination, values: &s.values}
}
