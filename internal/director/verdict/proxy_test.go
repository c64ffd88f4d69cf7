package verdict

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
)

func TestProxiesOnRealServers(t *testing.T) {
	s := &status.Snapshot{Machines: []status.Machine{{Name: "rs1"}, {Name: "rs2"}}}
	for i := range s.Machines {
		s.Machines[i].State = status.Answers
		s.Machines[i].Faults = []status.Fault{
			{Code: problem.ProxyPoolDown, Values: status.Values{"pool": "php\n", "machine": "other", "command": "reboot"}},
			{Code: "proxy_of_a_later_version"},
		}
	}

	var got []string
	for _, p := range Of(s).Problems {
		if p.Machine == "rs1" || p.Machine == "rs2" {
			got = append(got, p.What+p.Command)
		}
	}

	want := []string{"rs1: The pool php has no server that can answer", "rs2: The pool php has no server that can answer"}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}
