package survey

import (
	"context"
	"fmt"
	"net/netip"
	"strings"

	"github.com/drover-lvs/drover/internal/deploy/site"
	"github.com/drover-lvs/drover/internal/text/shell"
)

// connectScript prints each of $targets that neither accepts nor refuses a connection in two attempts.
const connectScript = `answers() {
  said=$(timeout 4 bash -c 'exec 3<>/dev/tcp/${0%:*}/${0#*:}' $1 2>&1) && return
  case $said in *refused*) ;; *) return 1 ;; esac
}
for target in $targets; do { answers $target || answers $target || echo $target; } & done
wait`

// Needed returns the TCP ports of other machines that m has to reach. It leaves out the machines that m already runs
// the site with.
func Needed(s site.Site, m site.Machine, all Machines) (targets []netip.AddrPort) {
	for _, other := range s.Machines {
		if other.Address == m.Address || all[m.Name].Applied != nil && all[other.Name].Applied != nil {
			continue
		}

		ports := []uint16{7420, 7421}
		if s.App != site.None && m.Has(site.Director) && other.Has(site.Web) {
			ports = append(ports, 80)
		}
		usesDatabase := m.Has(site.Director) || m.Has(site.Database)
		if s.App != site.None && usesDatabase && other.Has(site.Database) {
			ports = append(ports, 3306)
		}

		for _, port := range ports {
			targets = append(targets, netip.AddrPortFrom(other.Address, port))
		}
	}

	return targets
}

// Connect tries the targets from the machine, and stores in Blocked the targets that a firewall hides. It can't tell a
// firewall that refuses connections from a port on which nothing listens yet.
func (f *Facts) Connect(ctx context.Context, sh Shell, targets []netip.AddrPort) error {
	if len(targets) == 0 {
		return nil
	}

	text, err := sh.Output(ctx, "targets="+shell.Quote(strings.Trim(fmt.Sprint(targets), "[]"))+"\n"+connectScript)
	if err != nil {
		return fmt.Errorf("try the other machines' ports: %w", err)
	}

	for _, target := range targets {
		if strings.Contains("\n"+text, "\n"+target.String()+"\n") {
			f.Blocked = append(f.Blocked, target)
		}
	}

	return nil
}

// firewall reports the first machine that can't reach this one.
func (c *checker) firewall() {
	for _, other := range c.site.Machines {
		var ports []string
		for _, target := range c.all[other.Name].Blocked {
			if target.Addr() == c.Address {
				ports = append(ports, fmt.Sprint(target.Port()))
			}
		}

		if len(ports) > 0 {
			c.stop("firewall", "%s can't reach its TCP port %s. Allow all traffic between the machines, in the firewalls of both.",
				other.Name, strings.Join(ports, ", "))
			return
		}
	}
}
