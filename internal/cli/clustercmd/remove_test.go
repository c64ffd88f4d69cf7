package clustercmd

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/clustertest"
)

func TestRemoveMember(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := clustertest.New(t)
		d := c.Add("lvs1", cluster.Director)
		id := c.Add("rs1", cluster.Server).Self().ID

		c.Add("rs2", cluster.Server)
		c.Change(func(r *cluster.Roster) { r.Endpoints = []string{"192.0.2.9:2379"} }) // the store in memory has no voters

		for _, step := range []struct {
			name        string
			down, force bool
			want        string
			left        int
		}{
			{"rs9", false, true, "no machine has", 3},
			{"lvs1", false, true, "that is this machine", 3},
			{"rs1", false, false, "<nil> <nil>", 2},
			{id, false, false, "<nil> <nil>", 2},
			{"rs2", true, false, "--force", 2},
			{"rs2", true, true, "<nil> document roster: the cluster has no quorum", 1},
		} {
			c.Server.Down(step.down)
			r, err := removeMember(t.Context(), d, step.name, step.force)

			got := fmt.Sprint(err, r.skipped)
			left := len(d.Roster().Machines)
			if !strings.Contains(got, step.want) || left != step.left {
				t.Errorf("%+v: got %q, and %d machines", step, got, left)
			}
		}
	})
}

func TestRemovalSaysWhatIsLeftToDo(t *testing.T) {
	for troubled, r := range map[bool]memberRemoval{
		false: {},
		true:  {id: "m-1", secrets: []string{"agent.key"}, skipped: errors.New("no quorum"), unconfirmed: []string{"rs2"}},
	} {
		var out strings.Builder
		if err := r.draw(&ui.Printer{Out: &out}); err != nil {
			t.Fatal(err)
		}

		for text, want := range map[string]bool{
			"drover cluster rotate": true, "still knows": troubled, "without etcd: no quorum": troubled, "warning": troubled, "from rs2": troubled,
		} {
			if strings.Contains(strings.Join(strings.Fields(out.String()), " "), text) != want {
				t.Errorf("want %q: %t, got:\n%s", text, want, &out)
			}
		}
	}
}
