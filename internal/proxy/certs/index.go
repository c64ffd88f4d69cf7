package certs

import (
	"fmt"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/proxy/model"
)

// An index finds certificates by their own names. It is replaced when a file changes.
type index struct {
	slots     map[nameAt][]*slot
	uncovered []Uncovered
}

type nameAt struct{ listener, name string }

func (x *index) add(listener string, names []string, s *slot) {
	for _, name := range names {
		at := nameAt{listener, name}
		x.slots[at] = append(x.slots[at], s)
	}
}

func (x *index) find(listener, name string) []*slot {
	return slices.Concat(x.slots[nameAt{listener, name}], x.slots[nameAt{listener, wildcardFor(name)}])
}

func (c *Config) reindex() {
	x := &index{slots: map[nameAt][]*slot{}}
	names := map[*slot][]string{}
	for _, f := range c.files {
		names[&f.slot] = namesOf(f.slot.Load().Leaf)
	}

	for _, a := range c.autos {
		names[&a.slot] = []string{a.name}
	}

	for address, sites := range c.sitesAt {
		slots := map[*slot]bool{}
		for _, i := range sites {
			for _, s := range c.bySite[i] {
				if !slots[s] {
					slots[s] = true
					x.add(address, names[s], s)
				}
			}
		}
	}

	for i := range c.model.Sites {
		site := &c.model.Sites[i]
		for _, name := range site.Hosts {
			lacks := func(l model.Listener) bool { return l.TLS && len(x.find(l.Address, name)) == 0 }
			if !isPattern(strings.TrimPrefix(name, "*.")) && slices.ContainsFunc(site.Listen, lacks) {
				x.uncovered = append(x.uncovered, Uncovered{name, fmt.Sprintf("%s:%d", site.At.File, site.At.Line)})
			}
		}
	}

	c.index.Store(x)
}
