package proxyconf

import (
	"errors"

	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/config/parts/discoverconf"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/proxy/model"
)

// A discover is a discover block that is being read. Its real_server is the proxy's, and the
// director's code reads the rest.
type discover struct {
	block  syntax.Statement
	server server
}

var discoverTable = keyword.Table[server]{{Name: "real_server", Read: func(s *server, l *line) error {
	if l.HasValue() {
		port, err := l.Number(1, 65535)
		if err != nil {
			return errors.New("expected only a port, or nothing: the address is that of each found server")
		}
		s.Port = uint16(port)
	}

	s.At = l.Statement().At
	keyword.ReadBlock(l, serverTable, s)
	return nil
}}}

func readDiscover(p *pool, l *line) error {
	if l.HasValue() {
		return errors.New("expected no name: the block has that of its pool")
	} else if !l.Statement().HasBlock {
		return errNoBlock
	}

	p.discover = &discover{block: *l.Statement(), server: server{Server: NewServer("", 0)}}
	return nil
}

// finishDiscover reads the pool's discover block, once the pool's defaults are known.
func (f *file) finishDiscover(p *pool) {
	d := p.discover
	before := len(f.findings)

	var own []syntax.Statement
	for _, s := range d.block.Block {
		if s.Keyword() == "real_server" {
			own = append(own, s)
		}
	}

	f.findings = append(f.findings, discoverTable.Read(&d.server, own)...)
	f.finishServer(p, &d.server)

	settings, findings := discoverconf.ReadInPool(p.Name, &d.block, d.server.Port, d.server.Checks)
	if !hasErrors(f.findings[before:]) { // else the checks may be missing for a reason that is reported
		f.findings = append(f.findings, findings...)
	}

	p.Discover = &model.Discover{Settings: settings, Server: d.server.Server}
}
