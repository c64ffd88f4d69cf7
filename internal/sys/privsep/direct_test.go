package privsep

import (
	"errors"
	"os"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/test/must"
)

func TestDirectFollowsNoLinkBelowTheRoot(t *testing.T) {
	folder := t.TempDir()
	must.Run(t, "sh", "-ec", "cd "+folder+"; mkdir -p www/a/b; touch secret www/a/b/c; ln -s www root; ln -s ../secret www/file; ln -s .. www/up; ln -s gone www/a/broken")
	before := len(must.Get(os.ReadDir("/proc/self/fd")))

	for name, want := range map[string]error{
		"/a/b/c": nil, "/a": nil, "/a/x": unix.ENOENT, "/x/c": unix.ENOENT,
		"/file": ErrIndirect, "/up/secret": ErrIndirect, "/a/broken": ErrIndirect, "/a/broken/x": ErrIndirect,
		"/../secret": ErrIndirect, "/a/b/c/": ErrIndirect, "/a/b/c/d": ErrIndirect, "/": ErrIndirect, "a": ErrIndirect,
	} {
		fd, err := OpenDirect(folder+"/root", name)
		if err == nil {
			unix.Close(fd)
		}

		e, findErr := below{Root: folder + "/root", Name: name}.findDirect()
		if !errors.Is(err, want) || !errors.Is(findErr, want) || e.Regular != (name == "/a/b/c") || e.Folder != (name == "/a") {
			t.Errorf("%s: got %v, and %+v, %v; want %v", name, err, e, findErr, want)
		}
	}

	if after := len(must.Get(os.ReadDir("/proc/self/fd"))); after > before {
		t.Errorf("%d descriptors have stayed open", after-before)
	}
}
