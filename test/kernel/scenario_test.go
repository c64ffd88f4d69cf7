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

// TestScenarioFiles checks that generated files have no errors. Drover would refuse to reload one, for all scenarios in it.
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
	for _, a := range append([]allowance{{entry: restartEntry}}, allowances...) {
		if !strings.Contains(string(page), "- **"+a.entry) {
			t.Errorf("docs/features.md does not list %q", a.entry)
		}
	}
}

func TestScenarioRestart(t *testing.T) {
	const story = "set, start, server 1 down, unset, reload"
	for name, c := range map[string]struct{ history, key, want string }{
		"a server":       {story, "server", "set, server 1 down, unset, start"},
		"a notification": {story, "calls VS", ""},
		"no reload":      {"set, start, server 1 down", "server", ""},
	} {
		m := moment{history: strings.Split(c.history, ", ")}
		if got := strings.Join(m.restart([]string{"service", c.key}), ", "); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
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
