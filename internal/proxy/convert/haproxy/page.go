package haproxy

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"

	"github.com/drover-lvs/drover/internal/proxy/convert"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/route"
	"github.com/drover-lvs/drover/internal/text/input"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

// setPage applies a line that replaces one of HAProxy's own responses.
func (im *importer) setPage(p *proxy, l *line) error {
	if l.is("errorfiles") {
		return im.setPages(p, l)
	}

	status, err := number(l.after("status", l.word(1)), 200, 599)
	if err != nil {
		return err
	} else if status < 400 {
		return errors.New("the proxy has pages only for errors")
	}

	page := model.ErrorPage{Statuses: []int{status}}
	switch file := l.after("file", ""); {
	case l.is("errorloc*"):
		page.Redirect = route.QuoteTemplate(l.word(2))
		if l.is("errorloc303") {
			page.Status = 303
		}
	case l.is("errorfile"):
		page, err = im.rawPage(l, page, l.word(2))
	case len(l.words) == 5 && l.word(3) == "errorfile":
		page, err = im.rawPage(l, page, l.word(4))
	case len(l.words) == 7 && file != "" && l.after("content-type", "") != "":
		l.Note("Drover takes the page's type from its extension")
		page.File = im.path("", file)
	default:
		return errors.New("expected a status, and a file with the page")
	}

	if err == nil {
		p.pages[status] = page
	}
	if status == 503 && page.Statuses != nil {
		l.Note("where servers refuse connections, Drover's error is 502; without a page of its own, that gets this one")
	}

	return err
}

// setPages applies the lines of an http-errors section.
func (im *importer) setPages(p *proxy, l *line) error {
	s := im.find("http-errors", l.word(1))
	if s == nil {
		return fmt.Errorf("no http-errors section has the name %q", l.word(1))
	}

	s.head.Translate()

	for _, own := range s.lines {
		if !own.is("errorfile") || len(l.words) > 2 && !slices.Contains(l.words[2:], own.word(1)) {
			continue
		} else if err := im.setPage(p, own); err != nil {
			own.Refuse("%v", err)
		}
		own.Translate()
	}

	return nil
}

var (
	stockName  = lazy.Compile(`^(/usr/local)?/etc/haproxy/errors/\d{3}\.http$`)
	stockBody  = lazy.Compile(`\n<html><body><h1>\d{3} [\w -]+</h1>\s+[\w ,.'-]+\s+</body></html>\s*$`)
	statusLine = lazy.Compile(`^HTTP/1\.[01] [2-5]\d\d`)
)

// rawPage returns the page for a file with a whole response. For a page of HAProxy's packages,
// which would go with them, it returns the zero page. The name decides that if the file can't be
// read.
func (im *importer) rawPage(l *line, page model.ErrorPage, name string) (model.ErrorPage, error) {
	file := filepath.Clean(im.path("", name))
	if file == "/dev/null" {
		l.Note("Drover may send its own page instead of nothing")
		return model.ErrorPage{}, nil
	}

	if info, err := os.Stat(file); err == nil && !info.Mode().IsRegular() { // reading a FIFO would never end
		return page, fmt.Errorf("%s is not a regular file", file)
	}

	text, err := input.ReadText(file, convert.MaxInput)
	switch {
	case stockName.MatchString(file) && (err != nil || stockBody.MatchString(text)):
		l.Note("Drover has its own wording for this page")
		return model.ErrorPage{}, nil
	case err == nil && !statusLine.MatchString(text):
		err = fmt.Errorf("%s: expected a whole HTTP response", file)
	}

	page.File = file
	page.Raw = true
	return page, err
}

// errorPages returns the pages of a proxy that differ from its frontend's.
func errorPages(own, outer map[int]model.ErrorPage) (list []model.ErrorPage) {
	for _, status := range slices.Sorted(maps.Keys(own)) {
		page := own[status]
		if page.Statuses == nil || reflect.DeepEqual(page, outer[status]) {
			continue
		}

		if status == 503 && own[502].Statuses == nil && outer[502].Statuses == nil {
			page.Statuses = []int{502, 503}
		}

		list = append(list, page)
	}

	return list
}
