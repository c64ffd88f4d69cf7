package proxy

import (
	"cmp"
	"context"
	"time"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

const (
	defaultConnections = 20_000
	spareFiles         = 256      // for listeners, checks, logs and pages
	baseMemory         = 64 << 20 // bytes
	siteMemory         = 12 << 10 // bytes, with its share of garbage
	connectionMemory   = 40 << 10 // bytes, besides the request's header
)

// setLimits sets the limits on connections and memory.
func (p *Proxy) setLimits(c *model.Config) {
	connections := cmp.Or(c.MaxConnections, defaultConnections)
	var files unix.Rlimit
	if unix.Getrlimit(unix.RLIMIT_NOFILE, &files) == nil {
		// Each client may need a connection to a server too.
		if possible := max(int(min(files.Cur, 1<<30))-spareFiles, 32) / 2; possible < connections {
			connections = possible
			if c.MaxConnections > 0 {
				p.options.Log.Warn("max_connections is lowered to fit the limit on open files: raise ulimit -n",
					"connections", possible)
			}
		}
	}

	p.clients.SetLimit(connections)
	if p.options.Pacer != nil {
		p.options.Pacer.sites.Store(int64(len(c.Sites)))
	}
	if p.options.LimitMemory != nil {
		p.options.LimitMemory(baseMemory + int64(len(c.Sites))*siteMemory + c.CacheSize*3/2 + c.Buffers.Memory + int64(connections)*int64(connectionMemory+c.MaxHeader))
	}
}

// waitForClients waits until no connection is open or lingers, or ctx ends.
func (p *Proxy) waitForClients(ctx context.Context) {
	for p.clients.Status(time.Now()).Open > 0 || p.lingering.Load() > 0 {
		if sleep.For(ctx, 20*time.Millisecond) != nil {
			return
		}
	}
}
