package proxyconf

import (
	"errors"
	"math"
	"time"

	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/proxy/model"
)

var reuseRow = keyword.OptionalBlock("reuse", "off|{ ... }", "How connections to the servers are kept for later requests. With `off`, each request has its own", reuseTable,
	func(p *pool, l *line) (*model.Reuse, error) {
		on, err := l.Switch()
		p.Reuse.Off = !on
		if err != nil || l.HasValue() == l.Statement().HasBlock {
			return nil, errors.New("expected off, or a block { ... }")
		}
		return &p.Reuse, nil
	}, nil)

var reuseTable = strict(keyword.Table[model.Reuse]{
	keyword.Of("idle_timeout", "TIME", "How long a connection may be idle. Keep it below the servers' own time, or a POST may meet a closing connection. Default: 4s, and 30s for http2", timeout,
		func(r *model.Reuse) *time.Duration { return &r.IdleTimeout }),
	keyword.Number("max_idle", "NUMBER", "How many connections to one server may be idle. Default: 1024", 1, 1<<16, func(r *model.Reuse) *int {
		return &r.MaxIdle
	}),
	keyword.Number("max_requests", "NUMBER", "How many requests a connection carries; not for http2. Default: no limit", 1, math.MaxInt32,
		func(r *model.Reuse) *int { return &r.MaxRequests }),
	keyword.Switch("per_client", "A connection to a server carries only the requests of one client's connection; not for http2", func(r *model.Reuse) *bool {
		return &r.PerClient
	}),
})

func (p *printer) reuse(r model.Reuse) {
	if r.Off {
		p.line("reuse", "off")
		return
	}

	p.optionalBlock("reuse", func() {
		p.duration("idle_timeout", r.IdleTimeout, 0)
		p.number("max_idle", r.MaxIdle, 0)
		p.number("max_requests", r.MaxRequests, 0)
		p.lineIf(r.PerClient, "per_client")
	})
}
