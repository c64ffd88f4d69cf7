package keyword

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/test/must"
)

type values struct {
	Time time.Duration
	Size int64
	Path string
}

func TestValues(t *testing.T) {
	table := Table[values]{
		Duration("time", "", func(v *values) *time.Duration { return &v.Time }),
		Of("size", "", "", (*Line).Size, func(v *values) *int64 { return &v.Size }),
		Path("path", "", func(v *values) *string { return &v.Path }),
		Of("keep", "", "", func(l *Line) (time.Duration, error) {
			d, _, err := l.Retention("all is kept")
			return d, err
		}, func(v *values) *time.Duration { return &v.Time }),
	}

	for text, want := range map[string]string{
		"time 1.5\nsize 2k\npath \"/my site/\"": "{1.5s 2048 /my site} []",
		"time 10min\nsize 1GB":                  "{10m0s 1073741824 } []",
		"keep 30d":                              "{720h0m0s 0 } []",
		"keep 6m":                               "as in 30d; until then, all is kept]",
		"keep 30min":                            `[f:1: keep: "30min" is less than an hour`,
		"time -1":                               "expected a time",
		"time 999999w":                          "expected a time",
		"size 9999999T":                         "expected a size",
		"path www":                              "expected a path that begins with /",
		"path /my site":                         `put " around one that has blanks`,
		"tiem 1\nsize 7":                        "{0s 7 } [f:1: tiem: unknown keyword (did you mean time?)]",
	} {
		file := filepath.Join(t.TempDir(), "f")
		must.NoError(t, os.WriteFile(file, []byte(text), 0o600))
		statements, _, err := syntax.Read(file, syntax.Options{})
		must.NoError(t, err)

		var v values
		findings := table.Read(&v, statements)
		if got := strings.ReplaceAll(fmt.Sprint(v, findings), file, "f"); !strings.Contains(got, want) {
			t.Errorf("%q: got %s, want %s", text, got, want)
		}
	}
}
