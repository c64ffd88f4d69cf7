package cluster_test

import (
	"slices"
	"testing"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/clustertest"
	"github.com/drover-lvs/drover/internal/cluster/store/memory"
	"github.com/drover-lvs/drover/test/must"
)

func TestRoles(t *testing.T) {
	for list, want := range map[string][]cluster.Role{
		"server":          {cluster.Server},
		"database":        {cluster.Server, cluster.Database},
		"proxy, director": {cluster.Director, cluster.Proxy},
		"server,root":     {},
	} {
		roles, err := cluster.ParseRoles(list)
		all := []cluster.Role{cluster.Director, cluster.Server, cluster.Database, cluster.Witness, cluster.Proxy}
		wantEqual(t, list, slices.DeleteFunc(all, func(r cluster.Role) bool { return !cluster.Machine{Roles: roles}.Has(r) }), want)
		wantEqual(t, list+" is refused", err != nil, len(want) == 0)
	}
}

func TestRosterRefusesChanges(t *testing.T) {
	c := clustertest.New(t)
	d1 := c.Add("d1", cluster.Director)
	_ = c.Add("d2", cluster.Director)

	before := d1.SignedRoster()

	for _, row := range []struct {
		name, want string
		change     func(*cluster.Roster)
	}{
		{"a name twice", "name, address or key of d1", func(r *cluster.Roster) { r.Machines[1].Name = "D1" }},
		{"an address twice", "name, address or key of d1", func(r *cluster.Roster) { r.Machines[1].Address = founder.Address }},
		{"a bad name", "expected up to 64", func(r *cluster.Roster) { r.Machines[1].Name = "d 2" }},
		{"a demoted director", "knows the directors' secrets", func(r *cluster.Roster) { r.Machines[1].Roles[0] = cluster.Server }},
		{"too many", "at most 1000", func(r *cluster.Roster) { r.Machines = append(r.Machines, make([]cluster.Machine, 999)...) }},
	} {
		_, err := d1.ChangeRoster(t.Context(), func(r *cluster.Roster) error {
			row.change(r)
			return nil
		})
		wantText(t, row.name, err, row.want)
	}

	wantEqual(t, "the roster", d1.SignedRoster(), before)
}

func TestNameFromNewerDroverBlocksNoChange(t *testing.T) {
	d1 := openOn(t, found(t), memory.New())
	must.NoError(t, d1.AcceptRoster(cluster.SignAnyway(t, d1, "roster", func(r *cluster.Roster) { r.Machines[0].Name = "rack 1/d1" })))
	_, err := d1.ChangeRoster(t.Context(), pause)
	must.NoError(t, err)
}

func TestRemoveCancelsTheDirectorsTokens(t *testing.T) {
	r := cluster.Roster{Invitations: []cluster.Invitation{{By: "m-1"}, {By: "m-2"}}}
	r.Remove("m-1")
	wantEqual(t, "the roster", r, cluster.Roster{Invitations: []cluster.Invitation{{By: "m-2"}}, Revoked: []string{"m-1"}})
}
