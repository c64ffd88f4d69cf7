package replica

import (
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/test/must"
)

func equal[T any](t *testing.T, what string, want, got T) {
	t.Helper()
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("%s (-want +got):\n%s", what, diff)
	}
}

func wantError(t *testing.T, err error, part string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), part) {
		t.Errorf("got the error %v, want %q", err, part)
	}
}

// wantNames checks the paths in the tree.
func (p *peer) wantNames(want string) {
	p.t.Helper()
	equal(p.t, "paths on "+p.name, want, strings.Join(slices.Sorted(maps.Keys(contents(p.t, p.rules.Path))), " "))
}

// wantEvents checks how each event since the last call begins.
func (p *peer) wantEvents(want ...string) {
	p.t.Helper()
	if !slices.EqualFunc(p.events, want, strings.HasPrefix) {
		p.t.Errorf("events of %s:\n got %q\nwant %q", p.name, p.events, want)
	}
	p.events = nil
}

// snapshot returns each path's mode, owner, time, number of links and content. It shares no code with the replica.
func (p *peer) snapshot() map[string]string {
	all := contents(p.t, p.rules.Path)
	all["."] = "/"
	for name, content := range all {
		var s unix.Stat_t
		must.NoError(p.t, unix.Lstat(filepath.Join(p.rules.Path, name), &s))
		all[name] = fmt.Sprintf("%o %d:%d %d %d %s", s.Mode, s.Uid, s.Gid, s.Mtim.Nano(), s.Nlink, content)
	}

	return all
}

// contents returns what is below a folder. A folder's content is "/".
func contents(t *testing.T, folder string) map[string]string {
	all := map[string]string{}
	_ = filepath.WalkDir(folder, func(path string, entry fs.DirEntry, err error) error {
		name := strings.TrimPrefix(path, folder+"/")
		if err == nil && !entry.IsDir() {
			text, err := os.ReadFile(path)
			must.NoError(t, err)
			all[name] = strings.TrimSpace(string(text))
		} else if err == nil && path != folder {
			all[name] = "/"
		}

		return nil
	})

	return all
}
