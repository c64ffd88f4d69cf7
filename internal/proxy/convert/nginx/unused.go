package nginx

import (
	"errors"
	"strings"

	"github.com/drover-lvs/drover/internal/proxy/convert"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

var groupName = lazy.Compile(`\(\?P?<(\w+)>`)

// otherVariables are common variables of nginx that Drover lacks outside its log.
const otherVariables = `hostname msec nginx_version proxy_port request_body request_time ssl_cipher ssl_protocol status time_iso8601 time_local
	upstream_response_time upstream_status proxy_protocol_addr realip_remote_addr`

// refuseUnreadable refuses the lines that no request reaches, if their values can't be read. nginx
// reads them all the same.
func (im *importer) refuseUnreadable(root *directive) {
	s := scope{
		tables: &tables{importer: im},
		at:     &location{},
		vars:   map[string]model.Template{"server_name": "x", "proxy_host": "x"},
	}

	var unused []*directive
	root.walk(func(d *directive) {
		switch {
		case d.name == "set" || d.name == "auth_request_set":
			s.vars[variableName(d.arg(0))] = "x"
		case d.isTable():
			s.vars[variableName(d.args[len(d.args)-1])] = "x"
		case d.valid && d.Outcome == convert.Ignored:
			unused = append(unused, d)
		}

		for _, m := range groupName.FindAllStringSubmatch(d.name+" "+strings.Join(d.args, " "), -1) {
			s.vars[strings.ToLower(m[1])] = "x"
		}
	})

	for _, name := range append(strings.Split("123456789", ""), strings.Fields(otherVariables)...) {
		s.vars[name] = "x"
	}

	for _, d := range unused {
		if err := im.readValues(&s, d); err != nil {
			d.Refuse("%v; no request needs the line, so remove it", err)
		}
	}
}

func (im *importer) readValues(s *scope, d *directive) (err error) {
	switch d.name {
	case "allow", "deny":
		if _, ok := convert.Network(d.arg(0)); !ok && d.arg(0) != "all" {
			err = errors.New("expected an address, a network or all")
		}

	case "add_header", "proxy_set_header", "grpc_set_header":
		_, err = s.edit(d, model.Set)

	case "return":
		err = s.answer(d, &settings{}, &model.Actions{})

	case "index":
		_, err = s.expand(strings.Join(d.args, " "))

	case "if":
		_, err = s.readTest(d)

	case "location":
		_, err = (&location{directive: d}).readPath()

	case "proxy_pass":
		scheme, rest, _ := strings.Cut(strings.ToLower(d.arg(0)), "://")
		target, _, _ := strings.Cut(rest, "/")
		if strings.Contains(d.arg(0), "$") {
			_, err = s.expand(d.arg(0))
		} else if scheme != "http" && scheme != "https" {
			err = errors.New("expected http:// or https://")
		} else if !strings.HasPrefix(rest, model.UnixPrefix) && im.upstreams[target] == nil {
			_, err = newServer(target, 80)
		}
	}

	return err
}
