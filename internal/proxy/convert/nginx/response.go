package nginx

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"golang.org/x/net/http/httpguts"

	"github.com/drover-lvs/drover/internal/proxy/model"
)

// responseActions adds what applies to every response of a location.
func (sv *server) responseActions(l *location, s scope, a *model.Actions) {
	set := &l.settings
	s.at = l

	if set.closesClient {
		a.Transfer.ClientKeepAlive = new(false)
	}

	if set.on("gzip") {
		a.Compress = new(true)
		for _, name := range strings.Fields("gzip_types gzip_min_length gzip_proxied gzip_disable gzip_vary gzip_http_version") {
			if d := set.use(name); d != nil && d.arg(0) != "on" && d.arg(0) != "any" {
				d.Note("Drover decides which text responses are worth compressing")
			}
		}
	}

	d := set.use("charset")
	if d != nil && !httpguts.ValidHeaderFieldName(d.arg(0)) || strings.Contains(d.arg(0), "$") {
		d.Refuse("expected a name such as utf-8")
	} else if d.arg(0) != "off" {
		a.Charset = d.arg(0)
	}

	if d := set.use("expires"); d != nil && d.arg(0) != "off" {
		if err := s.expires(d, a); err != nil {
			d.Refuse("%v", err)
		}
		d.Note("Drover sends Cache-Control alone, which overrides Expires")
	}

	for _, d := range set.lists["add_header"] {
		e, err := s.edit(d, model.Add)
		switch {
		case err != nil:
			d.Refuse("%v", err)
		case framing(e.Name):
			d.Note(ownFraming)
		case a.Answer != nil && strings.EqualFold(e.Name, "Content-Type") && isMediaType(d.arg(1)):
			a.Answer.ContentType = d.arg(1)
		case e.Value != "":
			e.OnSuccess = d.arg(2) != "always"
			a.ResponseHeaders = append(a.ResponseHeaders, e)
		}

		d.Translate()
	}

	sv.errorPages(&s, a, 0)
}

const ownFraming = "Drover says itself where a message ends"

func framing(name string) bool {
	return strings.EqualFold(name, "Content-Length") || strings.EqualFold(name, "Transfer-Encoding")
}

// edit translates a header and its value. With an error, the edit has a name if that is valid.
func (s *scope) edit(d *directive, op model.HeaderOp) (e model.HeaderEdit, err error) {
	if !httpguts.ValidHeaderFieldName(d.arg(0)) {
		return e, fmt.Errorf("%q: expected a header's name, and a value", d.arg(0))
	}
	e = model.HeaderEdit{Op: op, Name: d.arg(0)}
	e.Value, err = s.template(lineBreaks.ReplaceAllString(d.arg(1), " "))
	return e, err
}

// expires translates an expires line, whose time may come from a map.
func (s *scope) expires(d *directive, a *model.Actions) error {
	t, err := s.expand(d.arg(0))
	if err != nil || len(d.args) > 1 {
		return errors.New("expected a time from now, or a map of such")
	}

	e := model.HeaderEdit{Op: model.Set, Name: "Cache-Control", OnSuccess: true}
	e.Value, err = s.cacheControl(t)
	if strings.HasPrefix(string(e.Value), "{") {
		e.Op = model.Add // a Set of nothing would remove the server's
	}
	if err == nil && s.need(e.Value) != "" {
		a.ResponseHeaders = append(a.ResponseHeaders, e)
	}

	return err
}

func (s *scope) cacheControl(t model.Template) (value model.Template, err error) {
	switch from := s.only(t); {
	case from != nil:
		m := model.Map{Of: from.Of, Cases: slices.Clone(from.Cases)}
		m.Default, err = s.cacheControl(from.Default)
		for i := 0; i < len(m.Cases) && err == nil; i++ {
			m.Cases[i].Value, err = s.cacheControl(m.Cases[i].Value)
		}
		return s.add("cache_control", m, from.block), err
	case t == "off" || t == "":
		return "", nil
	case t == "epoch" || t[0] == '-':
		return "no-cache", nil
	case t == "max":
		return "max-age=315360000", nil
	}

	age, err := duration(strings.TrimPrefix(string(t), "+"))
	return model.Template(fmt.Sprint("max-age=", int64(age.Seconds()))), err
}
