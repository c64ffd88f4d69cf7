package explain

import (
	"cmp"
	"fmt"
	"net"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/route"
)

// chooseListener returns the address that a request arrives at. A URL without a port may also mean
// another port with its scheme, because a director in front may change the port.
func chooseListener(c *model.Config, table *route.Table, r *route.Request) (string, error) {
	_, typed, _ := net.SplitHostPort(r.Host)
	var all []string
	best := ""
	bestScore := 0
	for i := range c.Sites {
		for _, l := range c.Sites[i].Listen {
			if slices.Contains(all, l.Address) {
				continue
			}

			all = append(all, l.Address)
			if r.Listener == l.Address || ":"+r.Listener == l.Address {
				return l.Address, nil
			}

			host, port, _ := net.SplitHostPort(l.Address)
			otherScheme := l.TLS != (r.Scheme == "https")
			otherPort := typed != "" && typed != port
			if r.Listener != "" || otherScheme || otherPort {
				continue
			}

			score := 0
			for _, better := range []bool{port == cmp.Or(typed, usualPorts[r.Scheme]), host == route.HostName(r.Host), table.Site(l.Address, r.Host) != nil, true} {
				score *= 2
				if better {
					score++
				}
			}

			if score > bestScore {
				best = l.Address
				bestScore = score
			}
		}
	}

	if best == "" {
		return "", fmt.Errorf("no site listens for %s: choose with --listen from %s",
			cmp.Or(r.Listener, r.Scheme+"://"+r.Host), strings.Join(all, " "))
	}

	return best, nil
}

var usualPorts = map[string]string{"http": "80", "https": "443"}
