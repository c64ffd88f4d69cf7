package atomicfile

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/test/must"
)

func TestReplace(t *testing.T) {
	const (
		link = "link -> file"
		old  = "file -rw-rw-rw- old"
	)

	text := []byte("new")
	errFull := errors.New("disk full")
	for _, row := range []struct {
		name    string
		do      func() error
		want    []string
		wantErr error
	}{
		{"Write sets the mode", func() error { return Write("file", text, 0o640) }, []string{"file -rw-r----- new", link}, nil},
		{"Write replaces a link", func() error { return Write("link", text, 0o600) }, []string{old, "link -rw------- new"}, nil},
		{"Update keeps link and mode", func() error { return Update("link", text) }, []string{"file -rw-rw-rw- new", link}, nil},
		{"Update makes a private file", func() error { return Update("more", text) }, []string{old, link, "more -rw------- new"}, nil},
		{"a failure leaves nothing", func() error {
			return Fill("file", 0o600, func(io.Writer) error { return errFull })
		}, []string{old, link}, errFull},
	} {
		t.Run(row.name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			must.NoError(t, errors.Join(os.WriteFile("file", []byte("old"), 0o600), os.Chmod("file", 0o666), os.Symlink("file", "link")))
			if err := row.do(); !errors.Is(err, row.wantErr) {
				t.Errorf("got %v, want %v", err, row.wantErr)
			}
			if diff := cmp.Diff(row.want, listFiles(t)); diff != "" {
				t.Errorf("files (-want +got):\n%s", diff)
			}
		})
	}
}

// listFiles describes each file in the working directory, hidden ones included.
func listFiles(t *testing.T) (lines []string) {
	names, err := filepath.Glob("*")
	must.NoError(t, err)

	for _, name := range names {
		if target, err := os.Readlink(name); err == nil {
			lines = append(lines, name+" -> "+target)
			continue
		}

		info, err := os.Stat(name)
		must.NoError(t, err)
		text, err := os.ReadFile(name)
		must.NoError(t, err)
		lines = append(lines, fmt.Sprintf("%s %v %s", name, info.Mode(), text))
	}

	return lines
}
