package doctor

import (
	"slices"
	"strconv"
	"strings"

	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
)

// checkWay finds the services whose servers are all down without any answer. Several machines
// seldom fail at once, so it names the way that they share.
func checkWay(f *Facts) (problems []status.Problem) {
	for _, s := range f.servers {
		mayAnswer := func(other *server) bool {
			return !f.remote(other) || !other.down() || !isSilence(other.health.Reason)
		}
		if all := *s.siblings; s != all[0] || len(all) < 2 || slices.ContainsFunc(all, mayAnswer) {
			continue
		}

		r, routed := f.Host.routes[s.to.Addr()]
		way := "the way to them leads out of " + r.device
		inChinese := "去往它们的报文从 " + r.device + " 发出"
		switch {
		case !routed:
			way = "the director has no route to " + s.to.Addr().String()
			inChinese = "调度器没有到 " + s.to.Addr().String() + " 的路由"
		case r.gateway.IsValid():
			way = way + " to the router " + r.gateway.String()
			inChinese = inChinese + "，经过路由器 " + r.gateway.String()
		}

		problems = append(problems, f.describe(problem.ServersCutOff, status.Values{
			"service":                 s.vip.String(),
			"vip":                     s.vip.Addr().String(),
			"first":                   s.to.Addr().String(),
			"count":                   strconv.Itoa(len(*s.siblings)),
			"way":                     way,
			"way" + problem.InChinese: inChinese,
		}))
	}

	return problems
}

var silences = []string{"no answer", "timeout", "timed out", "unreachable", "no route", "host is down"}

// isSilence reports whether a health check's reason means that no packet of the server has come.
func isSilence(reason string) bool {
	return slices.ContainsFunc(silences, func(words string) bool { return strings.Contains(reason, words) })
}
