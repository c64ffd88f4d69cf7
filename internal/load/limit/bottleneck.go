package limit

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/load/site"
)

// A Kind says what a Bottleneck is.
type Kind string

// The values of Kind.
const (
	OnMachine   Kind = "machine"    // a machine of the site was saturated
	OnGenerator Kind = "generator"  // the test could not send more, so the site may hold more
	OnRateLimit Kind = "rate_limit" // the site limits this client, so it may hold more
	OnNone      Kind = "none"       // all machines reported, and none was saturated
	NoReports   Kind = "no_reports" // no machine that reported was saturated, but some did not report
)

// fullProcess is the share of its cores at which the load generator falls behind.
const fullProcess = 0.85

// A Bottleneck says why a site missed its target.
type Bottleneck struct {
	Kind     Kind      `json:"kind"`
	Machines []string  `json:"machines,omitempty"`
	Role     site.Role `json:"role,omitempty"`
	Resource string    `json:"resource,omitempty"` // of site.Shortage; for the generator also ports, files or connections
	Rate     int       `json:"rate"`               // of the test that showed it
	Text     string    `json:"text"`
	Advice   string    `json:"advice"`
	// OneClient means that the limit applies to one client: many clients would get more from the site.
	OneClient bool `json:"one_client,omitempty"`
}

// Known reports whether the test has shown the cause.
func (b *Bottleneck) Known() bool { return b.Kind != OnNone && b.Kind != NoReports }

// Explain returns the bottleneck, and the step that shows it. It returns nil if no step above the limit broke. A step
// just above the limit may be too mild to saturate a machine, so higher ones count next.
func (s *Search) Explain(t Target) (*Bottleneck, Step) {
	broken := s.Broken()
	if len(broken) == 0 {
		return nil, Step{}
	}

	first := Explain(broken[0].Measurement, t)
	for _, step := range broken[1:] {
		if b := Explain(step.Measurement, t); !first.Known() && b.Kind == OnMachine {
			return b, step
		}
	}

	return first, broken[0]
}

// Explain names the bottleneck of a test that missed its target.
func Explain(m *site.Measurement, t Target) *Bottleneck {
	suspects := suspectsOf(m.Machines)
	b := cmp.Or(rateLimit(m, t), generatorProcess(m, t))
	// A quota that is used up is no side effect of the generator, even if both share a host.
	if b == nil && (len(suspects) == 0 || !hasQuota(suspects[0])) {
		b = generatorMachine(m)
	}
	if b == nil && len(suspects) > 0 {
		b = blame(suspects, m.Machines)
	}
	if b == nil {
		b = generatorQueue(m, t)
	}
	if b == nil {
		b = noMachine(m.Machines)
	}

	allowForPinning(b, m)
	b.Rate = m.Rate
	return b
}

func hasQuota(m site.Machine) bool { return m.Saturated.Resource == string(status.ResourceLimit) }

// suspectsOf returns the saturated machines of the site, the likeliest cause first. A slow database
// makes web servers pile up requests, and a machine that was busy anyway says little.
func suspectsOf(machines []site.Machine) []site.Machine {
	suspects := slices.DeleteFunc(slices.Clone(machines), func(m site.Machine) bool {
		unrelated := m.Role == site.RoleOther && m.BusyBefore
		return m.Saturated == nil || m.Role == site.RoleGenerator || unrelated
	})
	rank := func(m site.Machine) int {
		n := slices.Index([]site.Role{site.RoleDatabase, site.RoleBoth, site.RoleWeb, site.RoleDirector, site.RoleOther}, m.Role)
		if m.BusyBefore {
			n += 10
		}
		if !hasQuota(m) {
			n += 5
		}

		return n
	}

	slices.SortStableFunc(suspects, func(a, b site.Machine) int { return rank(a) - rank(b) })
	return suspects
}

// blame names the first suspect, and the other suspects with the same role and shortage.
func blame(suspects, all []site.Machine) *Bottleneck {
	first := suspects[0]
	b := &Bottleneck{Kind: OnMachine, Role: first.Role, Resource: first.Saturated.Resource}
	var others []string
	for _, m := range suspects {
		if m.Role == first.Role && m.Saturated.Resource == b.Resource {
			b.Machines = append(b.Machines, m.Name)
		} else {
			others = append(others, m.Name)
		}
	}

	b.Text = fmt.Sprintf("The bottleneck is %s (%s): %s.", first.Name, first.Role, first.Saturated.Text)
	if first.BusyBefore {
		b.Text += " It was saturated before the test too."
	}
	if len(b.Machines) > 1 {
		b.Text += " The same goes for " + list(b.Machines[1:]) + "."
	}
	if len(others) > 0 {
		b.Text += " Also saturated: " + list(others) + "."
	}

	spare := slices.ContainsFunc(all, func(m site.Machine) bool {
		servesWeb := m.Role == site.RoleWeb || m.Role == site.RoleBoth
		hasRoom := m.Usage != nil && m.Saturated == nil
		return servesWeb && hasRoom && !slices.Contains(b.Machines, m.Name)
	})

	b.Advice = advice(first, spare)
	return b
}

// advice says what to do about a saturated machine. spare means that another web server has room.
func advice(m site.Machine, spare bool) string {
	switch resource := m.Saturated.Resource; {
	case resource == "softirq":
		return "Spread its packets over more cores, with more queues on the network card (ethtool -L) or with RPS."
	case m.Role == site.RoleDirector && resource == "network":
		return "Give it a faster link, or use direct routing, so that answers bypass it."
	case m.Role == site.RoleDirector:
		return "Give the director more of that resource. More web servers won't help."
	case m.Role == site.RoleDatabase:
		return "More web servers won't help. Look for slow queries, send reads to replicas, or give it a larger machine."
	case m.Role == site.RoleBoth:
		return "Give the database a machine of its own, or lower this server's weight."
	case m.Role == site.RoleWeb && spare:
		return "Other web servers have room: lower its weight, or give it more of that resource."
	case m.Role == site.RoleWeb:
		return "Add a web server, and measure again."
	}

	return "Give it more of that resource, and measure again."
}

func noMachine(machines []site.Machine) *Bottleneck {
	var silent []string
	for _, m := range machines {
		if m.Missing != "" && m.Role != site.RoleGenerator {
			silent = append(silent, m.Name)
		}
	}

	switch {
	case !slices.ContainsFunc(machines, func(m site.Machine) bool { return m.Role != site.RoleGenerator }):
		return &Bottleneck{
			Kind:   NoReports,
			Text:   "The bottleneck is unknown, because there are no reports from the site's machines.",
			Advice: `Name a director with --director. "drover machines" there must list its agents.`,
		}
	case len(silent) > 0:
		return &Bottleneck{
			Kind:     NoReports,
			Machines: silent,
			Advice:   `An overloaded machine may stop reporting. "drover machines" shows whether it reports without load.`,
			Text:     "The bottleneck is unknown: no machine that reported was saturated, but reports from " + list(silent) + " are missing.",
		}
	}

	return &Bottleneck{
		Kind:   OnNone,
		Text:   "No machine ran out of CPU, memory, disk or network.",
		Advice: "Look for a limit in software, such as PHP's pm.max_children, a rate limit, a lock or a single thread, or for a machine without an agent.",
	}
}

// list joins names as "a, b and c". It names five at most.
func list(names []string) string {
	const most = 5
	if len(names) > most {
		names = append(slices.Clone(names[:most-1]), fmt.Sprintf("%d more", len(names)-most+1))
	}

	if len(names) == 1 {
		return names[0]
	}

	return strings.Join(names[:len(names)-1], ", ") + " and " + names[len(names)-1]
}
