package haproxy

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/route"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

var locationPrefix = lazy.Compile(`^replace-header (?i:location) \^((?:https?:)?/(?:[\w/:-]|\\?\.)*)\(\.\*\)\$? ([\w/:.-]+)\\1$`)

// oneLine has the response headers that are no lists. HAProxy replaces in each line of a header,
// and a map sees all as one.
const oneLine = `location content-location content-type content-disposition etag expires last-modified refresh retry-after server
	access-control-allow-origin x-frame-options`

// editResponse translates a change of a response header.
func (s scope) editResponse(st *step, verb string, args []string) (err error) {
	m := locationPrefix.FindStringSubmatch(verb + " " + strings.Join(args, " "))
	if m != nil && s.editors("location") == 1 {
		st.actions.Locations = []model.Prefix{{From: strings.ReplaceAll(m[1], `\`, ""), To: m[2]}}
		return nil
	}

	name := strings.ToLower(at(args, 0))
	if !has(oneLine, name) &&
		(strings.HasPrefix(verb, "replace-") || strings.Contains(strings.ToLower(at(args, 1)), "hdr("+name+")")) {
		return errors.New("the proxy can't change each line of a response header that may have several")
	}

	s.fromServer = st.is("http-response")
	st.actions.ResponseHeaders, err = s.edit(verb, args)
	return err
}

// editors returns the most rules that may change a header of one response: the frontend's rules plus
// one backend's rules.
func (s scope) editors(name string) int {
	count := func(p *proxy) (n int) {
		for _, l := range p.rules[responding] {
			if strings.EqualFold(l.word(2), name) ||
				l.is("rsp*") && strings.Contains(strings.ToLower(l.word(1)), strings.ToLower(name)) {
				n++
			}
		}

		return n
	}

	most := 0
	for _, b := range s.backends {
		if b != s.own && (s.proxy == s.own || s.proxy == b) {
			most = max(most, count(b))
		}
	}

	return count(s.own) + most
}

// responseHeader returns the value of a response header.
func (s scope) responseHeader(name string) (model.Template, error) {
	if strings.EqualFold(name, "Set-Cookie") || s.editors(name) > 1 {
		return "", errors.New("the proxy can't read Set-Cookie, or a header that several rules change")
	}
	return model.Template("{response." + name + "}"), nil
}

// serverName returns the name that the backend has for the server of a response. The proxy knows
// only that server's address.
func (s scope) serverName() (model.Template, error) {
	if s.proxy == s.own && (s.serverAt == nil || s.last("use_backend default_backend") != nil) {
		return "", errors.New("for the server's name, move the rule into each backend")
	} else if s.last("http-request+cache-use") != nil || s.own.last("http-request+cache-use") != nil {
		return "", errors.New("a response from the cache has no server's name")
	}

	var cases []model.Case
	for _, l := range s.serverAt {
		sv, err := s.locate(l, s.port)
		if err != nil {
			return "", err
		}

		pattern := route.QuoteGlob(sv.Address())
		port := fmt.Sprint(":", sv.Port)
		if addr, err := netip.ParseAddr(sv.Host); err == nil {
			pattern = route.QuoteGlob(netip.AddrPortFrom(addr.Unmap(), sv.Port).String())
		} else if sv.Socket == "" {
			pattern = "*" + port
		}

		if l.is("server-template") || slices.ContainsFunc(cases, func(c model.Case) bool {
			return c.Pattern == pattern ||
				strings.HasSuffix(c.Pattern, port) && (c.Pattern[0] == '*' || pattern[0] == '*')
		}) {
			return "", errors.New("for the server's name, expected that each server has an IP address or a port of its own")
		}

		cases = append(cases, model.Case{Pattern: pattern, Value: route.QuoteTemplate(l.word(1))})
	}

	return s.newMap("{server}", "", cases...), nil
}
