package proxy

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/user"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/internal/proxy/traffic"
)

const (
	getSummary = "GET /v1/summary"
	// summaryTimeout is how long a proxy may take to send its summary.
	summaryTimeout = 5 * time.Second
	reloadTimeout  = time.Minute
)

// A Summary is what the agent and the console ask of a proxy every few seconds. It stays small with
// any number of sites.
type Summary struct {
	status.ProxySummary
	Config   string           `json:"config,omitempty"` // the file; absent if flags configure the proxy
	Problems []status.Problem `json:"problems"`
	Error    string           `json:"error,omitempty"` // why the proxy has not answered; the rates are unknown then
	// Clients says whether the proxy has had a client in the last five minutes. Drover 0.4.0 leaves it out.
	Clients status.Clients `json:"clients,omitempty" jsonschema:"enum=seen,enum=none"`
}

func (p *Proxy) getSummary(context.Context, control.None) (Summary, error) {
	s := p.Status()
	summary := Summary{Config: s.Config, Problems: s.Verdict.Problems, Clients: s.Verdict.Clients}
	summary.Name = s.Name
	summary.Recent = s.Recent
	summary.Sites, summary.MoreSites = p.meter.Sites(s.At, traffic.Query{}, status.MaxProxySites)
	return summary, nil
}

// Summary returns the proxy's summary, or nil if it is not running. If it runs and doesn't answer, that is its problem.
func (c *Client) Summary(ctx context.Context) *Summary {
	ctx, cancel := context.WithTimeout(ctx, summaryTimeout)
	defer cancel()

	s := &Summary{}
	if err := c.Call(ctx, getSummary, nil, s); errors.Is(err, ErrNotRunning) {
		return nil
	} else if err != nil {
		values := status.Values{"name": c.Name, "reason": err.Error()}
		values["machine"], _ = os.Hostname() // it only labels the advice
		code := problem.ProxyUnreachable
		if errors.Is(err, os.ErrPermission) {
			code = problem.ProxyClosed
			values["user"] = userName()
		}

		s = &Summary{Error: err.Error(), Problems: []status.Problem{problem.Describe(code, time.Time{}, values)}}
		s.Sites = []status.SiteRates{}
	}

	s.Name = c.Name
	return s
}

func userName() string {
	id := strconv.Itoa(os.Geteuid())
	if u, err := user.LookupId(id); err == nil {
		return u.Username
	}
	return id
}

// Summaries queries all proxies at once, and returns the summaries of the running proxies.
func Summaries(ctx context.Context, clients []*Client) []*Summary {
	all := make([]*Summary, len(clients))
	var asking sync.WaitGroup
	for i, c := range clients {
		asking.Go(func() { all[i] = c.Summary(ctx) })
	}

	asking.Wait()
	return slices.DeleteFunc(all, func(s *Summary) bool { return s == nil })
}

// ReloadReaders reloads the proxies whose configuration is the given file, and returns their
// refusals. It skips a proxy that doesn't say which file it reads, so that one that hangs can't
// block every change. Its verdict shows that it hangs.
func ReloadReaders(ctx context.Context, clients []*Client, file string) (refused error) {
	ctx, cancel := context.WithTimeout(ctx, reloadTimeout)
	defer cancel()

	ours, err := os.Stat(file)
	if err != nil {
		return err
	}

	for _, c := range clients {
		s := c.Summary(ctx)
		if s == nil {
			continue
		}

		if theirs, err := os.Stat(s.Config); err != nil || !os.SameFile(ours, theirs) {
			continue
		}

		if _, err := c.Reload(ctx); err != nil && !errors.Is(err, ErrNotRunning) {
			refused = errors.Join(refused, fmt.Errorf("proxy %s refuses the file: %w", c.Name, err))
		}
	}

	return refused
}
