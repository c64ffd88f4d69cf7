package backup

import (
	"fmt"
	"slices"

	"github.com/drover-lvs/drover/internal/agent/backup/catalog"
)

// vanished lists the backups that a repository had before it was found empty. Pruning never empties one, but moving or
// unmounting its folder does. The agent then makes the folder again and takes a full backup, which would hide the loss.
type vanished []*catalog.Backup

// update takes two readings of the catalog, of which before may be nil. The loss is over once one of its backups is back.
func (v *vanished) update(before, now *catalog.Catalog) {
	if len(*v) == 0 && before != nil && len(now.Backups) == 0 {
		*v = before.Backups
	}

	isBack := func(lost *catalog.Backup) bool {
		return slices.ContainsFunc(now.Backups, func(b *catalog.Backup) bool { return b.ID == lost.ID })
	}
	if slices.ContainsFunc(*v, isBack) {
		*v = nil
	}
}

// err returns nil unless backups have vanished from the folder.
func (v vanished) err(folder string) error {
	if len(v) == 0 {
		return nil
	}

	return fmt.Errorf("%s has lost its earlier backups, %d in all: bring the folder back, or restart the agent to go on without them",
		folder, len(v))
}
