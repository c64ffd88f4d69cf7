//go:build kernel61

package kernel

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/test/must"
)

// A daemon's own rounds of checks are the clock, so a slow machine is given the time that it needs. A step counts as done
// after settleRounds if the daemons agree. A difference counts if it is still there after persistRounds.
const (
	settleRounds  = 2
	persistRounds = 6
)

// A player is a scenario that is being played.
type player struct {
	moment
	ruling             // of the last step
	n         int      // its place in the file
	left      []string // lines
	draft     draft
	processes []*exec.Cmd
	steps     int      // how many were compared
	allowed   []string // an entry for each step that met it
	logs      string
}

// next applies the edits before the next step, and returns that step. It returns "" if the scenario is over.
func (p *player) next() string {
	if len(p.unlisted) > 0 || p.parted {
		return ""
	}
	for len(p.left) > 0 && isEdit(p.left[0]) {
		p.draft = p.draft.edited(p.take())
	}
	if len(p.left) == 0 {
		return ""
	}
	return p.left[0]
}

func (p *player) take() string {
	p.history, p.left = append(p.history, p.left[0]), p.left[1:]
	return p.step()
}

// A match is one life of both daemons.
type match struct {
	t       *testing.T
	rivals  [2]*rival // keepalived, Drover
	players []*player
	loop    float64 // seconds between checks
}

// play runs scenarios side by side, each until its end or until the daemons differ. The daemons end with the test.
func play(t *testing.T, kernel, drover *director, scenarios [][]string, loop float64) []*player {
	m := &match{t: t, loop: loop, rivals: [2]*rival{newRival(t, kernel, len(scenarios)), newRival(t, drover, len(scenarios))}}
	for n, lines := range scenarios {
		p := &player{n: n, left: lines}
		m.players = append(m.players, p)
		t.Cleanup(func() {
			for len(p.processes) > 0 {
				m.endProcess(p)
			}
		})
	}
	for moved := m.advance(); len(moved) > 0; moved = m.advance() {
		if m.rivals[0].loads > 0 {
			m.compare(moved)
		}
	}
	return m.players
}

// advance takes the next step of as many scenarios as it can, and returns those. Events come first, because all scenarios
// have to start, reload and stop together.
func (m *match) advance() (moved []*player) {
	waiting := map[string][]*player{}
	for _, p := range m.players {
		switch step := p.next(); step {
		case "", "start", "reload", "stop":
			waiting[step] = append(waiting[step], p)
		default:
			m.happen(p, strings.Fields(p.take()))
			moved = append(moved, p)
		}
	}
	for _, verb := range []string{"start", "reload", "stop"} {
		if len(moved) > 0 || len(waiting[verb]) == 0 {
			continue
		}
		if moved = waiting[verb]; verb == "reload" {
			for _, p := range waiting["stop"] {
				p.left, moved = append([]string{verb}, p.left...), append(moved, p)
			}
		}
		for _, p := range moved {
			p.take()
			p.oldFile, p.file = p.file, p.draft
		}
		m.command(verb)
	}
	return moved
}

func (m *match) command(verb string) {
	var drafts []draft
	for _, p := range m.players {
		drafts = append(drafts, p.file)
	}
	for _, r := range m.rivals {
		if verb == "stop" {
			r.stop()
		} else {
			r.load(drafts, m.loop)
		}
	}
}

// happen carries out an event for both daemons.
func (m *match) happen(p *player, words []string) {
	p.oldFile = p.file
	switch {
	case len(words) == 3 && words[0] == "server":
		server, err := strconv.Atoi(words[1])
		must.NoError(m.t, err)
		for _, r := range m.rivals {
			r.serve(p.n, server, words[2] == "up")
		}
	case len(words) == 3 && words[0] == "write":
		for _, r := range m.rivals {
			r.write(p.n, words[1], words[2])
		}
	case slices.Equal(words, []string{"process", "start"}):
		m.startProcess(p)
	case slices.Equal(words, []string{"process", "end"}):
		m.endProcess(p)
	default:
		m.t.Fatalf("step %q: expected server, write or process", words)
	}
}

// startProcess starts a process with the name P${ID} and the command line "sleep ${ID} 10". Both daemons see it.
func (m *match) startProcess(p *player) {
	id := strconv.Itoa(firstID + p.n)
	cmd := &exec.Cmd{Path: filepath.Join(m.t.TempDir(), "P"+id), Args: []string{"sleep", id, "10"}}
	sleep, err := exec.LookPath("sleep")
	must.NoError(m.t, firstError(err, os.Symlink(sleep, cmd.Path), cmd.Start()))
	p.processes = append(p.processes, cmd)
}

func (m *match) endProcess(p *player) {
	if len(p.processes) > 0 {
		must.NoError(m.t, p.processes[0].Process.Kill())
		_ = p.processes[0].Wait() // it was killed
		p.processes = p.processes[1:]
	}
}

// compare waits until the daemons agree about the scenarios that have taken a step, or have had enough time to.
func (m *match) compare(moved []*player) {
	stopped := moved[0].step() == "stop"
	routers := slices.ContainsFunc(moved, func(p *player) bool { return p.file.has(instanceBlock) })
	if !stopped {
		m.awaitRounds(settleRounds - 1)
	}
	for round, agree := settleRounds, false; !agree && round <= persistRounds; round++ {
		if stopped {
			m.awaitEnd()
		} else {
			m.awaitRounds(1)
		}
		keepalived, drover := m.rivals[0].observe(len(m.players), routers), m.rivals[1].observe(len(m.players), routers)
		agree = true
		for _, p := range moved {
			p.keepalived, p.drover = keepalived[p.n], drover[p.n]
			p.ruling = p.rule()
			// An instance has no peer, so it does not stay BACKUP.
			agree = agree && len(p.unlisted) == 0 && p.keepalived["state"] != "BACKUP"
		}
	}
	m.t.Logf("compared %d scenarios after %q", len(moved), moved[0].step())
	for _, p := range moved {
		p.steps++
		p.before = p.drover
		p.allowed = append(p.allowed, p.entries...)
		for _, r := range m.rivals {
			delete(r.events, p.n)
			if len(p.unlisted) > 0 {
				p.logs += r.logged(strconv.Itoa(firstID + p.n))
			}
		}
	}
}

func (m *match) awaitRounds(n int) {
	before := [2]int{m.rivals[0].rounds(), m.rivals[1].rounds()}
	for i, r := range m.rivals {
		must.Eventually(m.t, r.name+" to run its checks", func() bool { return r.rounds() >= before[i]+n || !r.running() })
		if !r.running() {
			m.t.Fatalf("%s has ended. %s%s", r.name, r.logged(""), m.lastSteps())
		}
	}
}

// awaitEnd waits until both daemons have ended, and the scripts that they have started.
func (m *match) awaitEnd() {
	for _, r := range m.rivals {
		r.awaitEnd()
		must.Eventually(m.t, "the scripts of "+r.name, func() bool {
			commands, _ := filepath.Glob("/proc/[0-9]*/cmdline") // the pattern is well-formed
			return !slices.ContainsFunc(commands, func(path string) bool {
				text, _ := os.ReadFile(path) // the process may have ended
				return strings.Contains(string(text), r.folder)
			})
		})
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
