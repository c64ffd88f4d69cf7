package console

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/internal/proxy"
	"github.com/drover-lvs/drover/internal/proxy/traffic"
)

// proxyTimeout is how long a layer-7 proxy may take to answer.
const proxyTimeout = 10 * time.Second

// siteRoutes returns the routes for the layer-7 proxies of this machine. They need no director.
func (c *Console) siteRoutes() []control.Route {
	return []control.Route{
		control.Typed(control.Op{
			Pattern: "GET /console/proxies",
			Name:    "listProxies",
			Role:    control.Reader,
			Summary: "List this machine's layer-7 proxies, with their problems and rates",
		}, func(ctx context.Context, _ control.None) ([]*proxy.Summary, error) {
			return proxy.Summaries(ctx, c.proxies()), nil
		}),
		control.Typed(control.Op{
			Pattern: "GET /console/proxy",
			Name:    "getProxy",
			Role:    control.Reader,
			Summary: "Show a proxy's pools, and the statistics of its sites",
		}, c.getProxy),
		control.Typed(control.Op{
			Pattern: "PUT /console/proxy/override",
			Name:    "setProxyOverride",
			Role:    control.Operator,
			Summary: "Set or clear the override of a server in a proxy's pool",
		}, c.setProxyOverride),
	}
}

func (c *Console) proxies() []*proxy.Client {
	if c.options.Proxies == nil {
		return nil
	}
	return c.options.Proxies()
}

// withProxy calls do with a client of the named proxy. It tries each socket of that name, because some may be stale.
func (c *Console) withProxy(ctx context.Context, name string, do func(context.Context, *proxy.Client) error) error {
	ctx, cancel := context.WithTimeout(ctx, proxyTimeout)
	defer cancel()

	for _, client := range c.proxies() {
		if client.Name != name {
			continue
		}

		switch err := do(ctx, client); {
		case errors.Is(err, proxy.ErrNotRunning):
		case err == nil || errors.As(err, new(*control.Error)):
			return err
		case errors.Is(err, fs.ErrPermission):
			return refusal(http.StatusServiceUnavailable, "proxy_closed", fmt.Sprintf("the proxy %s does not let the console in: add api_user to its drover block", name))
		default:
			return refusal(http.StatusServiceUnavailable, "proxy_down", fmt.Sprintf("the proxy %s does not answer: %v", name, err))
		}
	}

	return control.NotFound("proxy", "no proxy named %q is running on this machine", name)
}

type proxyQuery struct {
	Proxy string `json:"proxy"`
	traffic.Query
}

// A ProxyView is all that the Sites screen shows of one proxy.
type ProxyView struct {
	Status  proxy.Status   `json:"status"`
	Traffic traffic.Report `json:"traffic"`
}

func (c *Console) getProxy(ctx context.Context, q proxyQuery) (view *ProxyView, err error) {
	err = c.withProxy(ctx, q.Proxy, func(ctx context.Context, client *proxy.Client) error {
		s, err := client.Status(ctx)
		if err != nil {
			return err
		}

		r, err := client.Sites(ctx, q.Query)
		if err == nil {
			view = &ProxyView{*s, *r}
		}

		return err
	})

	return view, err
}

// A ProxyOverride changes a server of the named proxy. Its virtual_server is the name of a pool.
type ProxyOverride struct {
	Proxy string `json:"proxy"`
	proxy.OverrideRequest
}

// setProxyOverride acts on behalf of the user, so the proxy's api_user line limits the role, and
// its audit names the user.
func (c *Console) setProxyOverride(ctx context.Context, r ProxyOverride) (servers []status.ServerID, err error) {
	err = c.withProxy(ctx, r.Proxy, func(ctx context.Context, client *proxy.Client) (err error) {
		servers, err = client.Override(control.OnBehalf(ctx, control.CallerOf(ctx)), r.OverrideRequest)
		return err
	})
	if err == nil {
		control.Did(ctx, "changed the override of %s in proxy %s", r.RealServer, r.Proxy)
	}

	return servers, err
}
