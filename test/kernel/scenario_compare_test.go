//go:build kernel61

package kernel

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/drover-lvs/drover/test/must"
)

// A daemon's own rounds of checks are the clock, so a slow machine is given the time that it needs.
// A step takes at least settleRounds. An unlisted or lasting difference counts only when neither
// daemon has shown anything new for some rounds.
const (
	settleRounds = 2
	maxRounds    = 20

	stillIfLasting  = 1
	stillIfUnlisted = 3
)

// compare waits until the daemons agree about the scenarios that have taken a step, or have had enough time to.
func (m *match) compare(moved []*player) {
	routers := slices.ContainsFunc(moved, func(p *player) bool { return p.file.has(instanceBlock) })
	changed := map[*player]int{} // the last round that showed something new
	round := settleRounds - 1
	begin := time.Now()
	if m.up {
		m.awaitRound()
	}

	for settled := false; !settled && round < maxRounds; {
		round++
		if m.up {
			m.awaitRound()
		}
		if m.up && slices.ContainsFunc(moved, func(p *player) bool { return round > settleRounds && p.stillRounds() > 0 }) {
			m.rivals[1].instances() // Drover's pools can lag behind its checks, and its status waits for them
		}

		keepalived := m.rivals[0].observe(len(m.players), routers)
		drover := m.rivals[1].observe(len(m.players), routers)
		settled = true
		for _, p := range moved {
			if round == settleRounds || !maps.Equal(p.keepalived, keepalived[p.n]) || !maps.Equal(p.drover, drover[p.n]) {
				changed[p] = round
			}

			p.keepalived = keepalived[p.n]
			p.drover = drover[p.n]
			p.ruling = p.rule()
			settled = settled && round-changed[p] >= p.stillRounds()
		}

		settled = settled || !m.up
	}

	m.t.Logf("compared %d scenarios after %q: %d rounds, %.1f s",
		len(moved), moved[0].step(), round, time.Since(begin).Seconds())

	for _, p := range moved {
		p.closeStep()

		for _, r := range m.rivals {
			delete(r.events, p.n)
			if len(p.unlisted) > 0 || p.parted {
				p.logs += r.logged(strconv.Itoa(firstID + p.n))
			}
		}
	}
}

// stillRounds returns for how many rounds the player's observations must stay the same.
func (p *player) stillRounds() int {
	switch {
	case len(p.unlisted) > 0 || p.keepalived["state"] == "BACKUP": // an instance has no peer, so it does not stay BACKUP
		return stillIfUnlisted
	case p.parted:
		return stillIfLasting
	}

	return 0
}

// closeStep counts the step, and remembers what later steps need of it. A resume is not one of the
// scenario's own steps.
func (p *player) closeStep() {
	switch {
	case p.step() == "resume":
		p.resumed = p.keepalived
	case p.restarts():
		p.steps["start after "+p.lastEnd()]++
	default:
		p.steps[firstWord(p.step())]++
	}

	p.before = p.drover
	p.allowed = append(p.allowed, p.entries...)

	for key, value := range p.drover {
		if firstWord(key) == "fifo" {
			p.told[key] = lastEvent(value)
		}
	}
}

func (m *match) awaitRound() {
	before := [2]int{m.rivals[0].rounds(), m.rivals[1].rounds()}
	for i, r := range m.rivals {
		must.Eventually(m.t, r.name+" to run its checks", func() bool { return r.rounds() > before[i] || !r.running() })
		if !r.running() {
			m.t.Fatalf("%s has ended. %s%s", r.name, r.logged(""), m.lastSteps())
		}
	}
}

// lastSteps returns the last lines of each scenario.
func (m *match) lastSteps() string {
	var out strings.Builder
	for _, p := range m.players {
		fmt.Fprintf(&out, "%d: %q\n", firstID+p.n, p.history[max(0, len(p.history)-2):])
	}
	return out.String()
}
