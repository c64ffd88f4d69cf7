package static

import (
	"cmp"
	"errors"
	"io/fs"
	"mime"
	"path"
	"slices"
	"strings"
	"syscall"

	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/route"
	"github.com/drover-lvs/drover/internal/sys/privsep"
)

// A tree is the open folder of "files".
type tree struct {
	*model.Files
	root privsep.Root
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
	name = "./" + strings.TrimLeft(name, "/")
	file, err := t.root.Open(name)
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
		f.Content.Close()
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
			f, err = File{Kind: Index, Served: route.Served{Name: name}}, nil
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

// Type returns the media type for a file's name, or "". A guess from the content would turn an upload into a page of the site.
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
