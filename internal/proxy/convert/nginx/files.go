package nginx

import (
	"cmp"
	"errors"
	"os"
	"path"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/proxy/convert"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/route"
)

// root returns the root or alias of the scope's location, as an absolute path.
func (s *scope) root() (model.Template, error) {
	d := s.at.settings.root
	t, err := s.expand(cmp.Or(d.arg(0), "html"))
	if text, _ := literal(t); err == nil && !path.IsAbs(text) {
		if text == "" {
			return "", errors.New("expected a folder that begins with a fixed text")
		}
		prefix := installedIn(s.folder, text)
		t = route.QuoteTemplate(prefix+"/") + t
		cmp.Or(d, s.at.directive).Note("a relative root depends on how nginx was built; check the guess " + path.Join(prefix, text))
	}

	if d == nil || d.name == "root" {
		t = model.Template(strings.TrimSuffix(string(t), "/"))
	}

	return t, err
}

// installedIn guesses the folder that a relative root starts from: the prefix of a build from source, of nginx.org's
// packages, or of Debian's packages.
func installedIn(config, root string) string {
	for _, prefix := range []string{filepath.Dir(config), config} {
		if _, err := os.Stat(filepath.Join(prefix, root)); err == nil {
			return prefix
		}
	}
	return "/usr/share/nginx"
}

// onDisk returns $document_root or $request_filename.
func (s *scope) onDisk(name string) (model.Template, error) {
	if slices.Contains(s.open, name) {
		return "", errors.New("the root depends on itself")
	}

	s.open = append(s.open, name)
	defer func() { s.open = s.open[:len(s.open)-1] }()

	if name == "document_root" {
		return s.root()
	}

	return s.fileName()
}

// fileName returns $request_filename.
func (s *scope) fileName() (model.Template, error) {
	root, err := s.root()
	switch set := &s.at.settings; {
	case !set.hasAlias():
		return root + cleanPath, err
	case set.rootOf.kind == "~":
		return root, err
	}

	below := pattern{text: "^" + regexp.QuoteMeta(s.at.settings.rootOf.text) + "(.*)"}
	return root + s.add("alias", model.Map{Of: cleanPath, Cases: below.cases("{1}", "")}, nil), err
}

func (s *settings) hasAlias() bool { return s.root != nil && s.root.name == "alias" }

// splitRoot cuts the name of a file into the folder that no request changes, and the path below it.
func splitRoot(t model.Template) (root string, below model.Template, err error) {
	text, rest := literal(t)
	if !strings.HasPrefix(string(rest), cleanPath) && !strings.HasPrefix(string(rest), "{script_name}") {
		name := ""
		text, name = path.Split(text)
		rest = route.QuoteTemplate("/"+name) + rest
	}

	variableAtTop := path.Clean(text) == "/" && rest != cleanPath && strings.Contains(string(rest), "{")
	if !path.IsAbs(text) || variableAtTop {
		return "", "", errors.New("expected a path that begins with a fixed folder")
	}

	return path.Clean(text), rest, nil
}

// localFolder returns the folder of the scope's location, and sets the actions that turn a
// request's path into one below it.
func (s *scope) localFolder(a *model.Actions) (string, error) {
	set := &s.at.settings
	t, err := s.root()
	if err != nil {
		return "", err
	}

	text, rest := literal(t)
	switch l := set.rootOf; {
	case !set.hasAlias() && rest == "":
		return path.Clean("/" + text), nil

	case a.Rewrite != "" || a.ReplacePrefix != nil:
		return "", errors.New("after a rewrite with break, expected a root without variables")

	case set.hasAlias() && rest == "" && l.kind != "~" && l.kind != "=":
		a.ReplacePrefix = &model.Prefix{From: l.text, To: "/"}
		info, err := os.Stat(text)
		isFile := err == nil && !info.IsDir()
		looksLikeFile := err != nil && path.Ext(text) != "" && path.Ext(l.text) != ""
		if isFile || looksLikeFile {
			a.ReplacePrefix.To += path.Base(text)
			return path.Dir(text), nil
		} else if !strings.HasSuffix(l.text, "/") {
			set.root.Note("paths that only begin like the prefix stay inside the folder")
		}

		return path.Clean(text), nil

	case !set.hasAlias() || l.kind != "=":
		if t, err = s.fileName(); err != nil {
			return "", err
		}
	}

	root, below, err := splitRoot(t)
	a.Rewrite = s.need(below) + "{query_suffix}"
	return root, err
}

// files translates a location that serves a folder. It returns false if it can't.
func (sv *server) files(l *location, s *scope, a *model.Actions) bool {
	set := &l.settings
	if l.status || set.root == nil && l.try == nil && !set.on("autoindex") { // without a root, only the welcome page of nginx is there
		*a = fixed(404)
		return true
	}

	moved := a.Rewrite != ""
	root, err := s.localFolder(a)
	if err != nil {
		cmp.Or(set.root, l.directive).Close("%v", err)
		return false
	}

	f := &model.Files{
		Root:       root,
		OuterLinks: set.use("disable_symlinks").arg(0) == "" || set.use("disable_symlinks").arg(0) == "off",
	}

	if set.defaultType != "application/octet-stream" {
		f.DefaultType = set.defaultType
	}

	f.Listing = set.on("autoindex")
	if f.Listing {
		set.use("autoindex").Note("Drover's list has another look")
	}

	if set.use("etag").arg(0) == "off" {
		a.ResponseHeaders = append(a.ResponseHeaders, model.HeaderEdit{Op: model.Remove, Name: "ETag"})
	}

	a.Files = f
	a.Transfer.ClientWrite = set.use("send_timeout").time()
	set.types(a)

	f.RerouteIndex = moved || a.Rewrite == "" // otherwise the path is no longer one of the site

	namesPHP := func(d *directive) bool { return strings.Contains(strings.Join(d.args, " "), ".php") }
	hasPass := func(e entry) bool { return e.pass != nil }
	missesScript := !f.RerouteIndex &&
		slices.ContainsFunc(set.lists["index"], namesPHP) &&
		slices.ContainsFunc(sv.entries, hasPass)
	if missesScript && (set.rootOf == nil || !set.hasAlias()) {
		set.root.Close("Drover can't run an index below a root with variables")
		return false
	}

	return s.index(set, f)
}

// shareFiles moves the folder of a site's last rule to the site, if the rule takes all requests, so
// that no rule has to repeat the folder.
func shareFiles(site *model.Site) {
	files := site.Default.Files
	if n := len(site.Rules); n > 0 && !site.Default.Answers() && convert.Implies(nil, site.Rules[n-1].When) {
		files = site.Rules[n-1].Actions.Files
	}

	for i := range site.Rules {
		if a := &site.Rules[i].Actions; files != nil && reflect.DeepEqual(a.Files, files) {
			site.Default.Files = files
			a.Files = nil
		}
	}
}

// index translates the index lines. The last name may be a path, to which a folder without an index file is redirected.
func (s *scope) index(set *settings, f *model.Files) bool {
	for _, d := range set.lists["index"] {
		d.Translate()

		for _, name := range d.args {
			var err error
			switch {
			case f.NoIndex != "":
			case strings.HasPrefix(name, "/"):
				f.NoIndex, err = s.template(withQuery(name, !strings.HasSuffix(name, "$request_uri")))
			case strings.ContainsAny(name, "$/"):
				err = errors.New("expected names of files, without variables")
			case !slices.Contains(f.Index, name):
				f.Index = append(f.Index, name)
			}

			if err != nil {
				d.Close("%v", err)
				return false
			}
		}
	}

	if slices.Equal(f.Index, []string{"index.html"}) {
		f.Index = nil
	}

	return true
}

// types translates the types blocks. The system's table stands for mime.types.
func (s *settings) types(a *model.Actions) {
	standard := s.lists["types"] == nil
	for _, d := range s.lists["types"] {
		d.walk(func(d *directive) { d.Translate() })

		for _, e := range d.block {
			t := model.MediaType{Type: e.name, Extensions: strings.Fields(strings.ToLower(strings.Join(e.args, " ")))}
			t.Extensions = slices.DeleteFunc(t.Extensions, func(text string) bool { return strings.ContainsAny(text, "./") }) // nginx never finds them
			standard = standard || e.name == standardTypes

			if len(t.Extensions) > 0 && !isMediaType(t.Type) {
				e.Refuse("expected a media type such as text/html")
			} else if len(t.Extensions) > 0 {
				a.Files.Types = append(a.Files.Types, t)
			}
		}
	}

	switch {
	case standard:
	case a.Files.Types == nil && s.defaultType != "":
		a.ResponseHeaders = append(a.ResponseHeaders, model.HeaderEdit{
			Op:        model.Set,
			Name:      "Content-Type",
			Value:     route.QuoteTemplate(s.defaultType),
			OnSuccess: true,
		})
	default:
		s.lists["types"][0].Note("other extensions have the system's types")
	}
}
