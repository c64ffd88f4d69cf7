package verdict

import (
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
)

func (j *judge) zone() {
	z := j.Zone
	if z == nil {
		return
	}
	if len(z.Listeners) == 0 {
		j.add(problem.DNSWaiting, z.Waiting, status.Values{"zone": z.Name})
	}

	for _, l := range z.Listeners {
		switch l.State {
		case status.ListenerFailed:
			j.add(problem.DNSNotListening, l.Since, status.Values{"address": l.Address.String(), "reason": l.Error})
		case status.ListenerAbsent:
			j.add(problem.DNSAddressAbsent, l.Since, status.Values{"address": l.Address.Addr().String()})
		}
	}

	for _, n := range z.Names {
		if n.AllDown {
			j.add(problem.DNSNameDown, time.Time{}, status.Values{
				"name":  n.Name,
				"sites": strings.Join(n.Answers, ", "),
			})
		}
	}

	for i := range z.Sites {
		switch s := &z.Sites[i]; s.State {
		case status.SiteDown:
			j.add(problem.DNSSiteDown, s.Since, status.Values{"site": s.Name, "reason": s.Reason})
		case status.SiteDisabled:
			j.add(problem.DNSSiteDisabled, s.Since, status.Values{"site": s.Name, "reason": s.Reason})
		}
	}
}
