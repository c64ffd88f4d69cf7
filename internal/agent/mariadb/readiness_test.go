package mariadb

import (
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/agent/mariadb/decide"
	"github.com/drover-lvs/drover/internal/agent/mariadb/topology/topologytest"
	"github.com/drover-lvs/drover/internal/cluster/arbiter"
)

// ready returns the view of the server with index self, on a site that is ready for a failover.
func ready(n, self int) *decide.View {
	arbiters := []string{"a", "b", "c"}
	l := topologytest.Running(n, arbiters...)
	open := arbiter.Motion{Term: arbiter.Term{Epoch: 5, Round: 1}}

	return &decide.View{
		Limit: defaults().FailoverLimit, Servers: l, Self: l[self], LeaseHolder: "db1", Arbiters: arbiters,
		Tally: arbiter.Tally{Motion: open, Votes: map[string]arbiter.Motion{"a": open, "b": open}},
	}
}

func TestReadiness(t *testing.T) {
	for want, change := range map[string]func(*decide.View){
		"":                                  func(*decide.View) {},
		"need a third as witness":           func(v *decide.View) { v.TooFewMachines = true },
		"paused":                            func(v *decide.View) { v.Paused = true },
		"failover_limit 3 30m is reached":   func(v *decide.View) { v.RecentFailovers = 3 },
		"no quorum":                         func(v *decide.View) { v.StoreDown = true },
		"the agent of db1 has not reported": func(v *decide.View) { v.LeaseHolder = "" },
		"too few of the directors":          func(v *decide.View) { delete(v.Tally.Votes, "b") },
	} {
		v := ready(2, 1)
		s := Status{Primary: "db1", Failover: new(AutoFailover)}
		change(v)
		explain(v, &s, "")

		ok := want == ""
		if s.Failover.Ready != ok || (len(s.Problems) == 0) != ok || !strings.Contains(s.Failover.Reason, want) {
			t.Errorf("got %+v and %v, want %q", s.Failover, s.Problems, want)
		}
	}
}
