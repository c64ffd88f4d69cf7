package shell

import (
	"os"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/agent/backup"
	"github.com/drover-lvs/drover/internal/agent/backup/tree"
)

// TestPatternsAgree: the script's tar and find leave out exactly what Drover's own matcher does.
func TestPatternsAgree(t *testing.T) {
	s := newSite(t, false)
	excludes := tree.Excludes{"a[!i]", "b[^i]", "c[[:digit:]]", "d[]x-]", "e?", "f???", `g\*`, `h\,`, "i[[:punct:]]", s.path(www + "/j[!x]k")}
	kept := strings.Fields("ai bi cd dy e图 f图图 gx h ia jxk j/k")
	left := strings.Fields("ax a! bx c1 d] d- ex f图 g* h, i_ j-k")

	s.configure(func(c *backup.Config) { c.Exclude = excludes })
	for _, name := range append(kept, left...) {
		s.must(os.MkdirAll(s.path(www+"/"+name), 0o755))
	}

	id := s.script("full")
	byTar := s.sh("site/my backups", `zstd -dq <"$1/files.tar.zst" | tar --list --quoting-style=literal`, id) + "\n"
	byFind := s.sh("site/my backups", `tr '\0' '\n' <"$1/folders"`, id) + "\n"
	for i, name := range append(kept, left...) {
		want := i < len(kept)
		got := [...]bool{!excludes.Match(s.path(www + "/" + name)), strings.Contains(byTar, "www/"+name+"/\n"), strings.Contains(byFind, "www/"+name+"\n")}
		if got != [...]bool{want, want, want} {
			t.Errorf("%s: kept by Drover, tar and find: %v, want %t", name, got, want)
		}
	}
}
