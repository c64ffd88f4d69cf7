package checker

import (
	"context"
	"net/netip"
)

// NewVIPs returns the addresses that checks avoid as their source. The map says for each whether
// real servers have it too.
func NewVIPs(onServers map[netip.Addr]bool) *VIPs {
	v := &VIPs{}
	v.set(onServers)
	return v
}

// Once runs one probe of a check, without retries. vips may be nil. The result means nothing if ctx has ended.
func Once(ctx context.Context, c Check, vips *VIPs) Result {
	c.VIPs = vips
	return runProbe(ctx, newProber(&c))
}
