package proxyconf

import (
	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/proxy/model"
)

var cacheRows = keyword.Table[block]{
	{
		Name: "cache", Values: "[TIME|off]", Read: readCache,
		Help: "Keeps the responses that the server marks as cacheable. TIME is the lifetime of those that state none: see [the cache](#the-cache)",
	},
}

func readCache(b *block, l *line) (err error) {
	c := &model.Cache{}
	if on, notSwitch := l.Switch(); notSwitch == nil {
		c.Off = !on
	} else {
		c.TTL, err = l.Duration()
	}
	b.Actions.Cache = c
	return err
}

func (p *printer) cache(c *model.Cache) {
	if c != nil {
		p.line("cache", appendIf(appendIf(nil, c.Off, "off"), !c.Off && c.TTL != 0, formatDuration(c.TTL))...)
	}
}
