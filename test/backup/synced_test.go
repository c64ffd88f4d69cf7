package backup

import (
	"fmt"
	"testing"

	"github.com/drover-lvs/drover/internal/agent/backup"
	"github.com/drover-lvs/drover/internal/agent/filesync"
	"github.com/drover-lvs/drover/internal/agent/filesync/disk"
	"github.com/drover-lvs/drover/internal/agent/order"
	"github.com/drover-lvs/drover/internal/agent/wire"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/test/must"
)

// sync makes the site a server of file sync that can't reach the other one: nothing listens at these addresses.
func (s *site) sync(name, origin string) {
	s.sh("mkdir -p srv/www/uploads; echo picture > srv/www/uploads/a")
	s.blocks = fmt.Sprintf(`files {
		name %s
		server a %[2]s:1
		server b %[2]s:2
		authorized_keys %[3]s/authorized
		host_key %[3]s/host.pub
		tree site {
			path %[4]s
			origin %[5]s
			exclude /uploads
		}
		tree uploads {
			path %[4]s/uploads
			origin %[5]s
			merge
		}
	}
	`, name, address, s.folder, s.www, origin)
}

func TestStaleServerLeavesBackups(t *testing.T) {
	t.Parallel()

	receiver, origin := newSite(t), newSite(t)
	receiver.sync("a", "b")
	origin.sync("b", "b")
	receiver.sh("mkdir repo")
	origin.repository = receiver.repository

	const lines = "verify never\nincremental never\nserver_name "
	receiver.lines = lines + "a"
	origin.lines = lines + "b" // the name alone would choose the receiver
	receiver.agent()
	receiver.waitForStatus("the receiver knows that it is stale", func(st backup.PartState) bool { return len(st.Servers) == 1 && st.Servers[0].StaleFiles })
	origin.agent()
	origin.waitForStatus("there is a backup", func(st backup.PartState) bool { return st.Last != nil })
	same(t, "who took it", "b", origin.list()[0].Server)
	says(t, origin.drover("run"), "may lack files that were written on another server")
	says(t, receiver.incomplete("full", "stale srv/www", "stale srv/www/uploads").Problems[0], "nothing has arrived from b")
}

func TestRestoreNamesNestedTrees(t *testing.T) {
	t.Parallel()

	s := newSite(t)
	s.sync("a", "b")
	says(t, s.incomplete("full", "stale srv/www", "stale srv/www/uploads").Problems[0], "file sync is not running")
	s.sync("a", "a")
	s.run("full")

	want := []backup.NestedTree{{Name: "uploads", Path: s.www + "/uploads"}}
	same(t, "nested trees", want, ask[backup.Restored](s, "restore", "--folder", s.www, "--dry-run").Nested)
	same(t, "in the tree itself", nil, ask[backup.Restored](s, "restore", "--folder", s.www+"/uploads", "--dry-run").Nested)
	same(t, "in a copy", nil, ask[backup.Restored](s, "restore", "--folder", s.www, "--beside").Nested)

	c, err := daemon.Settings[backup.Config](backup.Kind(), s.path("conf"), syntax.Options{})
	must.NoError(t, err)
	agent := order.Machine{Backup: &c, Backups: backup.PartState{State: s.path("state/backup")}}
	agent.Files.Trees = []filesync.TreeStatus{{Name: "site", Path: disk.Text(s.www)}, {Name: "uploads", Path: disk.Text(s.www + "/uploads")}}

	plan, err := agent.Preflight(t.Context(), wire.Order{Restore: &wire.Restore{Folder: s.www, Over: true}})
	must.NoError(t, err)
	same(t, "for the console's dialog", want, plan.Restore.Nested)
	says(t, s.drover("restore", "--all"), "this also rolls back the synced tree uploads")
}
