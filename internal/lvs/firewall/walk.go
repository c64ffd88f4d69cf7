package firewall

import "slices"

// A walk sends the first packet of a connection through the ruleset, for many sources at once. Where a rule may or may
// not match, the sources take both ways. So a source that ends up only accepted, or only denied, has that verdict in
// netfilter whatever the unreadable rules do.
type walk struct {
	*importer
	packet
	tree    *sourceTree
	ignored map[Place]bool // doubtful rules to pass over, to find out whether they matter
	err     error

	accepted, denied, lost nodes
	deniedBy               []*rule // by node; nil unless the caller wants it
	doubts                 []Finding
	doubted                map[Place]bool
}

// flows holds the sources that are at one place in the ruleset, by the state of their packets.
type flows []flow

type flow struct {
	state
	nodes
}

// add adds sources. A new flow gets the window of frame.
func (fs *flows) add(s state, sources, frame nodes) {
	i := slices.IndexFunc(*fs, func(f flow) bool { return f.state == s })
	if i < 0 {
		i = len(*fs)
		*fs = append(*fs, flow{s, frame.blank()})
	}
	(*fs)[i].add(sources)
}

// Steps for the work that is more than a comparison.
const (
	allocationSteps = 4
	wordsPerStep    = 2
)

func (w *walk) spend(steps int) bool {
	if !w.left.spend(steps) && w.err == nil {
		w.err = errTooComplex
	}
	return w.err == nil
}

// collect adds sources to fs, and charges the work.
func (w *walk) collect(fs *flows, s state, sources, frame nodes) {
	before := len(*fs)
	fs.add(s, sources, frame)
	w.spend(before + len(sources.words)/wordsPerStep + (len(*fs)-before)*(2*allocationSteps+len(frame.words)))
}

// start sends the sources through all base chains.
func (w *walk) start(sources nodes) {
	w.accepted = sources.blank()
	w.denied = sources.blank()
	w.lost = sources.blank()

	current := flows{{nodes: sources.clone()}}
	for _, c := range w.base {
		if !w.spend(allocationSteps + len(sources.words)) {
			return
		}
		if c.family == 0 || c.family == w.service.Family {
			current = w.baseChain(c, current, sources)
		}
	}

	for _, f := range current {
		w.accepted.add(f.nodes)
	}
}

// baseChain returns the flows that the chain lets pass.
func (w *walk) baseChain(c *chain, entering flows, frame nodes) (passed flows) {
	w.at = c

	whole := Place{Where: c.where}
	if c.hook == ingress && w.ignored[whole] {
		return entering
	}

	for _, f := range w.blurTied(c, entering, frame) {
		if c.nat && f.untracked {
			w.collect(&passed, f.state, f.nodes, frame)
			continue
		}

		if c.hook == ingress {
			w.noteDoubt(whole, ingressDoubt)
			w.collect(&passed, f.state, f.nodes, frame)
		}

		for _, rest := range w.chain(c, f, &passed, 0) {
			if c.drops {
				w.deny(c.policy(), rest.nodes)
			} else {
				w.collect(&passed, rest.state, rest.nodes, frame)
			}
		}
	}

	return w.blurTied(c, passed, frame)
}

// blurTied forgets the mark around a chain whose order among the chains of equal priority matters. The kernel's order
// depends on when they were loaded, which no program shows.
func (w *walk) blurTied(c *chain, fs flows, frame nodes) (blurred flows) {
	if !w.tied[c] {
		return fs
	}

	for _, f := range fs {
		w.collect(&blurred, state{unknownMark: allBits, untracked: f.untracked}, f.nodes, frame)
	}

	return blurred
}

// chain runs the rules of c. It adds the accepted sources to passed, and returns the flows that return from the chain.
func (w *walk) chain(c *chain, entering flow, passed *flows, depth int) (returned flows) {
	if depth > maxDepth && w.err == nil {
		w.err = errTooDeep
	}

	frame := entering.nodes
	live := flows{entering}
	w.spend(2 * allocationSteps)

	for _, r := range c.rules {
		if !w.spend(1) {
			return nil
		}
		if r.verdict == next && r.mark == nil && !r.notrack {
			continue
		}

		var onward flows // kept apart, so that no source passes the rule twice
		for _, f := range live {
			w.state = f.state
			hit := w.take(r, f.nodes)
			if !hit.empty() {
				w.apply(r, flow{w.after(r), hit}, &onward, &returned, passed, frame, depth)
			}
		}

		for _, f := range onward {
			w.collect(&live, f.state, f.nodes, frame)
		}
	}

	for _, f := range live {
		if !f.empty() {
			w.collect(&returned, f.state, f.nodes, frame)
		}
	}

	return returned
}

// take returns the sources that may match the rule, and removes the sources that surely match from live.
func (w *walk) take(r *rule, live nodes) nodes {
	m := w.match(r.conditions, live)
	if m.may.empty() {
		return nodes{}
	}

	doubt := m.doubt
	switch {
	case r.verdict == leave:
		doubt = r.problem
	case r.mark != nil && r.mark.problem != "":
		doubt = r.mark.problem
	case r.notrack && w.sinceConntrack() == maybe:
		doubt = "its chain has the same priority as conntrack"
		m.must = nodes{}
	case r.verdict == deny && w.at.nat: // the kernel skips such a chain until something turns conntrack on
		doubt = "it denies in a chain of type nat"
		m.must = nodes{}
	}

	if doubt != "" && w.ignored[r.Place] {
		return nodes{}
	}
	if doubt != "" {
		w.noteDoubt(r.Place, doubt)
	}

	w.spend(allocationSteps + len(m.may.words))
	hit := m.may.clone()
	live.remove(m.must)

	return hit
}

// apply applies the rule's verdict to the sources that have matched it.
func (w *walk) apply(r *rule, hit flow, onward, returned, passed *flows, frame nodes, depth int) {
	switch r.verdict {
	case next:
		w.collect(onward, hit.state, hit.nodes, frame)

	case accept:
		w.collect(passed, hit.state, hit.nodes, w.accepted)

	case deny:
		w.deny(r, hit.nodes)

	case leave:
		w.lost.add(hit.nodes)

	case back:
		w.collect(returned, hit.state, hit.nodes, frame)

	case jump, goTo:
		to := onward
		if r.verdict == goTo {
			to = returned
		}

		for _, f := range w.chain(r.to, hit, passed, depth+1) {
			w.collect(to, f.state, f.nodes, frame)
		}
	}
}

func (w *walk) deny(r *rule, sources nodes) {
	w.denied.add(sources)
	if w.deniedBy == nil {
		return
	}

	n := 0
	for i := range sources.each() {
		n++
		if w.deniedBy[i] == nil {
			w.deniedBy[i] = r
		}
	}

	w.spend(n / 8)
}

func (w *walk) noteDoubt(at Place, reason string) {
	if w.doubted[at] {
		return
	}
	if w.doubted == nil {
		w.doubted = map[Place]bool{}
	}

	w.doubted[at] = true
	w.doubts = append(w.doubts, Finding{at, reason})
	w.spend(8 * allocationSteps)
}

// undecided returns a source whose verdict is not certain, if there is one.
func (w *walk) undecided() (node int, found bool) {
	open := w.lost.clone()
	for i := range open.words {
		open.words[i] |= w.accepted.words[i] & w.denied.words[i]
	}

	for i := range open.each() {
		return i, true
	}

	return 0, false
}
