// Package order carries out the few orders that a director can give an agent. Their types are in package wire. See
// docs/design/privileges.md#directors-and-agents.
package order

import (
	"errors"
	"fmt"
	"slices"

	"github.com/drover-lvs/drover/internal/agent/backup"
	"github.com/drover-lvs/drover/internal/agent/backup/tree"
	"github.com/drover-lvs/drover/internal/agent/filesync"
	"github.com/drover-lvs/drover/internal/agent/mariadb"
	"github.com/drover-lvs/drover/internal/agent/wire"
)

// A Machine is a snapshot of an agent's settings and status. An order uses the same snapshot until it ends, even across
// a reload.
type Machine struct {
	Allowed []wire.Kind

	MariaDB *mariadb.Config // nil without that block
	Backup  *backup.Config  // nil without a backup block

	Database mariadb.Status
	Backups  backup.PartState
	Files    filesync.Status
	Unused   wire.Unused

	Trees Trees // nil without file sync
}

// Offer returns what the agent tells directors about orders: the kinds that it accepts, and the
// folders that it can restore. The caller adds the recent orders (Records).
func (m *Machine) Offer() *wire.Offer {
	o := &wire.Offer{Allowed: m.Allowed, Member: m.Database.Self.Address, Repository: m.Backups.Repository}
	if m.Backup != nil {
		o.Folders = m.folders()
		o.Primary = slices.ContainsFunc(m.Backups.Servers, func(s backup.Server) bool {
			return s.Name == m.Backup.Name && s.Role == backup.Primary
		})
	}

	if m.Database.Primary != "" { // fresher than the servers' records in the repository
		o.Primary = m.Database.Primary == m.Database.Self.Name
	}

	return o
}

// folders lists the folders that an order may restore: the backed-up folders and the synced trees in them. It omits any
// that overlaps a tree whose origin is another server, because file sync would undo a restore there.
func (m *Machine) folders() []string {
	all := slices.Clone(m.Backup.Folders)
	var foreign []string
	for i := range m.Files.Trees {
		t := &m.Files.Trees[i]
		path := string(t.Path)
		if t.Origin != m.Files.Name {
			foreign = append(foreign, path)
		} else if slices.ContainsFunc(m.Backup.Folders, func(folder string) bool { return tree.Within(path, folder) }) {
			all = append(all, path)
		}
	}

	slices.Sort(all)
	return slices.DeleteFunc(slices.Compact(all), func(folder string) bool {
		return slices.ContainsFunc(foreign, func(path string) bool {
			return tree.Within(path, folder) || tree.Within(folder, path)
		})
	})
}

// Admit returns an error if the order is invalid, if the caller's role is too low, or if this machine's drover.conf
// does not allow or support the order.
func (m *Machine) Admit(q wire.Request) error {
	if err := q.Order.Validate(); err != nil {
		return err
	}

	switch kind := q.Kind(); {
	case !slices.Contains(m.Allowed, kind):
		return fmt.Errorf(`this order is not allowed: add "allow %s" to the directors block of drover.conf, and run "drover agent reload"`, kind)
	case q.Caller.Name == "" || q.Caller.Role < kind.Role():
		return fmt.Errorf("expected a user with the role %q", kind.Role())
	case q.Deletions != nil:
		return m.checkPaused(q.Deletions.Tree)
	case q.Failover != nil && m.MariaDB == nil:
		return errors.New("drover.conf has no mariadb block: send the order to a replica")
	case q.Failover != nil:
		return nil
	case q.Switchover != nil && m.MariaDB == nil:
		return errors.New("drover.conf has no mariadb block: send the order to the primary")
	case q.Switchover != nil:
		return m.Unused.Check(q.Switchover.To)
	case m.Backup == nil || m.Backups.State == "":
		return errors.New("drover.conf has no backup block: add one, or send the order to another machine")
	case q.Restore.Folder != "" && !slices.Contains(m.folders(), q.Restore.Folder):
		return fmt.Errorf("folder %q: expected one of %q; restore a synced folder on its origin",
			q.Restore.Folder, m.folders())
	}

	return nil
}
