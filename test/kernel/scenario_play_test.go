//go:build kernel61

package kernel

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/test/must"
)

// A player is a scenario that is being played.
type player struct {
	moment
	ruling             // of the last step
	n         int      // its place in the file
	left      []string // lines
	draft     draft
	processes []*exec.Cmd
	steps     map[string]int // how many were compared, by kind
	allowed   []string       // an entry for each step that met it
	resumed   observation    // keepalived's, after resume
	logs      string
}

// next applies the edits before the next step, and returns that step. It returns "" if the scenario is over, or
// waits for its sequel.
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
	if p.left[0] == "resume" {
		return "start"
	}

	return p.left[0]
}

func (p *player) take() string {
	p.history = append(p.history, p.left[0])
	p.left = p.left[1:]
	return p.step()
}

// A match is both daemons with their scenarios.
type match struct {
	t       *testing.T
	rivals  [2]*rival // keepalived, Drover
	players []*player
	up      bool // the daemons should be running
}

// play runs scenarios side by side, each until its end or until the daemons differ. The daemons end with the test.
func play(t *testing.T, kernel, drover *director, scenarios [][]string) []*player {
	m := &match{t: t, rivals: [2]*rival{newRival(t, kernel, len(scenarios)), newRival(t, drover, len(scenarios))}}
	for n, lines := range scenarios {
		p := &player{n: n, left: lines, steps: map[string]int{}, moment: moment{told: observation{}}}
		m.players = append(m.players, p)
		t.Cleanup(func() {
			for len(p.processes) > 0 {
				m.endProcess(p)
			}
		})
	}

	for moved := m.advance(); len(moved) > 0; moved = m.advance() {
		if m.rivals[0].loads > 0 && (m.up || startsOrEnds(moved[0].step())) {
			m.compare(moved)
		}
	}

	return m.players
}

// advance takes the next step of as many scenarios as it can, and returns those. Events come first,
// because all scenarios have to start, reload and end together. One that waits for a later verb
// takes the earlier one too.
func (m *match) advance() (moved []*player) {
	waiting := map[string][]*player{}
	for _, p := range m.players {
		switch step := p.next(); step {
		case "", "start", "reload", "stop", "kill":
			waiting[step] = append(waiting[step], p)
		default:
			m.happen(p, strings.Fields(p.take()))
			moved = append(moved, p)
		}
	}

	verbs := []string{"start", "reload", "stop", "kill"}
	first := slices.IndexFunc(verbs, func(verb string) bool { return len(waiting[verb]) > 0 })
	if len(moved) > 0 || first < 0 {
		return moved
	}

	verb := verbs[first]
	drafts := make([]draft, len(m.players)) // those that are over leave the file, and cost no more checks
	for _, own := range verbs[first:] {
		for _, p := range waiting[own] {
			if own != verb && verb == "stop" {
				p.left = append([]string{verb, "start"}, p.left...)
			} else if own != verb {
				p.left = append([]string{verb}, p.left...)
			}

			p.take()
			p.oldFile, p.file, drafts[p.n], moved = p.file, p.draft, p.draft, append(moved, p)
		}
	}

	m.up = verb == "start" || verb == "reload"

	for _, r := range m.rivals {
		switch verb {
		case "stop":
			r.stop()
		case "kill":
			r.kill()
		default:
			r.load(drafts)
		}
	}

	return moved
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
