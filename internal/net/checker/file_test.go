package checker

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/test/must"
)

func TestFile(t *testing.T) {
	t.Parallel()

	for _, c := range []struct {
		text string
		file File
		want string
	}{
		{"0", File{}, "ok"},
		{"1\n", File{}, "PATH: the number is 1"},
		{"1", File{Reverse: true}, "ok"},
		{"3", File{Weight: 2}, "ok, weight 6"},
		{"-3", File{Weight: 1}, "ok, weight -3"},
		{"x", File{Weight: 1}, "ok"},
		{"2.0", File{Weight: 1}, "ok, weight 2"},
		{"", File{Weight: 1}, "ok"},
	} {
		c.file.Path = filepath.Join(t.TempDir(), "number")
		must.NoError(t, os.WriteFile(c.file.Path, []byte(c.text), 0o644))
		got := probeOnce(t, Check{Kind: KindFile, File: &c.file})
		if want := strings.ReplaceAll(c.want, "PATH", c.file.Path); got != want {
			t.Errorf("%q with %+v: %s, want %s", c.text, c.file, got, want)
		}
	}
}

func TestFileWithLongDash(t *testing.T) {
	t.Parallel()

	path := filepath.Join(t.TempDir(), "number")
	must.NoError(t, os.WriteFile(path, []byte("–7"), 0o644))

	r := runProbe(t.Context(), newProber(&Check{Kind: KindFile, File: &File{Path: path}}))
	if !r.OK || !strings.Contains(r.Note, "long dash") {
		t.Errorf("got %+v, want a pass with a note", r)
	}
}
