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
	Long    bool // clients come for many minutes before the change, so that the director knows their usual traffic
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

// A block draws changes of one kind, for sites with one of its protocols. Its weight says how often.
type block struct {
	name      string
	weight    int
	protocols protocols
	draw      func(dice, Site) Change
}

// hasBlock reports whether the list has a block of this name.
func hasBlock(list []block, name string) bool {
	return slices.ContainsFunc(list, func(b block) bool { return b.name == name })
}

// harmlessBlocks are all that happens to a healthy site.
var harmlessBlocks = []block{
	{"harmless", 4, anyProtocol, drawHarmless},
	{"noise", 4, overTCP, drawNoise},
}

var blocks = slices.Concat(harmlessBlocks, []block{
	{"filter", 22, anyProtocol, drawFilter},
	{"route", 11, anyProtocol, drawRoute},
	{"address", 8, anyProtocol, drawAddress},
	{"neighbour", 7, anyProtocol, drawNeighbour},
	{"mtu", 7, anyProtocol, drawMTU},
	{"sysctl", 7, anyProtocol, drawSysctl},
	{"application", 13, anyProtocol, drawApplication},
	{"acl", 5, anyProtocol, drawACL},
	{"service", 8, anyProtocol, drawService},
	{"tune", 2, anyProtocol, drawTune},

	{"certificate", 14, protocols{HTTPS}, drawCertificate},
	{"plain-port", 8, protocols{HTTPS}, drawPlainPort},
	{"behind-tls", 8, protocols{HTTPS}, drawBehindTLS},
	{"greeting", 30, protocols{MariaDB}, drawGreeting},
	{"datagram", 20, protocols{DNS}, drawDatagram},
	{"fragments", 10, protocols{DNS}, drawFragments},
	{"websocket", 20, protocols{WebSocket}, drawWebSocket},
})

// An urn holds each block as often as its weight says.
type urn []block

// fill returns an urn with the blocks that fit the site.
func fill(list []block, s Site) *urn {
	var u urn
	for _, b := range list {
		if s.speaks(b.protocols) {
			u = append(u, slices.Repeat([]block{b}, b.weight)...)
		}
	}

	return &u
}

// draw draws a change, and removes its block from the urn.
func (u *urn) draw(d dice, s Site) Change {
	b := pick(d, *u...)
	*u = slices.DeleteFunc(*u, func(other block) bool { return other.name == b.name })

	c := b.draw(d, s)
	c.Block = b.name
	return c
}

const (
	healthyPercent = 30 // of the seeds draw no fault on purpose
	longPercent    = 20 // of those are long
)

// Draw returns the scenario of a seed, with or without a client_check.
func Draw(seed uint64, checked bool) Scenario {
	d := dice{rand.New(rand.NewPCG(seed, 0x64726f766572))}
	s := Scenario{Seed: seed, Site: drawSite(d, checked)}

	if d.percent(healthyPercent) {
		s.drawHealthy(d)
	} else {
		s.drawFaults(d)
	}

	return s
}

// drawHealthy draws habits, and at times a harmless change. Some of these sites have few steady visitors, or none.
func (s *Scenario) drawHealthy(d dice) {
	s.Site.Habits = drawHabits(d, s.Site, pick(d, 1, 1, 2, 3))
	s.Long = d.percent(longPercent)

	// Clients that vanish are a small share of all, so they need steady visitors beside them.
	vanishing := slices.ContainsFunc(s.Site.Habits, func(h Habit) bool { return h.Kind == Vanishing })
	if d.percent(40) && !vanishing {
		s.Site.Rate = 0.1
		if slices.ContainsFunc(s.Site.Habits, Habit.carriesSite) {
			s.Site.Rate = 0
		}
	}

	if d.percent(40) {
		s.Changes = []Change{fill(harmlessBlocks, s.Site).draw(d, s.Site)}
	}
}

// drawFaults draws habits, and a change. One in five scenarios has two changes, from different blocks.
//
// The reported blocks have dice of their own, and replace a change that is already drawn. So a new one leaves the other
// changes of all seeds as they are.
func (s *Scenario) drawFaults(d dice) {
	s.Site.Habits = drawHabits(d, s.Site, pick(d, 0, 0, 1, 1, 2))

	usual := fill(blocks, s.Site)
	for range pick(d, 1, 1, 1, 1, 2) {
		s.Changes = append(s.Changes, usual.draw(d, s.Site))
	}

	d = dice{rand.New(rand.NewPCG(s.Seed, 6))}
	reports := fill(reported, s.Site)
	for i := range s.Changes {
		if d.percent(reportedPercent) {
			s.Changes[i] = reports.draw(d, s.Site)
		}
	}

	// A fault in front of the director may show only as less traffic, which means something only after a long history.
	s.Long = slices.ContainsFunc(s.faults(), Change.isOutside)
}

// faults returns the changes that are not meant to be harmless.
func (s Scenario) faults() []Change {
	return slices.DeleteFunc(slices.Clone(s.Changes), func(c Change) bool { return c.Fact == "" })
}

// harmless reports whether nothing is meant to break.
func (s Scenario) harmless() bool { return len(s.faults()) == 0 }

// isOutside reports whether the change is on the router or the client.
func (c Change) isOutside() bool {
	return slices.Contains(c.Machines, lab.Gate) || slices.Contains(c.Machines, lab.Client)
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
