// Package static finds the local file that answers a request, and the guards that cover it.
package static

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"path"
	"strings"
	"syscall"

	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/route"
	"github.com/drover-lvs/drover/internal/sys/privsep"
)

// ErrNeedsSlash means that the path names a folder with an index file, and lacks the final slash.
var ErrNeedsSlash = errors.New("is a folder")

// A RootError means that the folder of "files" can't be opened.
type RootError struct{ error }

func (e RootError) Unwrap() error { return e.error }

// A File is an open regular file.
type File struct {
	route.Served
	Content *os.File
	Info    fs.FileInfo
	Guards  []route.GuardStep // beyond those of the request's match
}

// Open opens the file for a request whose actions have Files. It lists no folder, and follows no link out of the root.
func Open(m *route.Match, r *route.Request) (File, error) {
	name, files := m.Path, m.Actions.Files
	if m.Actions.ReplacePrefix != nil {
		name, _ = url.PathUnescape(m.Actions.ServerPath(r)) // the lookup has refused bad escapes
	}
	if Hidden(name) {
		return File{}, fs.ErrNotExist
	}
	// The root is opened for each request, as a deployment may replace it or the link to it.
	root, err := privsep.OpenRoot(files.Root, files.OuterLinks)
	if err != nil {
		return File{}, RootError{err}
	}
	defer root.Close()

	f, err := openRegular(root, name)
	if errors.Is(err, syscall.EISDIR) {
		if f, err = openIndex(root, name, files); err == nil && !strings.HasSuffix(r.Path, "/") {
			f.Content.Close()
			return File{}, ErrNeedsSlash
		}
	}
	if err != nil && files.Fallback != "" && !errors.Is(err, fs.ErrPermission) {
		f, err = openRegular(root, files.Fallback)
		f.Fallback = true
	}
	if err != nil || !m.Site.GuardsPaths {
		return f, err
	}
	if f.Target, err = linkTarget(files.Root, &f); err != nil {
		f.Content.Close()
		return File{}, err
	}
	f.Guards = m.FileGuards(r, f.Served)
	return f, nil
}

// Exists reports whether a decoded path below root is a regular file, or a folder.
func Exists(root, name string, outerLinks bool) (isFile, isFolder bool) {
	e, _ := privsep.Find(root, name, outerLinks) // what can't be found does not exist
	return e.Regular, e.Folder
}

// Hidden reports whether a part of the path begins with a dot, apart from .well-known (RFC 8615).
func Hidden(name string) bool {
	for part := range strings.SplitSeq(name, "/") {
		if strings.HasPrefix(part, ".") && part != ".well-known" {
			return true
		}
	}
	return false
}

func openRegular(root privsep.Root, name string) (File, error) {
	name = "./" + strings.TrimLeft(name, "/")
	file, err := root.Open(name)
	if err != nil {
		return File{}, err
	}
	info, err := file.Stat()
	switch {
	case err != nil:
	case info.Mode().IsRegular():
		return File{Content: file, Info: info, Served: route.Served{Name: path.Clean(name[1:])}}, nil
	case info.IsDir():
		err = syscall.EISDIR
	default:
		err = fs.ErrNotExist
	}
	file.Close()
	return File{}, err
}

func openIndex(root privsep.Root, folder string, files *model.Files) (f File, err error) {
	for _, name := range files.IndexNames() {
		if f, err = openRegular(root, path.Join(folder, name)); err == nil {
			f.Index = name
			break
		}
	}
	return f, err
}

// linkTarget returns the name below root that symbolic links have turned the file's name into. It returns "" if there is no
// link, or if the target is hidden, and so has no path of its own.
func linkTarget(root string, f *File) (string, error) {
	if !hasLink(root, f.Name) {
		return "", nil
	}
	root, err := privsep.EvalSymlinks(root)
	if err != nil {
		return "", err
	}
	// The descriptor knows its path also in a folder that only the helper can enter.
	opened, err := os.Readlink(fmt.Sprint("/proc/self/fd/", f.Content.Fd()))
	target, below := strings.CutPrefix(strings.TrimSuffix(opened, " (deleted)"), strings.TrimSuffix(root, "/")+"/")
	if !below { // the root has just been replaced
		return "", cmp.Or(err, fs.ErrNotExist)
	} else if target = "/" + target; Hidden(target) || target == f.Name {
		return "", nil
	}
	return target, nil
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
