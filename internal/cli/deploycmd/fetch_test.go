package deploycmd

import (
	"os"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/deploy"
	"github.com/drover-lvs/drover/test/must"
)

func TestFetchKeepsEachFormerFile(t *testing.T) {
	t.Chdir(t.TempDir())

	var screen strings.Builder
	p := ui.NewPrinter(&ui.Env{Stdout: &screen, Getenv: os.Getenv})
	for _, text := range []string{"first", "second", "second", "third"} {
		must.NoError(t, replaceFile(p, "site.conf", deploy.Fetched{Text: text}))
	}

	for name, want := range map[string]string{"site.conf": "third", "site.conf.1": "first", "site.conf.2": "second", "site.conf.3": ""} {
		if got, _ := os.ReadFile(name); string(got) != want {
			t.Errorf("%s has %q, want %q", name, got, want)
		}
	}

	if !strings.Contains(screen.String(), "site.conf.2.") {
		t.Errorf("the screen does not name the former file:\n%s", &screen)
	}
}
