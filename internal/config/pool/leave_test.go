package pool

import (
	"net/netip"
	"testing"

	"github.com/drover-lvs/drover/internal/lvs"
)

func TestLeave(t *testing.T) {
	for _, row := range []struct {
		name     string
		quorum   int
		verdicts []Verdict
		asking   []byte
		want     string
	}{
		{"one asks", 1, alive("+++"), []byte{12}, "11=1 12=0 13=1"},
		{"all ask: the last to ask stays", 1, alive("+++"), []byte{13, 11, 12}, "11=0 12=1 13=0"},
		{"the quorum stays", 2, alive("+++"), []byte{11, 12}, "11=0 12=1 13=1"},
		{"the others fail meanwhile", 1, []Verdict{{Alive: true, Leaving: true}, {}, {}}, []byte{11}, "11=1"},
		{"the other is disabled", 1, []Verdict{{Alive: true}, {Alive: true, Override: Override{Disabled: true}}, {}}, []byte{11}, "11=1 12=0"},
		{"a stranger asks", 1, alive("+++"), []byte{99}, "11=1 12=1 13=1"},
	} {
		t.Run(row.name, func(t *testing.T) {
			vs := web(server(11, 1), server(12, 1), server(13, 1))
			vs.Quorum = row.quorum

			var machines []netip.Addr
			for _, n := range row.asking {
				machines = append(machines, server(n, 1).Destination.Addr.Addr())
			}

			MarkLeaving(vs, row.verdicts, machines)
			state, _ := Next(vs, NewState(vs), row.verdicts)
			if got := text(Services(vs, state, row.verdicts)); got != row.want || !state.Quorum {
				t.Errorf("got %q with quorum %v, want %q", got, state.Quorum, row.want)
			}
		})
	}
}

// TestFoundServerLeaves: no hashing scheduler refuses the clients that it would have sent to a leaving server.
func TestFoundServerLeaves(t *testing.T) {
	for _, row := range []struct {
		scheduler string
		leaves    bool
		flags     lvs.ServiceFlags
		want      string
	}{
		{"sh", true, lvs.SchedFlag1, "11=1 12=0"},
		{"mh", true, lvs.SchedFlag1, "11=1 12=0"},
		{"mh", false, 0, "11=1 12=1"},
		{"dh", true, 0, "11=1"},
		{"dh", false, 0, "11=1 12=1"},
		{"rr", true, 0, "11=1 12=0"},
	} {
		vs := web(server(11, 1), server(12, 1))
		verdicts := alive("++")
		vs.Template.Scheduler = row.scheduler
		vs.RealServers[1].Leaving = row.leaves
		MarkLeaving(vs, verdicts, nil)

		state, _ := Next(vs, NewState(vs), verdicts)
		if got := Services(vs, state, verdicts); text(got) != row.want || got[0].Flags != row.flags {
			t.Errorf("%+v: got %q, flags %v", row, text(got), got[0].Flags)
		}
	}
}
