package recipe

import (
	"archive/tar"
	"compress/gzip"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/test/must"
)

func TestArchive(t *testing.T) {
	folder := t.TempDir()
	write(t, filepath.Join(folder, "bin/羊 run"), "baa", 0o755)
	write(t, filepath.Join(folder, ".git/config"), "secret", 0o644)
	must.NoError(t, os.Symlink("../outside", filepath.Join(folder, "link")))

	stream, err := archive(Folder{Path: folder})
	must.NoError(t, err)
	defer stream.Close()

	plain, err := gzip.NewReader(stream)
	must.NoError(t, err)

	var got []string
	for in := tar.NewReader(plain); ; {
		header, err := in.Next()
		if err == io.EOF {
			break
		} else if err != nil {
			t.Fatal(err)
		}

		content, _ := io.ReadAll(in)
		got = append(got, fmt.Sprintf("%.4v %s: %s%s", header.FileInfo().Mode(), header.Name, header.Linkname, content))
	}

	if diff := cmp.Diff([]string{"drwx bin: ", "-rwx bin/羊 run: baa", "Lrwx link: ../outside"}, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}
