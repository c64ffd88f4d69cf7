package verdict

import (
	"time"

	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
)

// staleAfter is how long a registry may be away before that is a problem. An election in the cluster takes less.
const staleAfter = 5 * time.Second

func (j *judge) discoveries() {
	for _, d := range j.Discoveries {
		if d.Source != "" {
			problem.OfRegistry(&d, j.At, j.add)
			continue
		}

		if d.Error != "" && j.At.Sub(d.Since) > staleAfter {
			j.add(problem.DiscoverStale, d.Since, status.Values{"name": d.Name, "reason": d.Error})
		}

		for _, s := range d.Servers {
			values := status.Values{"name": d.Name, "server": s.By, "address": s.Address.String()}
			switch {
			case s.Refused != "":
				values["reason"] = s.Address.String() + ": " + s.Refused
				j.add(problem.FoundRefused, s.Since, values)
			case !s.Held.IsZero():
				j.add(problem.FoundHeld, s.Held, values)
			case s.Forgotten(j.At) && s.Leaving.IsZero() && d.Error == "": // else we are the silent one
				j.add(problem.FoundForgotten, s.Seen, values)
			}
		}
	}
}
