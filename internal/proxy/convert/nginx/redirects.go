package nginx

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/proxy/model"
)

// target translates where an internal redirect leads: a named location, or a path with its query.
func (sv *server) target(s *scope, text string) (*model.Target, error) {
	if len(text) > 1 && text[0] == '@' {
		label := labelOf(text)
		if !slices.ContainsFunc(sv.named, func(l *location) bool { return l.text == label }) {
			return nil, fmt.Errorf("the server has no location %s", text)
		}
		return &model.Target{Label: label}, nil
	}

	uri, err := s.template(text)
	return &model.Target{URI: asPath(uri)}, err
}

// tryFiles translates the try_files of a location. It returns false if it can't.
func (sv *server) tryFiles(l *location, s *scope, a *model.Actions) bool {
	if l.try == nil {
		return true
	}

	err := sv.setTryFiles(l, s, a)
	l.try.Translate()
	if err != nil {
		l.try.Close("%v", err)
	}

	return err == nil
}

func (sv *server) setTryFiles(l *location, s *scope, a *model.Actions) (err error) {
	t := &model.TryFiles{}
	names := l.try.args[:len(l.try.args)-1]

	last := l.try.args[len(l.try.args)-1]
	if status, ok := strings.CutPrefix(last, "="); ok {
		t.Status, err = number(status, 200, 599)
	} else {
		t.Else, err = sv.target(s, last)
	}
	if err == nil && a.Files == nil && a.FastCGI == nil {
		var own model.Actions
		t.Root, err = s.localFolder(&own)
		if own.Rewrite != "" || own.ReplacePrefix != nil || a.ReplacePrefix != nil {
			err = errors.New("before a server, expected a root without variables, and a URL without a path")
		}
	} else if err == nil && a.Files == nil {
		t.Root, err = s.localFolder(&model.Actions{})
		if t.Root == a.FastCGI.Root {
			t.Root = ""
		}
	}

	for i := 0; i < len(names) && err == nil; i++ {
		var name model.Template
		name, err = s.template(names[i])
		if !strings.Contains(string(name), "?") &&
			!strings.HasPrefix(names[i], "=") &&
			!strings.HasPrefix(names[i], "@") {
			t.Names = append(t.Names, l.triedName(name, a))
		}
	}

	switch {
	case err != nil:
		return err
	case a.Rewrite != "" && a.Files != nil && !a.Files.RerouteIndex:
		return belowVariableRoot(t, a)
	case t.Names == nil:
		t.Names = []model.Template{"/.none"}
	}

	a.TryFiles = t
	return nil
}

// triedName returns the path of the site that stands for a name in try_files. Below an alias, nginx
// drops the prefix only from a name with variables.
func (l *location) triedName(name model.Template, a *model.Actions) model.Template {
	if name == "" {
		return cleanPath
	}

	text, rest := literal(name)
	belowAlias := l.settings.hasAlias() && a.ReplacePrefix != nil
	dropsPrefix := belowAlias && rest != "" && strings.HasPrefix(text, a.ReplacePrefix.From)
	if belowAlias && text != "" && !dropsPrefix {
		return model.Template(strings.TrimSuffix(a.ReplacePrefix.From, "/")) + asPath(name)
	}

	return asPath(name)
}

// belowVariableRoot sets a try_files for actions whose Rewrite leads from the fixed part of a root to the file.
func belowVariableRoot(t *model.TryFiles, a *model.Actions) error {
	folder, isRoot := strings.CutSuffix(string(a.Rewrite), cleanPath+"{query_suffix}")
	if !isRoot || placeholder.MatchString(folder) && strings.Contains(folder, "{1}") {
		return errors.New("the proxy can't try files below this alias")
	}

	if t.Else != nil {
		return errors.New("below a root with variables, expected a status as the last resort")
	}

	for i, name := range t.Names {
		t.Names[i] = model.Template(folder) + name
	}

	a.TryFiles = t
	a.Rewrite = ""
	return nil
}

// errorPages translates the error_page lines, or only those for one status.
func (sv *server) errorPages(s *scope, a *model.Actions, only int) {
	set := &s.at.settings
	intercept := a.Pool != "" && set.on(s.at.module()+"_intercept_errors")
	for _, d := range set.lists["error_page"] {
		page, err := sv.errorPage(s, d)
		d.Translate()
		if err != nil {
			d.Refuse("%v", err)
		} else {
			page.Intercept = intercept
			page.Always = intercept
			if page.Statuses != nil && (only == 0 || slices.Contains(page.Statuses, only)) {
				a.ErrorPages = append(a.ErrorPages, page)
			}
		}
	}
}

func (sv *server) errorPage(s *scope, d *directive) (page model.ErrorPage, err error) {
	to := d.args[len(d.args)-1]

	for _, arg := range d.args[:len(d.args)-1] {
		switch status, _ := number(arg, 300, 599); {
		case arg == "=" || arg == "=0":
			page.Status = model.StatusOfTarget
		case arg[0] == '=':
			page.Status, err = number(arg[1:], 200, 599)
		case status >= 494 && status <= 497:
			d.Note("Drover has no such status of its own: it answers 400 or 431, or ends the handshake")
		case status < 400:
			err = errors.New("expected statuses from 400 to 599")
		default:
			page.Statuses = append(page.Statuses, status)
		}

		if err != nil {
			return page, err
		}
	}

	if strings.HasPrefix(to, "/") ||
		strings.HasPrefix(to, "@") ||
		strings.HasPrefix(to, "$uri") ||
		strings.HasPrefix(to, "$request_uri") {
		page.Reroute, err = sv.target(s, to)
		return page, err
	}

	// Only the status shows that a variable has a URL, and not a path.
	redirects := page.Status/100 == 3
	if !slices.Contains([]int{301, 303, 307, 308}, page.Status) {
		page.Status = 0
	}

	page.Redirect, err = s.template(to)
	if err == nil && (to == "" || to[0] == '$' && !isURL(to) && !redirects) {
		err = errors.New("expected a path, a named location or a URL")
	}

	return page, err
}
