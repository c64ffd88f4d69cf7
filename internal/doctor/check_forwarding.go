package doctor

import (
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/sys/sysctl"
)

var forwardingSettings = map[lvs.Family]string{
	lvs.IPv4: "net/ipv4/ip_forward",
	lvs.IPv6: "net/ipv6/conf/all/forwarding",
}

// checkForwarding finds NAT services under ip_vs on a host that does not forward the replies. BPF
// needs no such setting.
func checkForwarding(f *Facts) (problems []status.Problem) {
	if !f.IPVS {
		return nil
	}

	remoteNAT := func(d lvs.Destination) bool { return d.Forwarding == lvs.Masquerade && !f.Host.Holds(d.Addr.Addr()) }
	for family := range forwardingSettings {
		at := slices.IndexFunc(f.Services, func(s lvs.ServiceState) bool {
			return s.Family == family && slices.ContainsFunc(s.Destinations, remoteNAT)
		})
		if at < 0 {
			continue
		}

		if name := ForwardingOff(family); name != "" {
			problems = append(problems, f.describe(problem.ForwardingOff, status.Values{
				"service": f.Services[at].ServiceKey.String(),
				"setting": name,
				"command": "sysctl -w " + name + "=1",
			}))
		}
	}

	return problems
}

// checkBackupOnly finds a director that attracts the packets of a VIP while ip_vs forwards none. A
// backup that is also a real server has the VIP too, but does not announce it.
func checkBackupOnly(f *Facts) []status.Problem {
	if !f.BackupOnly {
		return nil
	}

	for i := range f.Services {
		if s := &f.Services[i]; s.Mark == 0 && f.Host.announces(s.Addr.Addr()) != "" {
			return []status.Problem{f.describe(problem.BackupOnly, status.Values{
				"service": s.ServiceKey.String(),
				"command": "sysctl -w net.ipv4.vs.backup_only=0",
			})}
		}
	}

	return nil
}

// ForwardingOff returns the sysctl that must be set before the host forwards packets of a family, or "" if it does.
func ForwardingOff(family lvs.Family) string {
	name := forwardingSettings[family]
	if value, _ := sysctl.Get(name); value != "0" || forwardsOnSome(family) {
		return ""
	}
	return strings.ReplaceAll(name, "/", ".")
}

// forwardsOnSome reports whether a single interface forwards. That is enough for IPv4 only.
func forwardsOnSome(family lvs.Family) bool {
	paths, _ := filepath.Glob("/proc/sys/net/ipv4/conf/*/forwarding")
	return family == lvs.IPv4 && slices.ContainsFunc(paths, func(path string) bool {
		value, _ := sysctl.Get(strings.TrimPrefix(path, "/proc/sys/"))
		return value == "1"
	})
}

// SourceNAT returns a function that reports whether a problem is only apparent, because netfilter
// translates the source of what ip_vs sends to the service's servers. Those servers need no
// gateway, but probes don't pass the firewall.
func SourceNAT(f *Facts) func(status.Problem) bool {
	translating := sync.OnceValue(func() []status.Problem {
		if tracked, _ := sysctl.Get("net/ipv4/vs/conntrack"); tracked == "" || tracked == "0" { // ip_vs skips source NAT too
			return nil
		}
		asBPF := *f
		asBPF.IPVS = false
		return Bypassed(&asBPF)
	})

	return func(p status.Problem) bool {
		return f.IPVS && p.Code == problem.NATGateway && slices.ContainsFunc(translating(), func(b status.Problem) bool {
			return b.Code == problem.SNATIgnored && b.Values["service"] == p.Values["service"]
		})
	}
}
