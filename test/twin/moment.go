package twin

import (
	"net/netip"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/config"
)

// A moment is a step with what has led to it, and what both hosts show after it.
type moment struct {
	version            string   // keepalived's, such as "v2.2.7"
	history            Scenario // ends with the step
	step               Step
	file, oldFile      File           // in force after and before the step
	config             *config.Config // file, as Drover reads it
	keepalived, drover observation
	before             [2]observation      // keepalived's and Drover's, before the step
	past               []observation       // Drover's, before each step of history
	hadSource          map[netip.Addr]bool // the unicast_src_ips that Drover has found since it started
}

func (m *moment) advance(history Scenario) {
	if m.drover["running"] == "" {
		m.hadSource = map[netip.Addr]bool{}
	} else {
		for _, in := range m.config.VRRP.Instances {
			m.hadSource[in.Source] = m.hadSource[in.Source] || !m.lacksSourceOf(&in)
		}
	}

	m.past = append(m.past, m.drover)
	m.history = history
	m.step = history.Steps[len(history.Steps)-1]
	m.oldFile = m.file
	m.before = [2]observation{m.keepalived, m.drover}
	m.keepalived = nil
	m.drover = nil

	if m.step.File != nil {
		m.file = m.step.File
	}
}

// last returns the index of the last step that begins with one of the texts, or -1.
func (s Scenario) last(beginnings ...string) int {
	for i, step := range slices.Backward(s.Steps) {
		if slices.ContainsFunc(beginnings, func(text string) bool { return strings.HasPrefix(step.Line, text) }) {
			return i
		}
	}
	return -1
}

// since returns the steps from the last one on that begins with one of the texts.
func (s Scenario) since(beginnings ...string) Scenario {
	if i := s.last(beginnings...); i >= 0 {
		return Scenario{Steps: s.Steps[i:]}
	}
	return Scenario{}
}

// argument returns the rest of the last step that begins with a text, or "".
func (s Scenario) argument(beginning string) string {
	if i := s.last(beginning); i >= 0 {
		return strings.TrimPrefix(s.Steps[i].Line, beginning)
	}
	return ""
}

func (m *moment) sinceStart() Scenario { return m.history.since("start") }

// sinceLoad returns the steps since the programs last read their file.
func (m *moment) sinceLoad() Scenario { return m.history.since("start", "reload") }

// states returns keepalived's and Drover's state of an instance.
func (m *moment) states(instance string) (keepalived, drover string) {
	return m.keepalived["state "+instance], m.drover["state "+instance]
}

// concerns reports whether a difference is about an instance, its sync group or another member of that, or one of their
// addresses, routes, rules or VMACs.
func (m *moment) concerns(d difference, instance string) bool {
	for _, f := range []File{m.oldFile, m.file} {
		for _, name := range f.withGroup(instance) {
			if d.object() == name || strings.HasSuffix(d.key, `"`+name+`"`) || m.isVMACOf(d, f.instance(name)) ||
				slices.ContainsFunc(f.resources(), func(r resource) bool { return r.owner == name && r.explains(d) }) {
				return true
			}
		}
	}

	return false
}

// isVMACOf reports whether a difference is about an instance's VMAC, or a sysctl of that.
func (m *moment) isVMACOf(d difference, in File) bool {
	link := d.vmac()
	return link != "" &&
		in.has("use_vmac") &&
		(link == in.value("use_vmac") || strings.HasSuffix(link, "."+in.value("virtual_router_id")))
}

// about reports whether a difference concerns an instance for which is returns true.
func (m *moment) about(d difference, is func(name string) bool) bool {
	return slices.ContainsFunc(m.file.instances(), func(name string) bool { return is(name) && m.concerns(d, name) })
}
