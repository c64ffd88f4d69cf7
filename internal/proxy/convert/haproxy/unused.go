package haproxy

import (
	"errors"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/proxy/convert"
)

// otherFetches are common in ACLs that no rule uses, and have no translation or not always one.
const otherFetches = "nbsrv srv_is_up connslots queue be_conn fe_conn status dst dst_port ssl_c_used ssl_c_verify req.payload req.ssl_ver req_ssl_ver res.hdr"

// refuseUnreadable refuses the lines that no request reaches, if they can't be read. HAProxy reads them all the same.
func (im *importer) refuseUnreadable(p *proxy) {
	s := scope{importer: im, proxy: p, frontend: newFrontend(p)}
	for _, l := range p.all() {
		if l.Outcome != "" && l != p.fallback || l.err != nil {
			continue
		}

		var err error
		scratch := *l
		scratch.Line = &convert.Line{}

		isDefaultBackend := l == p.fallback && (p.kind() != "backend" || l.section == p.section)
		switch _, isStep := phaseOf[l.word(0)]; {
		case l.word(0) == "acl":
			if name, _, _ := strings.Cut(l.word(2), "("); !has(otherFetches, name) {
				_, err = s.test(l.words[2:])
			}
		case l.is("server server-template"):
			_, err = im.readServer(&scratch, slices.Concat(p.template, l.serverOptions()), 1)
		case isDefaultBackend && im.backends[l.word(1)] == nil:
			l.Refuse("no backend has the name %q", l.word(1))
		case isStep:
			s.step(&scratch, phaseOf[l.word(0)], nil)
			if scratch.Outcome == convert.Refused {
				err = errors.New(scratch.Reason)
			}
		}

		if err != nil {
			l.Refuse("%v; no request needs the line, so remove it", err)
		}
	}
}
