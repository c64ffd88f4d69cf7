package proxy

import (
	"cmp"
	"context"
	"time"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/slots"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

const (
	defaultConnections = 20_000
	spareFiles         = 256       // for listeners, checks, logs and pages
	baseMemory         = 64 << 20  // bytes
	siteMemory         = 12 << 10  // bytes, with its share of garbage
	connectionMemory   = 40 << 10  // bytes, besides the request's header
	uploadMemory       = 16 << 10  // bytes of unread HTTP/2 uploads, for each allowed connection
	minUploadMemory    = 128 << 20 // bytes for all connections
)

// setLimits sets the limits on connections and memory.
func (p *Proxy) setLimits(c *model.Config) {
	connections := cmp.Or(c.MaxConnections, defaultConnections)
	var files unix.Rlimit
	if unix.Getrlimit(unix.RLIMIT_NOFILE, &files) == nil {
		limit := int(min(files.Cur, 1<<30))
		slots.SetFileLimit(limit)

		// Each client may need a connection to a server too.
		if possible := max(limit-spareFiles, 32) / 2; possible < connections {
			connections = possible
			if c.MaxConnections > 0 {
				p.options.Log.Warn("max_connections is lowered to fit the limit on open files: raise ulimit -n",
					"connections", possible)
			}
		}
	}

	uploads := max(minUploadMemory, int64(connections)*uploadMemory)
	p.uploads.SetLimit(uploads)
	p.clients.SetLimit(connections)

	if p.options.Pacer != nil {
		p.options.Pacer.sites.Store(int64(len(c.Sites)))
	}
	if p.options.LimitMemory != nil {
		sites := int64(len(c.Sites)) * siteMemory
		clients := int64(connections) * int64(connectionMemory+c.MaxHeader)
		p.options.LimitMemory(baseMemory + sites + c.CacheSize*3/2 + c.Buffers.Memory + clients + uploads)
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
