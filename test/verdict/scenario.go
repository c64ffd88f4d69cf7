package verdict

import (
	"fmt"
	"math/rand/v2"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/lab"
)

// A Scenario is all that a seed draws.
type Scenario struct {
	Seed    uint64
	Site    Site
	Changes []Change
}

// A Change is what somebody does to a working site. Whether it harms clients is measured, not declared.
type Change struct {
	Block    string
	Machines []string // the nodes that it changes
	Fact     Fact     // what is true of those machines afterwards; empty if the change is meant to be harmless
	Text     string   // describes a change that has no script

	Script      string         // runs in sh on each machine, or on ScriptOn
	ScriptOn    string         // a node
	Application Application    // replaces that of each machine
	Edit        func(*Service) // edits keepalived.conf, which the director then reloads
	Noise       Noise
	Idle        time.Duration // how long clients wait between the handshake and the request
}

func (c Change) String() string {
	return fmt.Sprintf("%s on %s: %s", c.Block, strings.Join(c.Machines, ","), c.Text+c.Script)
}

// A block draws changes of one kind. Its weight says how often.
type block struct {
	name   string
	weight int
	draw   func(dice, Site) Change
}

// hasBlock reports whether the list has a block of this name.
func hasBlock(list []block, name string) bool {
	return slices.ContainsFunc(list, func(b block) bool { return b.name == name })
}

var blocks = []block{
	{"filter", 22, drawFilter},
	{"route", 11, drawRoute},
	{"address", 8, drawAddress},
	{"neighbour", 7, drawNeighbour},
	{"mtu", 7, drawMTU},
	{"sysctl", 7, drawSysctl},
	{"application", 13, drawApplication},
	{"acl", 5, drawACL},
	{"service", 8, drawService},
	{"tune", 2, drawTune},
	{"harmless", 4, drawHarmless},
	{"noise", 10, drawNoise},
}

// Draw returns the scenario of a seed, with or without a client_check. One in five has two changes,
// from different blocks.
//
// The reported blocks have dice of their own, and replace a change that is already drawn. So a new one leaves the other
// changes of all seeds as they are.
func Draw(seed uint64, checked bool) Scenario {
	d := dice{rand.New(rand.NewPCG(seed, 0x64726f766572))}
	s := Scenario{Seed: seed, Site: drawSite(d, checked)}

	var urn []block
	for _, b := range blocks {
		urn = append(urn, slices.Repeat([]block{b}, b.weight)...)
	}

	for range pick(d, 1, 1, 1, 1, 2) {
		b := pick(d, urn...)
		urn = slices.DeleteFunc(urn, func(other block) bool { return other.name == b.name })
		c := b.draw(d, s.Site)
		c.Block = b.name
		s.Changes = append(s.Changes, c)
	}

	d = dice{rand.New(rand.NewPCG(seed, 6))}
	urn = slices.Clone(reported)
	for i := range s.Changes {
		if d.percent(reportedPercent) {
			b := pick(d, urn...)
			urn = slices.DeleteFunc(urn, func(other block) bool { return other.name == b.name })
			s.Changes[i] = b.draw(d, s.Site)
			s.Changes[i].Block = b.name
		}
	}

	return s
}

// draws reports whether one of the changes comes from the block.
func (s Scenario) draws(block string) bool {
	return slices.ContainsFunc(s.Changes, func(c Change) bool { return c.Block == block })
}

// Alone returns the scenario with only its change number i, from 0.
func (s Scenario) Alone(i int) Scenario {
	s.Changes = s.Changes[i : i+1]
	return s
}

type dice struct{ *rand.Rand }

// between returns a number from low to high, both included.
func (d dice) between(low, high int) int { return low + d.IntN(high-low+1) }

func (d dice) percent(p int) bool { return d.IntN(100) < p }

func pick[T any](d dice, from ...T) T { return from[d.IntN(len(from))] }

// servers draws one server, or all.
func (d dice) servers(s Site) []string { return pick(d, s.Servers, []string{pick(d, s.Servers...)}) }

// machines draws the client, the router, the director, one server or all servers.
func (d dice) machines(s Site) []string {
	router := []string{lab.Gate}
	director := []string{lab.Director}
	return pick(d, []string{lab.Client}, router, router, router, director, director, d.servers(s), d.servers(s), d.servers(s), d.servers(s), d.servers(s))
}

// clients draws a prefix with all clients, half of them, or one.
func (d dice) clients(s Site) netip.Prefix {
	all := s.network(clientsNet)
	return pick(d, all, all, all, s.outsiders(0, 6), s.outsiders(64, 6), single(pick(d, s.clients()...)))
}

// script returns a change that runs a script on machines.
func script(machines []string, fact Fact, format string, args ...any) Change {
	return Change{Machines: machines, Fact: fact, Script: fmt.Sprintf(format, args...)}
}

var onDirector = []string{lab.Director}
