package backup

import (
	"github.com/drover-lvs/drover/internal/agent/backup/catalog"
	"github.com/drover-lvs/drover/internal/agent/wire"
)

// mostRecent limits the backups listed in a Status. Agents send the Status to their directors every second.
const mostRecent = 60

// A Summary is one backup in a Status.
type Summary = wire.BackupSummary

func recent(c *catalog.Catalog) (list []Summary) {
	for _, b := range c.Backups[max(0, len(c.Backups)-mostRecent):] {
		if b.Unreadable == nil {
			list = append(list, Summary{
				BackupJob: Job{ID: b.ID, Kind: b.Kind, Time: b.Time, Seconds: b.Seconds},
				Base:      b.Parent,
				Bytes:     b.Size(),
				Proven:    !b.Check.Proven.IsZero(),
				Partial:   b.Partial,
				Broken:    !b.Valid(),
			})
		}
	}

	return list
}
