package report

import (
	"context"
	"os"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/proxy"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

const (
	proxyInterval = 2 * time.Second
	// proxyFaults bounds the problems of one proxy in a report. The worst come first.
	proxyFaults = 10
)

// watchProxies asks this machine's layer-7 proxies for their summaries until ctx ends. So a proxy
// that hangs delays no report.
func (p *part) watchProxies(ctx context.Context) {
	places := proxy.Places{Getenv: os.Getenv, UID: os.Geteuid()}
	for pause := time.Duration(0); sleep.For(ctx, pause) == nil; pause = proxyInterval {
		summaries := proxy.Summaries(ctx, places.Find())
		if ctx.Err() == nil {
			p.proxies.Store(&summaries)
		}
	}
}

func (r *draft) addProxies(summaries []*proxy.Summary) {
	for _, s := range summaries {
		if s.Error == "" && len(r.Proxies) < status.MaxProxies {
			r.Proxies = append(r.Proxies, s.ProxySummary)
		}

		for _, p := range s.Problems[:min(len(s.Problems), proxyFaults)] {
			if p.Cause == "" {
				r.fault(p.Code, p.What, p.Values)
			}
		}
	}
}
