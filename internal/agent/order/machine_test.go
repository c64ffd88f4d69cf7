package order

import (
	"fmt"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/agent/backup"
	"github.com/drover-lvs/drover/internal/agent/filesync"
	"github.com/drover-lvs/drover/internal/agent/mariadb"
	"github.com/drover-lvs/drover/internal/agent/wire"
	"github.com/drover-lvs/drover/internal/net/control"
)

func TestAdmit(t *testing.T) {
	trees := []filesync.TreeStatus{{Path: "/www/shop"}, {Path: "/www/uploads"}, {Path: "/unsaved"}}
	trees[0].Origin = "rs1"
	trees[1].Origin = "rs2"
	trees[2].Origin = "rs1"

	m := Machine{
		Allowed: []wire.Kind{wire.KindRestoreBeside}, Backup: &backup.Config{Folders: []string{"/www", "/srv"}},
		Backups: backup.PartState{State: "/state"}, Files: filesync.Status{Name: "rs1", Trees: trees},
	}

	const admin, offered = control.Administrator, `expected one of ["/srv" "/www/shop"]`
	for _, row := range []struct {
		name    string
		role    control.Role
		restore wire.Restore
		want    string
	}{
		{"a table", admin, wire.Restore{Database: "shop", Table: "订单"}, "<nil>"},
		{"its own tree", admin, wire.Restore{Folder: "/www/shop"}, "<nil>"},
		{"another kind", admin, wire.Restore{Database: "shop", Over: true}, `add "allow restore_over"`},
		{"an operator", control.Operator, wire.Restore{Database: "shop"}, `role "administer"`},
		{"around another origin's tree", admin, wire.Restore{Folder: "/www"}, offered},
		{"a path of the caller's", admin, wire.Restore{Folder: "/srv/../other"}, offered},
		{"nothing, which would mean everything", admin, wire.Restore{}, "expected a folder"},
		{"two things", admin, wire.Restore{Database: "shop", Folder: "/srv"}, "expected a folder"},
		{"the cluster's state", admin, wire.Restore{Database: "Drover"}, "belongs to Drover"},
		{"two lines", admin, wire.Restore{Database: "a\nb"}, "printable"},
		{"a path as the backup", admin, wire.Restore{Database: "shop", Backup: "../x"}, "expected an ID"},
	} {
		err := m.Admit(wire.Request{Order: wire.Order{Restore: &row.restore}, Caller: control.Caller{Name: "ann", Role: row.role}})
		if !strings.Contains(fmt.Sprint(err), row.want) {
			t.Errorf("%s: got %v, want %q", row.name, err, row.want)
		}
	}
}

func TestAdmitFailover(t *testing.T) {
	m := Machine{Allowed: []wire.Kind{wire.KindFailover}, MariaDB: &mariadb.Config{}}
	for want, o := range map[string]wire.Order{
		"<nil>":                  {Failover: &wire.Failover{}},
		`add "allow switchover"`: {Switchover: &wire.Switchover{To: "db2"}},
		"only one order":         {Failover: &wire.Failover{}, Switchover: &wire.Switchover{To: "db2"}},
		"printable text":         {Failover: &wire.Failover{To: "db\n2"}},
	} {
		err := m.Admit(wire.Request{Order: o, Caller: control.Caller{Name: "ann", Role: control.Operator}})
		if !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}
