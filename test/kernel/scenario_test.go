package kernel

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/parts"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/test/must"
)

// TestScenarioFiles checks that generated files have no errors. Drover would refuse to reload one,
// for all scenarios in it.
func TestScenarioFiles(t *testing.T) {
	folder := t.TempDir()
	file := filepath.Join(folder, "keepalived.conf")

	for _, name := range []string{"call", "exit"} {
		must.NoError(t, os.WriteFile(filepath.Join(folder, name), []byte("#!/bin/sh\n"), 0o755))
	}

	for _, s := range generateScenarios(1, 16, 12) {
		var d draft
		for _, line := range s.lines {
			if isEdit(line) {
				d = d.edited(line)
			} else if line == "start" || line == "reload" {
				text := expand(d.text(), 0, folder, 0.3)
				must.NoError(t, os.WriteFile(file, []byte("global_defs {\nscript_user root\n}\n"+text), 0o644))
				_, findings, err := parts.Load(file, config.Options{})
				if err != nil || slices.ContainsFunc(findings, func(f syntax.Finding) bool { return f.Severity == syntax.Error }) {
					t.Fatalf("%s: %v %v\n%s", s.name, err, findings, text)
				}
			}
		}
	}
}

func TestScenarioEdits(t *testing.T) {
	var d draft
	for _, line := range []string{
		"set A: quorum 3; hysteresis 1", "set A: alpha", "set A > B: weight 1", "set A > B2: weight 2", "set A: quorum 2",
		"unset A: alpha", "unset A > B",
	} {
		d = d.edited(line)
	}

	if diff := cmp.Diff(draft{{"A > B2", "weight 2"}, {"A", "quorum 2"}}, d, cmp.AllowUnexported(entry{})); diff != "" {
		t.Errorf("draft (-want +got):\n%s", diff)
	}
}

// TestScenarioShrink has a difference that needs b, and either c or d.
func TestScenarioShrink(t *testing.T) {
	got := shrinkAtOnce(strings.Fields("a b start c d e last"), func(trials [][]string) (differs []bool) {
		for _, lines := range trials {
			differs = append(differs, slices.Contains(lines, "b") && (slices.Contains(lines, "c") || slices.Contains(lines, "d")))
		}
		return differs
	})

	if diff := cmp.Diff(strings.Fields("b start d last"), got); diff != "" {
		t.Errorf("lines (-want +got):\n%s", diff)
	}
}

func TestScenarioAllowances(t *testing.T) {
	page, err := os.ReadFile("../../docs/features.md")
	must.NoError(t, err)

	for _, a := range allowances {
		if !strings.Contains(string(page), "- **"+a.entry) {
			t.Errorf("docs/features.md does not list %q", a.entry)
		}
	}
}

func TestScenarioSequel(t *testing.T) {
	m := moment{
		history: strings.Split("set A: x, write F1 1, start, server 1 down, kill, start, set A: y, reload", ", "),
		file:    draft{{"A", "y"}},
	}

	if diff := cmp.Diff([]string{"set A: y", "write F1 1", "server 1 down", "resume"}, m.sequel()); diff != "" {
		t.Errorf("lines (-want +got):\n%s", diff)
	}
}

// TestScenarioQuietRestart: Drover may be silent at a restart only about what it has already said.
func TestScenarioQuietRestart(t *testing.T) {
	keepalived := observation{"fifo VS v": "UP", "calls VS": "quorum_up"}
	for name, c := range map[string]struct {
		told   string
		drover observation
		want   []string
	}{
		"it was up":        {"UP", nil, nil},
		"it was down":      {"DOWN", nil, []string{"calls VS", "fifo VS v"}},
		"it goes down":     {"UP", observation{"fifo VS v": "DOWN", "calls VS": "quorum_down"}, []string{"calls VS", "fifo VS v"}},
		"a script is lost": {"DOWN", observation{"fifo VS v": "UP"}, []string{"calls VS"}},
	} {
		m := moment{history: []string{"start", "stop", "start"}, told: observation{"fifo VS v": c.told}, keepalived: keepalived, drover: c.drover}
		if diff := cmp.Diff(c.want, m.rule().unlisted); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}

// TestScenarioReloads has reloads in which keepalived judges the quorum too early.
func TestScenarioReloads(t *testing.T) {
	weight := func(server int, value string) entry { return entry{"V > " + serverBlock(server), "weight " + value} }
	fileCheck := entry{"V > " + serverBlock(1), "FILE_CHECK > weight 0"}
	for name, c := range map[string]struct {
		oldFile, file      draft
		keepalived, drover string
		listed             bool
	}{
		"a weight replaces a server": {draft{weight(1, "1"), weight(2, "0")}, draft{weight(2, "1")}, "DOWN", "", true},
		"enough weight remains":      {draft{weight(1, "1"), weight(2, "1")}, draft{weight(2, "1")}, "DOWN", "", false},
		"a new sorry server":         {draft{fileCheck}, draft{fileCheck, {"V", "sorry_server " + sorryServer}}, "UP, DOWN", "DOWN", true},
		"Drover repeats a loss":      {draft{fileCheck}, draft{fileCheck}, "UP, DOWN", "DOWN", false},
	} {
		m := moment{
			history: []string{"start", "reload"}, oldFile: c.oldFile, file: c.file,
			keepalived: observation{"fifo VS v": c.keepalived}, drover: observation{"fifo VS v": c.drover},
		}

		if r := m.rule(); (len(r.unlisted) == 0) != c.listed {
			t.Errorf("%s: got %+v", name, r)
		}
	}
}

// TestScenarioFreshStart: only a hysteresis excuses a table that differs from that of a fresh keepalived.
func TestScenarioFreshStart(t *testing.T) {
	const live, sorry = "server v 203.0.113.211:1", "server v 203.0.113.219:1"
	for name, c := range map[string]struct {
		quorum        string
		fresh, drover observation
		differs       bool
	}{
		"the same":            {"3", observation{live: "-w 3"}, observation{live: "-w 3"}, false},
		"another weight":      {"3; hysteresis 1", observation{live: "-w 2"}, observation{live: "-w 3"}, true},
		"a sorry server":      {"3", observation{sorry: "-w 1"}, observation{live: "-w 3"}, true},
		"within a hysteresis": {"3; hysteresis 1", observation{sorry: "-w 1"}, observation{live: "-w 2"}, false},
		"above a hysteresis":  {"3; hysteresis 1", observation{live: "-w 4"}, observation{sorry: "-w 1"}, true},
	} {
		m := moment{drover: c.drover, file: draft{{"V", "quorum " + c.quorum}, {"V", "sorry_server " + sorryServer}, {"V > " + serverBlock(1), "weight 4"}}}
		if got := m.unlikeFresh(c.fresh); (got != "") != c.differs {
			t.Errorf("%s: got %q", name, got)
		}
	}
}

// TestScenarioNothingHidden: no allowance covers a missing call in a kept scenario.
func TestScenarioNothingHidden(t *testing.T) {
	kept, err := readCases("testdata/scenarios")
	must.NoError(t, err)

	for _, s := range kept {
		start := slices.Index(s.lines, "start")
		m := moment{history: s.lines[:start+1], keepalived: observation{"calls VS": "quorum_down"}}
		for _, line := range m.history {
			if isEdit(line) {
				m.file = m.file.edited(line)
			}
		}

		if r := m.rule(); len(r.unlisted) == 0 {
			t.Errorf("%s: %q covers it", s.name, r.entries)
		}
	}
}

// TestScenarioQuorumFlaps: whatever keepalived notifies while it revives a server, Drover must
// notify the one real change.
func TestScenarioQuorumFlaps(t *testing.T) {
	for name, c := range map[string]struct {
		told, keepalived, drover string
		want                     bool
	}{
		"it stays up":       {"UP", "DOWN, DOWN, UP", "", true},
		"it is lost":        {"UP", "DOWN, UP, DOWN", "DOWN", true},
		"it is gained":      {"DOWN", "UP, DOWN, UP", "UP", true},
		"Drover misses it":  {"UP", "DOWN, UP, DOWN", "", false},
		"Drover flaps too":  {"UP", "DOWN, DOWN, UP", "DOWN, UP", false},
		"Drover repeats it": {"DOWN", "UP, DOWN", "DOWN", false},
	} {
		m := moment{
			history: []string{"start", "reload"}, told: observation{"fifo VS v": c.told},
			keepalived: observation{"fifo RS r": "UP, DOWN", "fifo VS v": c.keepalived}, drover: observation{"fifo VS v": c.drover},
		}

		if got := m.quorumFlaps(); got != c.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}

func TestScenarioQuorumRaces(t *testing.T) {
	for name, c := range map[string]struct {
		step, quorum string
		want         bool
	}{
		"within a hysteresis": {"resume", "3; hysteresis 1", true},
		"without one":         {"resume", "3", false},
		"at a later step":     {"server 1 down", "3; hysteresis 1", false},
	} {
		live := "server v 203.0.113.211:1"
		m := moment{
			history:    []string{c.step},
			file:       draft{{"V", "quorum " + c.quorum}, {"V > " + serverBlock(1), "weight 3"}, {"V > " + serverBlock(1), "MISC_CHECK > misc_dynamic"}},
			keepalived: observation{live: "-w 3", "fifo VS v": "UP"}, drover: observation{live: "-w 3"},
		}

		if got := m.rule(); got.parted != c.want || (len(got.unlisted) == 0) != c.want {
			t.Errorf("%s: got %+v", name, got)
		}
	}
}

// TestScenarioLostQuorum: only a hysteresis explains that keepalived loses a quorum for good while it revives a server.
func TestScenarioLostQuorum(t *testing.T) {
	for name, c := range map[string]struct {
		revived, weight string
		want            bool
	}{
		"within the hysteresis": {"UP, DOWN", "2", true},
		"no server is revived":  {"", "2", false},
		"Drover misses a loss":  {"UP, DOWN", "1", false},
	} {
		file := draft{{"V", "quorum 3; hysteresis 1"}, {"V > " + serverBlock(1), "weight 4"}}
		m := moment{
			history: []string{"start", "reload"}, oldFile: file, file: file, told: observation{"fifo VS v": "UP"},
			keepalived: observation{"fifo RS r": c.revived, "fifo VS v": "DOWN"},
			drover:     observation{"server v 203.0.113.211:1": "-w " + c.weight},
		}

		if got := falseQuorumLoss(&m, "fifo VS v"); got != c.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}

// TestScenarioChecksAnew: Drover may leave out the UP of a failed server that a reload replaces, but not its DOWN.
func TestScenarioChecksAnew(t *testing.T) {
	const mark = "virtual_server fwmark ${ID}"
	for name, c := range map[string]struct {
		method, drover string
		want           bool
	}{
		"Drover says DOWN": {"DR", "DOWN", true},
		"Drover is silent": {"DR", "", false},
		"Drover says UP":   {"DR", "UP", false},
		"the server stays": {"NAT", "DOWN", false},
	} {
		m := moment{
			history: []string{"start", "reload"}, oldFile: draft{{mark, "lvs_method NAT"}}, file: draft{{mark, "lvs_method " + c.method}},
			keepalived: observation{"fifo RS r": "UP, DOWN"}, drover: observation{"fifo RS r": c.drover},
		}

		if got := checksAnew(&m, "fifo RS r"); got != c.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}
