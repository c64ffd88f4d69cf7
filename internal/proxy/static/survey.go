package static

import (
	"cmp"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/route"
)

// mostSurveyed is how many entries of one folder's tree Survey looks at.
const mostSurveyed = 10_000

// Survey returns notes on guards that cover more than they name, and files without a type. A block
// gets one note of each kind.
func Survey(table *route.Table) []syntax.Finding {
	s := survey{table: table, seen: map[string]bool{}}
	for _, a := range table.Actions() {
		s.wideConditions(a.Rule)
		if a.Files == nil || !s.first(a.Site.Index, a.Files.Root, a.ReplacePrefix) {
			continue
		}

		left := mostSurveyed
		_ = fs.WalkDir(os.DirFS(a.Files.Root), ".", func(name string, entry fs.DirEntry, err error) error { // it returns no error
			left--
			if left < 0 {
				return fs.SkipAll
			}

			name = path.Join("/", name)
			if err != nil || entry.IsDir() && Hidden(name) {
				return fs.SkipDir
			}

			s.entry(a, name, entry.Type())
			return nil
		})
	}

	return s.notes
}

type survey struct {
	table *route.Table
	seen  map[string]bool
	notes []syntax.Finding
}

// first reports whether the key is new.
func (s *survey) first(key ...any) bool {
	text := fmt.Sprintln(key...)
	seen := s.seen[text]
	s.seen[text] = true
	return !seen
}

// wideConditions notes a rule whose guards also apply to a part of a query or header, or to other spellings of a host.
func (s *survey) wideConditions(r *model.Rule) {
	if r == nil || len(r.Guards.Allow)+len(r.Guards.Deny) == 0 {
		return
	}

	for _, c := range r.When {
		anchored := !c.Not &&
			slices.ContainsFunc(c.Patterns, func(p string) bool {
				return !strings.HasPrefix(p, "*") || !strings.HasSuffix(p, "*")
			})

		switch {
		case c.On == model.Header && strings.EqualFold(c.Name, "Host") && !c.Not && len(c.Patterns) > 0:
			s.note(r.At, "when_header", "its guards also apply to that host in capitals, or with a port")
		case c.On == model.Header && anchored:
			s.note(r.At, "when_header", "its guards also apply if one element between commas matches")
		case c.On == model.Query && anchored:
			s.note(r.At, "query", "its guards also apply if one of several parameters matches")
		}
	}
}

func (s *survey) entry(a *route.Actions, name string, kind fs.FileMode) {
	s.get(a, name)
	if !kind.IsRegular() {
		s.get(a, name+"/")
		s.get(a, name+"/no-such-file")
	}

	if kind == fs.ModeSymlink { // WalkDir follows none
		entries, _ := os.ReadDir(a.Files.Root + name)
		for _, e := range entries[:min(len(entries), 100)] {
			s.get(a, name+"/"+e.Name())
		}
	}
}

// get looks at the answer to a request for a name below the root.
func (s *survey) get(a *route.Actions, name string) {
	public, _ := a.PublicPath(name)
	r, _ := route.ParseURL(cmp.Or(a.Site.Canonical, a.Site.Name))
	r.Listener = a.Site.Listen[0].Address
	r.Path = (&url.URL{Path: public}).EscapedPath()

	m := s.table.Lookup(&r)
	if m.Site != a.Site || m.Actions.Files == nil {
		return
	}

	f, err := Open(&m, &r)
	if err != nil {
		return
	}

	f.Close()
	for _, g := range f.Guards {
		s.note(g.At, "path", "its guards also cover %q, which serves the same file as %q", m.Path, g.Reading)
	}

	if f.Kind == Plain && Type(f.Name, m.Actions.Files) == "" {
		s.note(a.Site.At, "files", "browsers download files with an unknown extension, such as %q: default_type changes that", f.Name)
	}
}

func (s *survey) note(at syntax.Position, keyword, format string, args ...any) {
	if s.first(at, keyword) {
		s.notes = append(s.notes, syntax.Finding{
			At:       at,
			Severity: syntax.Note,
			Keyword:  keyword,
			Reason:   fmt.Sprintf(format, args...),
		})
	}
}
