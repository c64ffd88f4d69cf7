package proxy

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strconv"
	"time"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/internal/proxy/forward"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/route"
	"github.com/drover-lvs/drover/internal/proxy/traffic"
)

const (
	getSites = "GET /v1/sites"
	// lossShownFor is how long lost lines of the access log stay a problem.
	lossShownFor = 10 * time.Minute
)

func (p *Proxy) observe(r *forward.Record) {
	p.meter.Observe(r)
	p.accessLog.Observe(r)
}

func openAccessLog(settings model.AccessLog) (*traffic.File, error) {
	f, err := traffic.Open(settings)
	if errors.Is(err, fs.ErrPermission) || errors.Is(err, fs.ErrNotExist) || errors.Is(err, unix.EROFS) {
		return nil, fmt.Errorf("access_log: %w: expected a folder in which the proxy may write, such as /var/log/drover-proxy", err)
	} else if err != nil {
		return nil, fmt.Errorf("access_log: %w", err)
	}

	return f, nil
}

// ReopenLog opens the access log again. If that fails, it logs the error, and the old file stays in use.
func (p *Proxy) ReopenLog() {
	p.changing.Lock()
	defer p.changing.Unlock()

	if p.ended {
		return
	}

	if f, err := openAccessLog(p.currentFacts().config.AccessLog); err != nil {
		p.options.Log.Error("can't reopen the access log", "error", err)
	} else {
		p.accessLog.Set(f)
	}
}

// forgetServers drops the counters of servers that have left their pools.
func (p *Proxy) forgetServers(s *Status) {
	current := map[traffic.Server]bool{}
	for i := range s.Pools {
		pool := &s.Pools[i]
		for j := range pool.Servers {
			current[traffic.Server{Pool: pool.Name, Address: pool.Servers[j].Name}] = true
		}

		if pool.Sorry != nil {
			current[traffic.Server{Pool: pool.Name, Address: pool.Sorry.Name}] = true
		}
	}

	p.meter.KeepServers(current)
}

var symptomCodes = map[traffic.Symptom]status.Code{
	traffic.ServerErrors: problem.ProxySiteFailing,
	traffic.Masked:       problem.ProxySiteMasked,
	traffic.Unanswered:   problem.ProxySiteUnanswered,
	traffic.Cut:          problem.ProxySiteCut,
}

// judgeTraffic must run after judgePools, because a pool's problem may be the cause of a site's.
func judgeTraffic(s *Status, _ *facts) {
	causes := map[string]string{}
	for _, p := range s.problems {
		if p.Level == status.Critical && p.Values["pool"] != "" {
			causes[p.Values["pool"]] = p.What
		}
	}

	for _, failure := range s.failures {
		s.add(symptomCodes[failure.Symptom], time.Time{}, status.Values{
			"site":     failure.Site,
			"errors":   strconv.FormatUint(failure.Errors, 10),
			"requests": strconv.FormatUint(failure.Requests, 10),
		})

		s.problems[len(s.problems)-1].Cause = causes[failure.Pool]
	}

	if s.At.Sub(s.AccessLog.LastLost) < lossShownFor {
		s.add(problem.ProxyLogLost, time.Time{}, status.Values{
			"count":  strconv.FormatUint(s.AccessLog.Lost, 10),
			"reason": s.AccessLog.Reason,
		})
	}
}

// getSites accepts any name of a site, and reports it under its first.
func (p *Proxy) getSites(_ context.Context, q traffic.Query) (*traffic.Report, error) {
	if r := p.meter.Report(time.Now(), q); r != nil {
		return r, nil
	}

	for _, site := range p.currentFacts().config.Sites {
		if slices.Contains(site.Hosts, route.ASCIIHost(q.Site)) {
			if r := p.meter.Report(time.Now(), traffic.Query{Site: site.Hosts[0]}); r != nil {
				return r, nil
			}
		}
	}

	return nil, control.NotFound("site", `there is no site %q: "drover proxy sites" lists them`, q.Site)
}

// Sites returns the statistics of one site, or of all.
func (c *Client) Sites(ctx context.Context, q traffic.Query) (r *traffic.Report, err error) {
	err = c.Call(ctx, getSites, q, &r)
	return r, err
}
