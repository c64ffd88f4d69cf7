package examine

import (
	"slices"

	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/internal/lvs"
)

// examineHooks checks what a running Drover director would restore by itself: hooks and sysctls.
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
			"reason":                     "a sysctl of lo that it needs was reset",
			"reason" + problem.InChinese: "它依赖的 lo 的 sysctl 被重置了",
			"command":                    command,
		})
	}

	if len(unhooked) > 0 || !sysctlsSet {
		r.Offer(command, func() error {
			_, err := datapath.Reconcile()
			return err
		})
	}
}

// usesNAT reports whether the service has a NAT server on another machine.
func usesNAT(s lvs.ServiceState, h *host) bool {
	return slices.ContainsFunc(s.Destinations, func(d lvs.Destination) bool {
		return d.Forwarding == lvs.Masquerade && !h.holds(d.Addr.Addr())
	})
}
