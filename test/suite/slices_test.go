package main

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/test/must"
)

const root = "../.."

func equal[T any](t *testing.T, what string, want, got T) {
	t.Helper()
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("%s (-want +got):\n%s", what, diff)
	}
}

// TestEveryTestRuns checks that some slice selects each test and fuzzes each fuzzer. The runner checks that none is skipped.
func TestEveryTestRuns(t *testing.T) {
	tests, err := findTests(root)
	must.NoError(t, err)

	runs := map[string]bool{}
	for _, s := range plan {
		for _, c := range s.commands {
			selected := slices.DeleteFunc(slices.Clone(tests), func(t test) bool { return !c.selects(t) })
			if len(selected) == 0 && len(c.packages()) > 0 {
				t.Errorf("%s: this command selects no test: %s", s.name, c)
			}

			for _, test := range selected {
				if strings.HasPrefix(test.name, "Test") || c.flag("fuzz") != "" {
					runs[test.String()] = true
				}
			}
		}
	}

	for _, test := range tests {
		// Benchmarks measure, and recorders write test data.
		isTool := test.constraint != nil && !test.constraint.Eval(func(tag string) bool { return tag != "bench" && tag != "record" })
		if !runs[test.String()] && (!isTool || test.builtWith()) {
			t.Errorf("nothing runs %s: add it to a slice in slices.go", test)
		}
	}
}

func TestSlicesNameWhatExists(t *testing.T) {
	makefile, err := os.ReadFile(root + "/Makefile")
	must.NoError(t, err)

	for _, s := range plan {
		if same, _ := choose(plan, []string{s.name}, check, everyday, required, rotating, soakOnly); len(same) != 1 {
			t.Errorf("%d slices answer to the name %s", len(same), s.name)
		}

		for path := range strings.FieldsSeq(s.paths) {
			if _, err := os.Stat(filepath.Join(root, path)); err != nil {
				t.Errorf("%s: %v", s.name, err)
			}
		}

		for target := range strings.FieldsSeq(s.needs) {
			if !regexp.MustCompile(`\n` + strings.Replace(target, "setup-", "needs_", 1) + ` ?:`).Match(makefile) {
				t.Errorf("%s: the Makefile has no %s", s.name, target)
			}
		}
	}
}

func TestChoose(t *testing.T) {
	all := []slice{{name: "lamp-a", tier: rotating}, {name: "lamp-b", tier: soakOnly}, {name: "lamps", tier: rotating}}
	got, err := choose(all, []string{"lamp"}, rotating, soakOnly)
	must.NoError(t, err)
	equal(t, "a group", "lamp-a lamp-b", names(got))
	got, err = choose(all, nil, rotating)
	must.NoError(t, err)
	equal(t, "a tier", "lamp-a lamps", names(got))
	if _, err := choose(all, []string{"lamp-a", "lamp-b"}, rotating); err == nil {
		t.Error("a slice of another tier is no error")
	}
}

func names(all []slice) string {
	var words []string
	for _, s := range all {
		words = append(words, s.name)
	}
	return strings.Join(words, " ")
}
