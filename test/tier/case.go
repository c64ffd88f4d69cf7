package tier

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// Case begins a row of a table. TestX runs the everyday rows. TestSlowX calls Slow and then TestX, and runs the
// other rows. It fails if TestSlowX is missing, because those rows would never run.
func Case(t *testing.T, everyday bool) {
	t.Helper()

	test, _, _ := strings.Cut(t.Name(), "/")
	if name, slow := strings.CutPrefix(test, "TestSlow"); slow {
		if everyday {
			t.Skip("runs in Test" + name)
		}
		return
	}

	if everyday {
		return
	}

	twin := "TestSlow" + strings.TrimPrefix(test, "Test")
	if !hasTest(twin) {
		t.Fatalf("no test runs this row: add %s", twin)
	}

	t.Skip("runs in " + twin)
}

// hasTest reports whether the package under test has a test with this name.
func hasTest(name string) bool {
	files, _ := filepath.Glob("*_test.go") // the pattern is well-formed
	for _, file := range files {
		if text, err := os.ReadFile(file); err == nil && strings.Contains(string(text), "\nfunc "+name+"(") {
			return true
		}
	}

	return false
}
