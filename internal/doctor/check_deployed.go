package doctor

import (
	"encoding/json"
	"fmt"
	"net/netip"
	"os"
	"slices"
	"strings"

	"go4.org/netipx"

	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/lvs"
)

// deployRecord is where "drover deploy" stores the site that it has set up.
const deployRecord = "/var/lib/drover/deploy/applied.json"

// A deployment is what the doctor needs of that record. It is zero on a machine without one.
type deployment struct {
	VIP, WriterVIP, ReaderVIP netip.Addr
	Closed                    bool
}

func readDeployment(file string) (d deployment) {
	if text, err := os.ReadFile(file); err == nil {
		_ = json.Unmarshal(text, &d) // deploy itself stops at a damaged record
	}
	return d
}

func (d deployment) isDatabase(k lvs.ServiceKey) bool {
	return k.Addr.Port() == 3306 && (k.Addr.Addr() == d.WriterVIP || k.Addr.Addr() == d.ReaderVIP)
}

// examineDeployed returns a problem if visitors reach more of a deployed site than it publishes. It
// tries the VIPs that this host holds with accepts, and judges the others by the configuration.
func (f *Facts) examineDeployed(accepts func(netip.Addr) (bool, error)) ([]status.Problem, error) {
	d := f.deployed
	if _, directs := f.vips[d.VIP]; !d.VIP.IsValid() || !directs || f.Config == nil {
		return nil, nil
	}

	open, err := f.openDatabases()
	if err != nil {
		return nil, fmt.Errorf("read the access rules: %w", err)
	}

	var vips, ports []string
	for _, vip := range []netip.Addr{d.VIP, d.WriterVIP, d.ReaderVIP} {
		reached := vip.IsValid() && !f.Config.VRRP.Filters(vip)
		if !reached && f.Host.announces(vip) != "" {
			if reached, err = accepts(vip); err != nil {
				return nil, fmt.Errorf("probe %v: %w", vip, err)
			}
		}

		if reached {
			vips = append(vips, vip.String())
			ports = append(ports, listeners("/proc/thread-self/net", vip)...)
		}
	}

	slices.Sort(ports)
	if len(vips) > 0 {
		open = append(open, fmt.Sprintf("%s (%s)", strings.Join(vips, ", "), strings.Join(slices.Compact(ports), "; ")))
	}
	if len(open) == 0 {
		return nil, nil
	}

	code := problem.SiteOpen
	if d.Closed {
		code = problem.SiteNotClosed
	}

	return []status.Problem{f.describe(code, status.Values{"ports": strings.Join(open, " and ")})}, nil
}

// openDatabases returns the database's services that take clients whom no allow line names. On
// ip_vs, those lines are part of the rules of no_accept, which the caller tries.
func (f *Facts) openDatabases() (open []string, err error) {
	var rules []lvs.AccessRule
	if f.Access != nil {
		if rules, err = f.Access(); err != nil {
			return nil, err
		}
	}

	for i := range f.Config.VirtualServers {
		v := &f.Config.VirtualServers[i]
		for _, k := range v.Services {
			if !f.deployed.isDatabase(k) {
				continue
			}

			if !v.Restricted || !f.IPVS && f.admitsOthers(rules, k, v.Allow) {
				open = append(open, k.Addr.String())
			}
		}
	}

	return open, nil
}

// admitsOthers reports whether the access rules let a client reach a service from outside the allowed networks.
func (f *Facts) admitsOthers(rules []lvs.AccessRule, k lvs.ServiceKey, allowed []netip.Prefix) bool {
	clients := []netip.Addr{netip.AddrFrom4([4]byte{240, 0, 0, 1})} // reserved, so it stands for any client
	for _, r := range rules {
		if !r.Deny && r.VIP == k.Addr.Addr() {
			clients = append(clients, r.Source.Addr(), netipx.PrefixLastIP(r.Source))
		}
	}

	return slices.ContainsFunc(clients, func(client netip.Addr) bool {
		p := lvs.MarkedPacket{
			Protocol:  k.Protocol,
			From:      netip.AddrPortFrom(client, 1024),
			To:        k.Addr,
			Interface: f.frontOf(k.Addr.Addr()),
		}

		return !slices.ContainsFunc(allowed, func(n netip.Prefix) bool { return n.Contains(client) }) &&
			!lvs.Denied(rules, p, f.At)
	})
}
