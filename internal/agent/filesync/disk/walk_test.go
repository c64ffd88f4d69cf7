package disk

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/need"
	"github.com/drover-lvs/drover/test/oldkernel"
)

// TestOpenWithoutOpenat2: every name leads to the same file or error as with openat2, and so never through a link.
func TestOpenWithoutOpenat2(t *testing.T) {
	need.Root(t)

	top := t.TempDir()
	t.Chdir(top)
	err := errors.Join(os.MkdirAll("tree/a/b", 0o755), os.WriteFile("tree/a/file", nil, 0o644), os.WriteFile("file", nil, 0o644),
		os.Symlink(top, "tree/out"), os.Symlink("a", "tree/in"), os.Symlink("../../file", "tree/a/link"), os.Symlink("none", "tree/dead"))
	r, openErr := Open("tree")
	must.NoError(t, errors.Join(err, openErr))
	defer r.Close()

	names := strings.Fields(`. a a/ a//b ./a/./b a/file a/file/ a/file/x a/none/x out out/ out/. out/file in in/file a/link a/link/
		dead dead/x .. ../file a/../../file /`)
	names = append(names, "", filepath.Join(top, "file"), strings.Repeat("x", 300), strings.Repeat("./", 2048)+"a")
	outcomes := func() (all []string) {
		for _, name := range names {
			for _, flags := range []uint64{unix.O_PATH, unix.O_PATH | unix.O_DIRECTORY, unix.O_RDONLY | unix.O_DIRECTORY} {
				var s unix.Stat_t
				fd, err := r.open(name, flags)
				if err == nil {
					err = errors.Join(unix.Fstat(fd, &s), unix.Close(fd))
				}
				all = append(all, fmt.Sprintf("%.40s %#x: inode %d, %v", name, flags, s.Ino, err))
			}
		}

		return all
	}

	want := outcomes()
	must.NoError(t, oldkernel.Enter())
	if diff := cmp.Diff(want, outcomes()); diff != "" {
		t.Errorf("(-openat2 +walk):\n%s", diff)
	}
}

// TestDiffersFromParent: a bind mount from the same file system counts, and a mount that another hides does not.
func TestDiffersFromParent(t *testing.T) {
	need.Root(t)

	top := t.TempDir()
	at := func(name string) string { return filepath.Join(top, name) }
	done := make(chan error)
	go func() {
		runtime.LockOSThread() // the thread ends with its mounts
		err := unix.Unshare(unix.CLONE_NEWNS)
		if err == nil {
			err = unix.Mount("", "/", "", unix.MS_REC|unix.MS_SLAVE, "")
		}
		if err != nil {
			done <- err
			return
		}

		err = errors.Join(os.MkdirAll(at("plain/below"), 0o755), os.MkdirAll(at("bound/below"), 0o755), os.Symlink("bound", at("link")),
			unix.Mount(at("plain"), at("bound/below"), "", unix.MS_BIND, ""), unix.Mount(at("plain"), at("bound"), "", unix.MS_BIND, ""))
		for path, want := range map[string]bool{"/": true, at("bound"): true, at("link"): true, at("plain"): false, at("bound/below"): false, at("none"): false} {
			if got := differsFromParent(path); got != want || IsMount(path) != want {
				t.Errorf("%s: got %t, and %t from IsMount; want %t", path, got, IsMount(path), want)
			}
		}

		done <- err
	}()

	must.NoError(t, <-done)
}
