package haproxy

import (
	"errors"
	"slices"

	"github.com/drover-lvs/drover/internal/proxy/convert"
)

// refuseUnreadable refuses the lines that no request reaches, if they can't be read. HAProxy reads them all the same.
func (im *importer) refuseUnreadable(p *proxy) {
	s := scope{im, p, &frontend{}, false}
	for _, l := range p.all() {
		if l.Outcome != "" && l != p.fallback || l.err != nil {
			continue
		}
		var err error
		scratch := *l
		scratch.Line = &convert.Line{}
		switch _, isStep := phaseOf[l.word(0)]; {
		case l.word(0) == "acl":
			_, err = s.test(l.words[2:])
		case l.word(0) == "server":
			_, err = im.readServer(&scratch, slices.Concat(p.template, l.words[3:]), 1)
		case l == p.fallback && (p.kind() != "backend" || l.section == p.section) && im.backends[l.word(1)] == nil:
			l.Refuse("no backend has the name %q", l.word(1))
		case isStep:
			if s.step(&scratch, requesting, nil); scratch.Outcome == convert.Refused {
				err = errors.New(scratch.Reason)
			}
		}
		if err != nil {
			l.Refuse("%v; no request needs the line, so remove it", err)
		}
	}
}
