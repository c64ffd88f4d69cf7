package discoverconf

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/net/checker"
	"github.com/drover-lvs/drover/test/must"
)

func TestBadEntryInAPool(t *testing.T) {
	for lines, want := range map[string]syntax.Severity{
		"network 192.0.2.0/24 192.0.2/24":         syntax.Warning,
		"network 192.0.2/24":                      syntax.Error,
		"network 192.0.2.0/24 192.0.2/24\nmax no": syntax.Error,
	} {
		file := filepath.Join(t.TempDir(), "conf")
		must.NoError(t, os.WriteFile(file, []byte("discover {\nfile /web.json\n"+lines+"\n}\n"), 0o600))
		statements, _, err := syntax.Read(file, syntax.Options{})
		must.NoError(t, err)

		d, findings := ReadInPool("web", &statements[0], 80, []checker.Check{{Kind: checker.KindTCP}})
		tolerated := want == syntax.Warning
		if len(findings) == 0 {
			t.Fatalf("%q: no finding", lines)
		}
		if f := findings[0]; f.Severity != want || (f.Advice && f.Misread && len(d.BadEntries) == 1) != tolerated {
			t.Errorf("%q: got %+v, and the bad entries %q", lines, f, d.BadEntries)
		}
	}
}
