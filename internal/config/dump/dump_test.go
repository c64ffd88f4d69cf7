package dump

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/test/must"
)

// TestDump reads each file of testdata: a configuration, a line of dashes, and what keepalived
// 2.2.7 logs of its pools with -d.
func TestDump(t *testing.T) {
	t.Parallel()

	files, err := filepath.Glob("testdata/*.txt")
	if err != nil || len(files) == 0 {
		t.Fatalf("no files: %v", err)
	}

	for _, file := range files {
		text, err := os.ReadFile(file)
		must.NoError(t, err)
		input, want, _ := strings.Cut(string(text), "--------\n")
		conf := filepath.Join(t.TempDir(), "keepalived.conf")
		must.NoError(t, os.WriteFile(conf, []byte(input), 0o600))

		c, _, err := config.Load(conf, config.Options{})
		must.NoError(t, err)
		var got bytes.Buffer
		must.NoError(t, errors.Join(Pools(&got, c, nil), Neighbours(&got, c, map[string]Session{"router": {"Up", "Init"}})))
		if diff := cmp.Diff(want, got.String()); diff != "" {
			t.Errorf("%s (-want +got):\n%s", file, diff)
		}
	}
}
