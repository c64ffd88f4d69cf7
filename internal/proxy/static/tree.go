package static

import (
	"cmp"
	"errors"
	"io/fs"
	"mime"
	"os"
	"path"
	"slices"
	"strings"
	"syscall"

	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/route"
	"github.com/drover-lvs/drover/internal/sys/privsep"
)

// A tree is the folder of "files". That is looked up for each file, as a deployment may replace it or the link to it.
type tree struct{ *model.Files }

// open opens a name that begins with a slash, and may have links.
func (t tree) open(name string) (*os.File, error) {
	root, err := privsep.OpenRoot(t.Root, t.OuterLinks)
	if err != nil {
		return nil, err
	}
	defer root.Close()
	return root.Open("." + name)
}

// checkRoot returns a RootError, or nil.
func (t tree) checkRoot() error {
	root, err := privsep.OpenRoot(t.Root, t.OuterLinks)
	if err != nil {
		return RootError{err}
	}
	root.Close()
	return nil
}

// named returns the file that a request names, perhaps a script with PATH_INFO. It fails with EISDIR for a folder.
func (t tree) named(name string) (File, error) {
	if t.PHP != "" {
		if script, info := route.SplitPHP(name); info != "" && !Hidden(script) {
			if f, err := t.script(script); !errors.Is(err, syscall.EISDIR) {
				f.PathInfo = info
				return f, err
			}
		}
	}

	if Hidden(name) {
		return File{}, fs.ErrNotExist
	}

	return t.file(name)
}

// file returns the regular file with a name.
func (t tree) file(name string) (File, error) {
	if t.PHP != "" && strings.HasSuffix(name, ".php") {
		return t.script(name)
	}
	if !strings.HasPrefix(name, "/") {
		name = "/" + name
	}

	f := File{Served: route.Served{Name: path.Clean(name)}}
	fd, err := privsep.OpenDirect(t.Root, name)
	if errors.Is(err, privsep.ErrIndirect) {
		f.opened, err = t.open(name)
		fd = int(f.opened.Fd())
	}
	if err == nil {
		err = f.setContent(fd)
	}
	if err != nil {
		f.Close()
		return File{}, err
	}

	return f, nil
}

// folder returns what answers for a folder.
func (t tree) folder(name string, hasSlash bool) (File, error) {
	f, err := t.index(name)
	switch {
	case err == nil:
	case t.NoIndex != "":
		err = ErrNoIndex
	case t.Listing:
		f, err = t.listing(name)
	case t.RerouteIndex:
		err = fs.ErrPermission
	default:
		return f, err
	}

	if !hasSlash {
		f.Close()
		return File{}, ErrNeedsSlash
	}

	return f, err
}

func (t tree) index(folder string) (f File, err error) {
	for _, index := range t.IndexNames() {
		name := path.Join(folder, index)
		if !t.RerouteIndex {
			f, err = t.file(name)
		} else if isFile, _ := Exists(t.Root, name, t.OuterLinks); isFile {
			f = File{Kind: Index, Served: route.Served{Name: name}}
			err = nil
		} else {
			err = fs.ErrNotExist
		}

		if err == nil {
			f.Index = index
			break
		}
	}

	return f, err
}

// Type returns the media type for a file's name, or "". A guess from the content would turn an
// upload into a page of the site.
func Type(name string, files *model.Files) string {
	extension := path.Ext(name)
	for _, t := range files.Types {
		if slices.Contains(t.Extensions, strings.ToLower(strings.TrimPrefix(extension, "."))) {
			return t.Type
		}
	}

	known := mime.TypeByExtension(extension)
	if !strings.HasPrefix(known, "text/plain;") { // browsers prefer this charset to the file's own, but plain text can't name one
		known = strings.TrimSuffix(known, "; charset=utf-8")
	}

	return cmp.Or(known, files.DefaultType)
}
