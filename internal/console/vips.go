package console

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/status"
)

// onVIP reports whether a client has connected to a VIP. VIPs face the site's visitors, who should not see a login
// page.
func (c *Console) onVIP(conn net.Conn) bool {
	local := addressOf(conn.LocalAddr().String()).WithZone("")
	if vips := c.vips.Load(); vips != nil && slices.Contains(*vips, local) {
		return true
	}

	return c.serviceVIPs.Load().contains(local)
}

// learnVIPs fetches the VIPs of VRRP and BGP. If the director does not answer, the previous list stays.
func (c *Console) learnVIPs(ctx context.Context) {
	if c.options.OnVIPs {
		return
	}

	routers, err := fetchList[status.RouterStatus](ctx, c, "/v1/vrrp")
	routes, bgpErr := fetchList[status.BGPRoute](ctx, c, "/v1/bgp/routes")
	if err = cmp.Or(err, bgpErr); err != nil {
		c.options.Log.Debug("Can't ask the director for its VIPs", "error", err)
		return
	}

	var vips []netip.Addr
	for i := range routers {
		vips = append(vips, routers[i].Excluded...)
		if !routers[i].IsOwner() {
			vips = append(vips, routers[i].Addresses...)
		}
	}

	for i := range routes {
		vips = append(vips, routes[i].VIP)
	}

	c.vips.Store(&vips)
	if len(vips) > 0 {
		c.explainVIPs()
	}
}

// explainVIPs logs once why the console hangs up.
func (c *Console) explainVIPs() {
	c.vipsExplained.Do(func() {
		c.options.Log.Info("The console does not answer on VIPs: use the director's own address, or start it with --on-vips")
	})
}

// errNotInDataPath means that the director has no data path that could supply a list.
var errNotInDataPath = errors.New("the data path has no such list")

// fetchList gets a list from the director. It is empty if the director is too old to have it.
func fetchList[T any](ctx context.Context, c *Console, path string) (list []T, err error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://director"+path, nil)
	if err != nil {
		return nil, err
	}

	client := http.Client{Transport: c.director, Timeout: 5 * time.Second}
	response, err := client.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()

	if response.StatusCode == http.StatusNotFound {
		return nil, nil
	}
	if response.StatusCode == http.StatusConflict {
		return nil, errNotInDataPath
	}
	if response.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("HTTP status %d", response.StatusCode)
	}

	err = json.NewDecoder(response.Body).Decode(&list)
	return list, err
}
