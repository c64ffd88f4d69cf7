// Package mistake makes and undoes common LVS and keepalived mistakes in a lab, with the commands and edits by which
// operators make them. All of them concern the IPv4 VIP.
package mistake

import (
	"cmp"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/lab"
)

// A Mistake is one way to set up a cluster wrongly.
type Mistake struct {
	Name    string `json:"name"`
	Symptom string `json:"symptom"` // what users see, in a few words
	Cause   string `json:"cause"`   // what is wrong, and why it has that effect
	Lab     Kind   `json:"-"`
	// Try has arguments of `drover lab` that show the symptom.
	Try []string `json:"-"`

	steps []step
}

// All returns the mistakes for DR, NAT, TUN, the services and VRRP, in this order.
func All() []Mistake {
	return slices.Concat(directRouting(), masquerading(), tunnelling(), services(), failover())
}

// Find returns the mistake with this name.
func Find(name string) (Mistake, bool) {
	for _, m := range All() {
		if m.Name == name {
			return m, true
		}
	}
	return Mistake{}, false
}

// A Kind is the kind of lab in which a mistake can be made. Each has its mode's default layout.
type Kind string

// The kinds of lab.
const (
	DR   Kind = "dr"
	NAT  Kind = "nat"
	TUN  Kind = "tun"
	Pair Kind = "pair" // DR with two directors and one VRRP instance
)

// Config returns the configuration of a lab in which all mistakes of this kind can be made.
func (k Kind) Config() lab.Config {
	if k == Pair {
		return lab.Config{Mode: lab.DR, Services: true, Directors: 2, Family: lab.V4}
	}
	return lab.Config{Mode: lab.Mode(k), Services: true}
}

// Flags returns the flags of `drover lab up` that build the lab of Config.
func (k Kind) Flags() string {
	switch k {
	case DR:
		return "--services"
	case Pair:
		return "--services --directors 2 --family v4"
	}

	return "--services --mode " + string(k)
}

// Fits reports whether the mistake can be made in a lab with this configuration. A mistake that edits no file also fits
// a lab without Config.Services.
func (m Mistake) Fits(c lab.Config) bool {
	want := m.Lab.Config()
	switch {
	case c.LAMP != nil, c.Mode != want.Mode, c.Layout != want.Mode.Layouts()[0], c.Directors != cmp.Or(want.Directors, 1):
		return false
	case c.Family == lab.V6, want.Family != "" && c.Family != want.Family:
		return false
	}

	return !slices.ContainsFunc(m.steps, func(s step) bool { return !s.fits(c) })
}

// expand fills in the parts of a command that depend on the lab.
func expand(command string, l *lab.Lab) string {
	var vips []string
	for _, vip := range l.Topology.VIPs {
		vips = append(vips, "--vip "+vip.String())
	}
	return strings.NewReplacer("{vips}", strings.Join(vips, " "), "{client}", l.Namespace(lab.Client)).Replace(command)
}
