package static

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"strings"
	"syscall"

	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/sys/privsep"
)

// resolve returns what symbolic links have turned the name of an open file into, or the zero value if there is no link.
func (f *File) resolve(files *model.Files) (e privsep.Entry, err error) {
	if f.opened == nil || !hasLink(files.Root, path.Clean(f.Name)) {
		return e, nil
	}

	if e.Root, err = privsep.EvalSymlinks(files.Root); err != nil {
		return e, err
	}

	// The descriptor knows its path also in a folder that only the helper can enter.
	e.Path, err = os.Readlink(fmt.Sprint("/proc/self/fd/", f.opened.Fd()))
	e.Path = strings.TrimSuffix(e.Path, " (deleted)")
	e.Folder = f.Kind == Listing

	if _, below := e.Name(); !below && !files.OuterLinks { // the root has just been replaced
		return e, cmp.Or(err, fs.ErrNotExist)
	}

	return e, err
}

// otherName returns the name below the root that links have turned a name into. It returns "" if
// there is no link, or if the target is hidden or outside, and so has no path of its own.
func otherName(e privsep.Entry, name string) string {
	target, below := e.Name()
	if e.Folder && target != "/" {
		target += "/"
	}
	if e.Path == "" || !below || Hidden(target) || target == name {
		return ""
	}

	return target
}

// hasLink reports whether a part of name may be a symbolic link.
func hasLink(root, name string) bool {
	for ; name != "/"; name = path.Dir(name) {
		if _, err := os.Readlink(root + name); !errors.Is(err, syscall.EINVAL) {
			return true
		}
	}
	return false
}
