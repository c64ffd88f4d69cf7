package proxycmd

import (
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/proxyconf"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

// quickPool is the name of the pool that --to makes.
const quickPool = "default"

var dnsName = lazy.Compile(`^([A-Za-z0-9_-]{1,63}\.)*[A-Za-z0-9_-]*[A-Za-z][A-Za-z0-9_-]*\.?$`)

// quickProxy returns the configuration that --listen and --to stand for.
func quickProxy(listen string, to []string) (*model.Config, error) {
	if listen == "" || len(to) == 0 {
		return nil, usage.Errorf("expected both --listen [HOST:]PORT and --to HOST:PORT,...")
	}

	address := listen
	if !strings.Contains(address, ":") {
		address = ":" + address
	}

	listenHost, listenPort, ok := hostAndPort(address)
	if !ok {
		return nil, usage.Errorf("--listen %q: expected [HOST:]PORT, such as 127.0.0.1:8080", listen)
	}

	pool := proxyconf.NewPool(quickPool)
	for _, server := range to {
		host, port, ok := hostAndPort(strings.TrimSpace(server))
		if !ok || host == "" || port == 0 {
			return nil, usage.Errorf("--to %q: expected HOST:PORT, such as 192.0.2.11:80 or [2001:db8::11]:80", server)
		}
		isLoopback := slices.Contains([]string{"localhost", "127.0.0.1", "::1"}, host)
		isOwnHost := host == listenHost || listenHost == "" && isLoopback
		if port == listenPort && isOwnHost {
			return nil, usage.Errorf("--to %q: expected a server, and this is the proxy's own address", server)
		}

		pool.Servers = append(pool.Servers, proxyconf.NewServer(host, port))
	}

	c := proxyconf.NewConfig()
	c.Pools = []model.Pool{pool}
	c.Sites = []model.Site{{
		Hosts:   []string{"*"},
		Listen:  []model.Listener{{Address: address}},
		Default: model.Actions{Pool: quickPool},
	}}

	return c, nil
}

// hostAndPort splits an address whose host is empty, an IP address or a DNS name.
func hostAndPort(address string) (host string, port uint16, ok bool) {
	host, digits, err := net.SplitHostPort(address)
	if err != nil {
		return "", 0, false
	}

	n, err := strconv.ParseUint(digits, 10, 16)
	_, notIP := netip.ParseAddr(host)
	validHost := host == "" || notIP == nil || dnsName.MatchString(host)
	return host, uint16(n), err == nil && validHost
}
