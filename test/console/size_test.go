package console_test

import (
	"bytes"
	"compress/gzip"
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/test/must"
)

const dist = "../../internal/console/dist"

// staticImport matches an import that loads with its script, but not import(), which loads on demand.
var staticImport = regexp.MustCompile(`\b(?:from|import) ?["']\./([^"']+)["']`)

// TestPageSize limits what the first screen loads, and each script that loads later. The sizes are with gzip.
func TestPageSize(t *testing.T) {
	const firstBudget, laterBudget = 120_000, 30_000
	files, err := os.ReadDir(dist)
	if err != nil {
		t.Fatalf("no built page: %v", err)
	}

	first := map[string]bool{}
	total := 0
	addImports(t, "app.js", first)

	for _, f := range files {
		size := packedSize(t, readBuilt(t, f.Name()))
		if first[f.Name()] || !strings.HasSuffix(f.Name(), ".js") {
			total += size
		} else if size > laterBudget {
			t.Errorf("%s has %d bytes, and the budget is %d", f.Name(), size, laterBudget)
		}
	}

	t.Logf("the first screen loads %d bytes with gzip", total)
	if total > firstBudget {
		t.Errorf("the budget is %d", firstBudget)
	}
}

// addImports adds a script to names, with all scripts that load with it.
func addImports(t *testing.T, name string, names map[string]bool) {
	t.Helper()

	names[name] = true
	for _, found := range staticImport.FindAllSubmatch(readBuilt(t, name), -1) {
		if next := string(found[1]); !names[next] {
			addImports(t, next, names)
		}
	}
}

func readBuilt(t *testing.T, name string) []byte {
	t.Helper()
	content, err := os.ReadFile(filepath.Join(dist, name))
	must.NoError(t, err)
	return content
}

func packedSize(t *testing.T, content []byte) int {
	t.Helper()
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	_, err := w.Write(content)
	must.NoError(t, errors.Join(err, w.Close()))
	return packed.Len()
}
