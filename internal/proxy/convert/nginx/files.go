package nginx

import (
	"os"
	"path"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/proxy/convert"
	"github.com/drover-lvs/drover/internal/proxy/model"
)

// files translates a location that serves a folder. It returns false if it can't.
func (sv *server) files(l *location, a *model.Actions) bool {
	root := l.settings.root
	if root == nil { // only the welcome page of nginx is there
		if *a = fixed(404); l.try != nil {
			l.try.Close("the location has no root")
		}
		return l.try == nil
	}
	if !path.IsAbs(root.arg(0)) || strings.Contains(root.arg(0), "$") {
		root.Close("expected an absolute path without variables; a relative one depends on how nginx was built")
		return false
	}
	a.Files = &model.Files{Root: path.Clean(root.arg(0)), OuterLinks: true}
	if l.settings.defaultType != "application/octet-stream" {
		a.Files.DefaultType = l.settings.defaultType
	}
	if root.name == "alias" {
		if l.kind == "~" || l.kind == "=" || !slices.Contains(l.block, root) {
			root.Close("only the alias of a prefix can be translated")
			return false
		}
		a.ReplacePrefix = &model.Prefix{From: l.text, To: "/"}
		if !strings.HasSuffix(l.text, "/") {
			root.Note("paths that only begin like the prefix stay inside the folder")
		}
	}
	var ok bool
	if a.Files.Index, ok = sv.index(l); !ok {
		return false
	}
	return l.try == nil || sv.tryFiles(l, a.Files)
}

func (sv *server) tryFiles(l *location, f *model.Files) bool {
	args := l.try.args
	ok := len(args) == 2 || len(args) == 3 && args[1] == "$uri/"
	if ok = ok && args[0] == "$uri"; ok && args[len(args)-1] != "=404" {
		f.Fallback = args[len(args)-1]
		target := sv.find(f.Fallback)
		sv.entered[target.settings.internal] = true
		ok = path.IsAbs(f.Fallback) && !strings.ContainsAny(f.Fallback, "$?") && l.settings.root.name == "root" && l.handsOver(target)
	}
	if l.try.Translate(); !ok {
		l.try.Close("expected $uri [$uri/], and then =404 or a file of the same folder")
	}
	return ok
}

// find returns the location that nginx picks for a path.
func (sv *server) find(path string) *location {
	i := slices.IndexFunc(sv.entries, func(e entry) bool { return convert.MatchesPath(e.when, path) })
	return sv.entries[i].location // the last entry has no conditions
}

// servesFiles reports whether the location does nothing but serve the folder that root names.
func (l *location) servesFiles(root *directive) bool {
	own := l.settings.root
	return l.pass == nil && !l.settings.isClosed() && own != nil && own.name == root.name && own.arg(0) == root.arg(0) &&
		!slices.ContainsFunc(l.script, func(d *directive) bool { return d.name != "internal" })
}

// errorPages translates the error_page lines whose page is a file.
func (sv *server) errorPages(s *settings, a *model.Actions) {
	for _, d := range s.lists["error_page"] {
		page, uri := model.ErrorPage{Intercept: s.intercept && a.Pool != ""}, d.arg(max(0, len(d.args)-1))
		for _, arg := range d.args[:max(0, len(d.args)-1)] {
			if status, err := number(arg, 400, 599); err == nil {
				page.Statuses = append(page.Statuses, status)
			} else {
				uri = ""
			}
		}
		target := sv.find(uri)
		sv.entered[target.settings.internal] = true
		root := target.settings.root
		if !path.IsAbs(uri) || page.Statuses == nil || root == nil || root.name != "root" || !target.servesFiles(root) ||
			!path.IsAbs(root.arg(0)) || strings.Contains(root.arg(0)+uri, "$") {
			d.Refuse("expected statuses from 400 to 599, and a file below an absolute root")
			continue
		}
		page.File = path.Join(root.arg(0), uri)
		if _, err := os.Stat(page.File); err != nil {
			d.Note("the page does not exist, so Drover sends its own")
			continue
		}
		a.ErrorPages = append(a.ErrorPages, page)
		d.Translate()
	}
}
