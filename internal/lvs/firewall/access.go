package firewall

import (
	"net/netip"
	"slices"

	"github.com/drover-lvs/drover/internal/lvs"
)

// A Host describes the director that imports a ruleset.
type Host struct {
	Services   []lvs.ServiceKey
	Interfaces []string
	Addresses  []netip.Addr     // its own; packets on the loopback interface come from these
	Present    []lvs.AccessRule // the access rules in force
}

const (
	loopback        = "lo"
	absentInterface = "it does not exist, so its rules are left out; import again when it does"
)

// An importer holds what the import of access rules needs for all services.
type importer struct {
	*Ruleset
	Host
	report  Report
	rules   []*rule
	trees   map[lvs.Family]*sourceTree
	groups  []interfaceGroup
	tied    map[*chain]bool
	left    budget // for the current service
	total   budget
	assumed bool // a rule has tested the route back to the source
}

// Access returns access rules that allow and deny the same clients as netfilter, for each service.
// It judges the first packet of a connection. If the verdict for any client of a service depends on
// a rule that it can't evaluate, it makes no rule for that service, and reports that rule.
func (rs *Ruleset) Access(h Host) ([]lvs.AccessRule, Report, error) {
	im := &importer{
		Ruleset: rs,
		Host:    h,
		rules:   reachable(rs.base...),
		trees:   map[lvs.Family]*sourceTree{},
		total:   maxSteps,
	}

	im.Addresses = append(slices.Clone(h.Addresses), netip.AddrFrom4([4]byte{127, 0, 0, 1}), netip.IPv6Loopback())
	if err := im.prepare(); err != nil {
		return nil, Report{}, err
	}

	guarded := rs.denies(im.rules)
	made := map[lvs.ServiceKey][]lvs.AccessRule{}
	count := 0
	present := indexPresent(h.Present)
	for _, s := range h.Services {
		if s.Mark != 0 {
			if guarded {
				im.skip(s, "it has a firewall mark, and access rules need an address")
			}
			continue
		}

		if rules, ok := im.rulesFor(s); ok {
			rules, ok = present.respect(im, s, rules)
			if ok {
				made[s] = rules
			}
		}

		count += len(made[s])
		if count > maxImported {
			return nil, Report{}, errTooManyMade
		}
	}

	im.mergeAllPorts(made)

	var all []lvs.AccessRule
	for _, s := range h.Services {
		all = append(all, made[s]...)
	}

	im.reportStale(made, all)
	im.noteReturnPath()
	shortenReasons(all)

	return all, im.report, nil
}

// denies reports whether a policy or one of the rules denies.
func (rs *Ruleset) denies(rules []*rule) bool {
	return slices.ContainsFunc(rs.base, func(c *chain) bool { return c.drops }) ||
		slices.ContainsFunc(rules, func(r *rule) bool { return r.verdict == deny })
}

func (im *importer) skip(s lvs.ServiceKey, reason string) {
	im.report.Unchanged++
	im.report.Skipped.add(Place{Where: "service " + s.String()}, "left unchanged: "+reason)
}

// rulesFor returns the access rules for one service, or reports why there are none.
func (im *importer) rulesFor(s lvs.ServiceKey) (rules []lvs.AccessRule, ok bool) {
	if im.total <= 0 {
		im.skip(s, errTooMuchWork.Error())
		return nil, false
	}

	im.left = maxServiceSteps
	defer func() { im.total -= maxServiceSteps - im.left }()

	tree := im.trees[s.Family]
	if tree == nil {
		tree = newSourceTree(s.Family, im.rules)
		im.trees[s.Family] = tree
	}

	var verdicts []groupVerdict
	for _, g := range im.groups {
		v := groupVerdict{interfaceGroup: g, sources: tree.all()}
		if g.example == loopback {
			v.sources = tree.containing(append(im.Addresses, s.Addr.Addr()))
		}

		w := &walk{
			importer: im,
			packet:   packet{service: s, in: g.example},
			tree:     tree,
			deniedBy: make([]*rule, len(tree.prefixes)),
		}

		w.spend(len(tree.prefixes) / 2)
		w.start(v.sources)

		if w.err != nil {
			im.skip(s, w.err.Error())
			return nil, false
		}

		node, undecided := w.undecided()
		switch {
		case g.absent && (undecided || !slices.Equal(w.denied.words, verdicts[0].denied.words)):
			im.report.Notes.add(Place{Where: "interface " + g.example}, absentInterface)
		case g.absent:
		case undecided:
			im.blame(w, node)
			return nil, false
		default:
			v.denied = w.denied
			v.deniedBy = w.deniedBy
			verdicts = append(verdicts, v)
		}
	}

	return accessRules(s, tree, verdicts), true
}

// maxSuspects is how many doubtful rules blame tries to clear.
const maxSuspects = 200

// blame reports the rules that leave a source's verdict open. It clears each doubtful rule without which the verdict is
// still open, so the rest all matter.
func (im *importer) blame(failed *walk, node int) {
	ignored := map[Place]bool{}
	retry := func() *walk {
		w := &walk{
			importer: im,
			packet:   packet{service: failed.service, in: failed.in},
			tree:     failed.tree,
			ignored:  ignored,
		}

		w.start(oneNode(node))
		return w
	}

	last := retry()
	if last.err != nil {
		last = failed
	}

	suspects := last.doubts
	for _, suspect := range slices.Backward(suspects[max(0, len(suspects)-maxSuspects):]) {
		ignored[suspect.Place] = true
		w := retry()
		if _, open := w.undecided(); open && w.err == nil {
			last = w
		} else {
			delete(ignored, suspect.Place)
		}
	}

	im.skip(failed.service, "it depends on "+last.doubts[0].Name())
	for _, d := range last.doubts {
		im.report.Skipped.add(d.Place, d.Reason)
	}
}

// noteReturnPath reports the rules that filter by the route back to the source. The import assumes
// that each client passes.
func (im *importer) noteReturnPath() {
	for _, r := range im.rules {
		if im.assumed && slices.ContainsFunc(r.conditions, func(c condition) bool { return c.field == returnPath }) {
			im.report.Notes.add(r.Place, "access rules have no reverse path filter")
		}
	}
}
