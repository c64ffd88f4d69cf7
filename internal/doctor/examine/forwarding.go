package examine

import (
	"path/filepath"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/sys/sysctl"
)

// examineHost checks what a running Drover director would restore by itself: hooks and sysctls.
func (s *source) examineHost(r *Report, h *host) {
	if r.Has(DataPath) {
		examineHooks(r)
		return
	}
	for family, name := range map[lvs.Family]string{lvs.IPv4: "net/ipv4/ip_forward", lvs.IPv6: "net/ipv6/conf/all/forwarding"} {
		at := slices.IndexFunc(s.Services, func(o lvs.ServiceState) bool { return o.Family == family && usesNAT(o, h) })
		if value, _ := sysctl.Get(name); at >= 0 && value == "0" && !forwardsOnSome(family) {
			r.Add(problem.ForwardingOff, status.Values{"service": s.Services[at].ServiceKey.String(), "setting": dotted(name), "command": "sysctl -w " + dotted(name) + "=1"})
		}
	}
}

func examineHooks(r *Report) {
	const command = "drover datapath load"
	unhooked, sysctlsSet, err := datapath.Inspect()
	if err != nil {
		r.incomplete(err)
		return
	}
	for _, name := range unhooked {
		r.Add(problem.HookLost, status.Values{"interface": name, "command": command})
	}
	if !sysctlsSet {
		r.Add(problem.NotForwarding, status.Values{
			"reason": "a sysctl of lo that it needs was reset", "reason" + problem.InChinese: "它依赖的 lo 的 sysctl 被重置了", "command": command,
		})
	}
	if len(unhooked) > 0 || !sysctlsSet {
		r.Offer(command, func() error {
			_, err := datapath.Reconcile()
			return err
		})
	}
}

// forwardsOnSome reports whether a single interface forwards. That is enough for IPv4 only.
func forwardsOnSome(family lvs.Family) bool {
	paths, _ := filepath.Glob("/proc/sys/net/ipv4/conf/*/forwarding")
	return family == lvs.IPv4 && slices.ContainsFunc(paths, func(path string) bool {
		value, _ := sysctl.Get(strings.TrimPrefix(path, "/proc/sys/"))
		return value == "1"
	})
}

// usesNAT reports whether the service has a NAT server on another machine.
func usesNAT(s lvs.ServiceState, h *host) bool {
	return slices.ContainsFunc(s.Destinations, func(d lvs.Destination) bool { return d.Forwarding == lvs.Masquerade && !h.holds(d.Addr.Addr()) })
}

func dotted(name string) string { return strings.ReplaceAll(name, "/", ".") }
