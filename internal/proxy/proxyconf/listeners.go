package proxyconf

import (
	"net"
	"reflect"
	"strings"

	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/route"
)

// checkListeners checks that the sites agree on each address, and that all addresses can be bound together.
func (f *file) checkListeners() {
	type use struct {
		model.Listener
		at          syntax.Position
		certificate bool
	}
	var all []*use
	byAddress := map[string]*use{}
	for i := range f.Sites {
		s := &f.Sites[i]
		for _, l := range s.Listen {
			first := byAddress[l.Address]
			if first == nil {
				first = &use{Listener: l, at: s.At}
				byAddress[l.Address], all = first, append(all, first)
			} else if !reflect.DeepEqual(first.Listener, l) {
				f.errorf(s.At, "site", "listen %s: tls and accept_proxy must be as in the site at %s", l.Address, route.Place(first.at, s.At))
			}
			first.certificate = first.certificate || len(s.Certificates) > 0
		}
	}
	for _, u := range all {
		if u.TLS && !u.certificate {
			f.errorf(u.at, "site", "listen %s has tls, but none of its sites has a certificate", u.Address)
		}
		host, port, _ := net.SplitHostPort(u.Address)
		if wide := byAddress[":"+port]; wide != nil && host != "" && port != "0" {
			f.errorf(u.at, "site", "listen %s: the site at %s has this port on all addresses: write both alike", u.Address, route.Place(wide.at, u.at))
		}
	}
}

func (p *printer) listeners(s *model.Site) {
	if !reflect.DeepEqual(s.Listen, defaultListeners(s)) {
		for _, l := range s.Listen {
			words := appendIf([]string{strings.TrimPrefix(l.Address, ":")}, l.TLS, "tls")
			words = appendIf(words, !l.TLS && tlsByDefault(s, l.Address), "plain")
			words = appendIf(words, len(l.AcceptProxy) > 0, "accept_proxy")
			p.line("listen", append(words, networkWords(l.AcceptProxy)...)...)
		}
	}
}
