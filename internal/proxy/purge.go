package proxy

import (
	"cmp"
	"context"

	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/internal/proxy/cache"
)

const postPurge = "POST /v1/purge"

// Purged is the result of a purge.
type Purged struct {
	Responses int `json:"responses"` // that were removed
}

func (p *Proxy) postPurge(ctx context.Context, f cache.Filter) (Purged, error) {
	n, err := p.handler.Cache().Purge(f)
	if err != nil {
		return Purged{}, control.Invalid("url", "%v", err)
	}
	control.Did(ctx, "purged %s from the cache", cmp.Or(f.URL, f.Prefix, f.Site, "all"))
	return Purged{n}, nil
}

// Purge removes responses from the proxy's cache.
func (c *Client) Purge(ctx context.Context, f cache.Filter) (purged Purged, err error) {
	err = c.Call(ctx, postPurge, f, &purged)
	return purged, err
}
