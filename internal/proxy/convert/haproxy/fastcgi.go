package haproxy

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"regexp"

	"github.com/drover-lvs/drover/internal/proxy/model"
)

// fastCGI translates use-fcgi-app with its section.
func (im *importer) fastCGI(p *proxy, use *line) (*model.FastCGI, error) {
	app := im.find("fcgi-app", use.word(1))
	if app == nil {
		return nil, fmt.Errorf("no fcgi-app has the name %q", use.word(1))
	}

	f := &model.FastCGI{Split: "^(.*)()$"}
	s := scope{importer: im, proxy: p, frontend: newFrontend(p)}
	var refused error
	for _, l := range app.lines {
		if err := cmp.Or(l.err, s.setFastCGI(f, l)); err != nil {
			l.Refuse("%v", err)
			refused = fmt.Errorf("line %d of its fcgi-app was refused", l.Line.Line)
		}
	}

	app.head.Translate()
	if !filepath.IsAbs(f.Root) {
		return nil, errors.New("expected a docroot that begins with /")
	}

	return f, refused
}

func (s scope) setFastCGI(f *model.FastCGI, l *line) error {
	switch {
	case l.is("log-stderr"):
		l.Ignore(ownLog)
		return nil

	case l.is("docroot"):
		f.Root = l.word(1)

	case l.is("index"):
		f.Index = l.word(1)

	case l.is("path-info"):
		re, err := regexp.Compile(l.word(1))
		if err != nil || re.NumSubexp() == 0 {
			return errors.New("expected a regular expression of RE2, with a group for the script")
		}

		f.Split = l.word(1)
		if re.NumSubexp() == 1 {
			f.Split += "()"
		}

	case l.is("set-param") && len(l.words) == 3:
		value, err := s.template(l.word(2))
		f.Params = append(f.Params, model.Param{Name: l.word(1), Value: value})
		if err != nil || s.site.Maps != nil {
			return cmp.Or(err, errors.New("expected plain variables"))
		}

	case l.is("pass-header") && len(l.words) == 2, l.is("option"):
		l.Note("Drover passes all headers on, and decides itself how to use connections")

	default:
		return errUnknown
	}

	l.Translate()
	return nil
}
