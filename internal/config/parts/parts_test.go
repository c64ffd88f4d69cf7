package parts

import (
	"bytes"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/configtest"
	"github.com/drover-lvs/drover/test/madeup"
	"github.com/drover-lvs/drover/test/must"
)

// TestProgramLoadsWithParts: code that called config.Load itself would take a valid block for an unknown keyword.
func TestProgramLoadsWithParts(t *testing.T) {
	t.Parallel()

	var callers []string
	root := os.DirFS("../../..")
	call := regexp.MustCompile(`(?m)^[^/\n]*[^.\w/]config\.Load\b`)
	for _, folder := range []string{"cmd", "internal"} {
		err := fs.WalkDir(root, folder, func(path string, _ fs.DirEntry, err error) error {
			if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
				return err
			}

			code, err := fs.ReadFile(root, path)
			if bytes.Contains(code, []byte(`/internal/config"`)) && call.Match(code) {
				callers = append(callers, path)
			}

			return err
		})
		must.NoError(t, err)
	}

	if diff := cmp.Diff([]string{"internal/config/configtest/configtest.go", "internal/config/parts/parts.go"}, callers); diff != "" {
		t.Errorf("call parts.Load instead of config.Load (-want +got):\n%s", diff)
	}
}

func TestPageHasEachPartOnce(t *testing.T) {
	t.Parallel()

	var page strings.Builder
	err := WriteKeywords(&page)
	for _, p := range All() {
		if n := strings.Count(page.String(), "\n## "+p.Keyword+"\n"); n != 1 || err != nil {
			t.Errorf("%s is there %d times, %v", p.Keyword, n, err)
		}
	}
}

// FuzzLoad: no file makes it panic, or run for ever.
func FuzzLoad(f *testing.F) {
	for seed := range uint64(20) {
		f.Add(madeup.File(seed))
	}

	f.Add("$A= \\\n~SEQ(B,1,3) ${B} { \\\n}\n$A\n~LST({a,b},{1,2}) @x ${a}\n")
	f.Add("drover { bgp { neighbor ::1 { bfd } } machines { } discover a { dns b { } real_server { } } dns_zone c { site d { } name e { } } }")

	f.Fuzz(func(t *testing.T, text string) {
		if strings.Contains(text, "include") || len(text) > 4096 {
			return // it would read the machine's files, or is as another
		}

		file := filepath.Join(t.TempDir(), "k.conf")
		must.NoError(t, os.WriteFile(file, []byte(text), 0o600))
		if c, _, err := Load(file, config.Options{ID: "x"}); err == nil {
			configtest.Shows(t, c, "configuration")
		}
	})
}
