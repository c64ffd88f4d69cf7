package static

import (
	"cmp"
	"errors"
	"io/fs"
	"mime"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"unicode"

	"github.com/drover-lvs/drover/internal/proxy/route"
	"github.com/drover-lvs/drover/internal/sys/privsep"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

// phpName matches the names that PHP-FPM is commonly set up to run.
var phpName = lazy.Compile(`(?i)\.(php\d*|phtml|phar)$`)

// script returns a script of Files.PHP. Only PHP needs the right to read it.
func (t tree) script(name string) (File, error) {
	name = path.Join("/", name)
	e, err := privsep.Find(t.Root, name, t.OuterLinks)
	target := name
	if e.Path != e.Root+name {
		target, _ = filepath.Rel(e.Root, e.Path) // both are absolute
	}

	switch {
	case err != nil:
		return File{}, err
	case e.Folder:
		return File{}, syscall.EISDIR
	case !e.Regular:
		return File{}, fs.ErrNotExist
	case t.isUpload(name), target != name && t.isUpload(target), !strings.HasSuffix(target, ".php") && !phpName.MatchString(target):
		return File{}, fs.ErrPermission
	}

	return File{Kind: Script, Served: route.Served{Name: name, Target: otherName(e, name)}}, nil
}

func (t tree) isUpload(name string) bool {
	for folder := range strings.SplitSeq(path.Dir(name), "/") {
		if slices.ContainsFunc(t.UploadNames(), func(upload string) bool { return strings.EqualFold(folder, upload) }) {
			return true
		}
	}
	return false
}

// RealRoot returns a root without symbolic links, or as it is if only the server can see it.
func RealRoot(root string) string {
	if resolved, err := privsep.EvalSymlinks(root); err == nil {
		return resolved
	}
	return root
}

// FindScript sets the name and PATH_INFO in r.Script, which has its roots, for a request to a FastCGI
// pool. It returns the script's guards that the match has not applied, or an error if the server could
// run an upload. The script may be on another machine.
func FindScript(m *route.Match, r *route.Request) ([]route.GuardStep, error) {
	s := &r.Script
	local := localName(m, r)
	name, info := m.Actions.Script.Split(local)
	s.Name = name
	s.PathInfo = cmp.Or(info, s.PathInfo) // try_files may have cut it off

	if strings.Contains("/"+name+"/", "/../") { // a split within a segment
		return nil, fs.ErrNotExist
	}

	root, file := scriptFile(m.Actions, r)
	e, err := privsep.Find(root, file, true)

	// PHP splits a name such as x.php/more by itself, also if only its own machine has the script.
	script, rest := route.SplitPHP(file)
	mayBeElsewhere := errors.Is(err, fs.ErrNotExist) && !passesFile(rest+"/")
	if rest != "" && (errors.Is(err, syscall.ENOTDIR) || mayBeElsewhere) {
		if file == name {
			name, info = script, rest
		}
		file = script
		e, err = privsep.Find(root, file, true)
	}

	switch {
	case errors.Is(err, syscall.ENOTDIR), err != nil && passesFile(file):
		return nil, fs.ErrNotExist // cgi.fix_pathinfo would run a.jpg for /a.jpg/x.php
	case e.Regular && !e.Executable && !phpName.MatchString(file):
		return nil, fs.ErrPermission
	}

	served := route.Served{Name: name}
	if file == name {
		served.Target = otherName(e, name)
	}
	if strings.HasSuffix(local, "/") && info == "" {
		served.Index = strings.TrimPrefix(name, local)
	}

	return guards(m, r, served, info), nil
}

// scriptFile returns SCRIPT_FILENAME, as a root and a name below it.
func scriptFile(a *route.Actions, r *route.Request) (root, name string) {
	i := a.FileParam()
	if i < 0 {
		return r.Script.Root, r.Script.Name
	}

	file := a.Params[i].Expand(r)
	for _, root := range []string{r.Script.Root, r.Script.RealRoot} {
		if name, ok := strings.CutPrefix(file, root+"/"); ok && !strings.Contains(file, "/../") {
			return cmp.Or(r.Script.Root, "/"), "/" + name
		}
	}

	if folder, ok := strings.CutSuffix(file, r.Script.Name); ok && folder != "" {
		return folder, r.Script.Name
	}

	return path.Dir(file), "/" + path.Base(file)
}

// passesFile reports whether one of the folders in a name looks like a file: a.jpg does, and plugin-1.2 does not.
func passesFile(name string) bool {
	for folder := range strings.SplitSeq(path.Dir(name), "/") {
		ext := path.Ext(folder)
		if strings.ContainsFunc(ext, unicode.IsLetter) && mime.TypeByExtension(ext) != "" {
			return true
		}
	}

	return false
}

// guards returns the guards of a file or script that the match has not applied.
func guards(m *route.Match, r *route.Request, f route.Served, pathInfo string) []route.GuardStep {
	if !m.Site.GuardsPaths {
		return nil
	}

	steps := m.FileGuards(r, f)
	if pathInfo != "" { // the script's own name is one more that leads to it
		steps = append(steps, m.FileGuards(r, route.Served{Name: f.Name, Target: f.Name})...)
	}

	return steps
}
