package config_test

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/parts"
	"github.com/drover-lvs/drover/test/must"
)

// TestModel reads each file of testdata/model. It has a configuration, its findings and its model, separated by lines
// of dashes.
func TestModel(t *testing.T) {
	t.Parallel()

	files, err := filepath.Glob("testdata/model/*.txt")
	if err != nil || len(files) == 0 {
		t.Fatalf("no files: %v", err)
	}

	for _, file := range files {
		t.Run(filepath.Base(file), func(t *testing.T) {
			t.Parallel()

			text, err := os.ReadFile(file)
			must.NoError(t, err)
			input, want, _ := strings.Cut(string(text), "--------\n")
			conf := filepath.Join(t.TempDir(), "keepalived.conf")
			must.NoError(t, os.WriteFile(conf, []byte(input), 0o600))

			c, findings, err := parts.Load(conf, config.Options{})
			must.NoError(t, err)

			var got bytes.Buffer
			for _, f := range findings {
				fmt.Fprintf(&got, "%d: %s: %s\n", f.At.Line, f.Keyword, f.Reason)
			}

			got.WriteString("--------\n")
			c.File = "FILE"
			must.NoError(t, c.WriteText(&got))
			if diff := cmp.Diff(want, got.String()); diff != "" {
				t.Errorf("%s (-want +got):\n%s", file, diff)
			}
		})
	}
}
