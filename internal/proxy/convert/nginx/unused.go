package nginx

import (
	"errors"
	"strings"

	"github.com/drover-lvs/drover/internal/proxy/convert"
	"github.com/drover-lvs/drover/internal/proxy/model"
)

// refuseUnreadable refuses the lines that no request reaches, if their values can't be read. nginx reads them all the same.
func (im *importer) refuseUnreadable(root *directive) {
	s := defaults()
	s.vars = map[string]string{"server_name": "x", "proxy_host": "x"}
	var unused []*directive
	root.walk(func(d *directive) {
		switch {
		case d.name == "set":
			s.vars[variableName(d.arg(0))] = "x"
		case d.isTable():
			s.vars[variableName(d.args[len(d.args)-1])] = "x"
		case d.valid && d.Outcome == convert.Ignored:
			unused = append(unused, d)
		}
	})
	for _, d := range unused {
		if err := im.readValues(&s, d); err != nil {
			d.Refuse("%v; no request needs the line, so remove it", err)
		}
	}
}

func (im *importer) readValues(s *settings, d *directive) (err error) {
	switch d.name {
	case "allow", "deny":
		if _, ok := convert.Network(d.arg(0)); !ok && d.arg(0) != "all" {
			err = errors.New("expected an address, a network or all")
		}
	case "add_header", "proxy_set_header", "grpc_set_header":
		_, err = s.edit(d, model.Set)
	case "return":
		_, err = s.answer(d)
	case "if":
		_, err = test(d.args)
	case "location":
		if exact, _ := (&location{directive: d}).readPath(); !exact {
			err = errors.New("globs can't say this regular expression")
		}
	case "proxy_pass":
		scheme, rest, _ := strings.Cut(strings.ToLower(d.arg(0)), "://")
		target, _, _ := strings.Cut(rest, "/")
		if strings.Contains(d.arg(0), "$") {
			_, err = template(d.arg(0), s.vars)
		} else if scheme != "http" && scheme != "https" {
			err = errors.New("expected http:// or https://")
		} else if im.upstreams[target] == nil {
			_, err = newServer(target, 80)
		}
	}
	return err
}
