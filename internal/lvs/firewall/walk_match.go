package firewall

// A matched holds the sources for which conditions may hold, and among them those for which they must. The two sets can
// share memory with each other and with the argument of match, so they are read-only.
type matched struct {
	may, must nodes
	doubt     string // why they differ
}

// match evaluates conditions for the sources.
func (w *walk) match(conditions []condition, sources nodes) matched {
	doubt := ""
	assumes := false
	for i := range conditions {
		c := &conditions[i]
		if c.field == source || c.field == anyOf {
			continue
		}

		w.spend(1 + c.size())

		switch w.holds(c) {
		case no:
			w.assumed = w.assumed || c.field == returnPath
			return matched{}
		case maybe:
			if doubt == "" {
				doubt = c.doubt(&w.packet)
			}
		}

		assumes = assumes || c.field == returnPath
	}

	w.assumed = w.assumed || assumes

	m := matched{may: sources, must: sources}
	for i := range conditions {
		switch c := &conditions[i]; c.field {
		case source:
			m.may = w.from(c, m.may)
			if m.doubt != "" {
				m.must = w.from(c, m.must)
			} else {
				m.must = m.may
			}
		case anyOf:
			m = w.anyOf(c, m)
		}
	}

	w.spend(len(m.may.words) / wordsPerStep)
	if doubt != "" {
		m.must = nodes{}
		m.doubt = doubt
	}

	return m
}

// from returns the sources that meet a condition on the source address.
func (w *walk) from(c *condition, sources nodes) nodes {
	runs := w.tree.runsOf(c.values)
	found := sources.within(runs)
	if c.not {
		found = sources.without(found)
	}

	w.spend(2*allocationSteps + len(runs) + len(found.words))
	return found
}

// anyOf narrows m to the sources that meet one of the condition's alternatives, or none of them if it is negated.
func (w *walk) anyOf(c *condition, m matched) matched {
	may, must := m.may.blank(), m.may.blank()
	for _, alternative := range c.alternatives {
		if !w.spend(1) {
			break
		}

		one := w.match(alternative, m.may)
		may.add(one.may)
		must.add(one.must)

		if m.doubt == "" && !one.may.empty() {
			m.doubt = one.doubt
		}
	}

	if c.not {
		may, must = m.may.without(must), m.may.without(may)
	}

	for i := range must.words {
		must.words[i] &= m.must.word(must.offset + i)
	}

	w.spend(4 * (allocationSteps + len(may.words)))
	return matched{may, must, m.doubt}
}
