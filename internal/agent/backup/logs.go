package backup

import (
	"cmp"
	"context"
	"errors"
	"path/filepath"

	"github.com/drover-lvs/drover/internal/agent/backup/binlog"
	"github.com/drover-lvs/drover/internal/agent/backup/catalog"
	"github.com/drover-lvs/drover/internal/agent/backup/mariadb"
)

func (s *Site) newShipper() *binlog.Shipper {
	positions := func(ctx context.Context) ([]binlog.Position, error) {
		c, err := s.Catalog(ctx)
		if err != nil {
			return nil, err
		}
		return catalog.Positions(c.Backups), nil
	}

	return &binlog.Shipper{Memory: filepath.Join(s.state, "server.json"), Backups: positions}
}

// ship copies the new part of this machine's binary logs to the repository.
func (s *Site) ship(ctx context.Context, shipper *binlog.Shipper) error {
	if s.MariaDB == nil || s.MariaDB.LogsEvery == 0 {
		return nil
	}

	lock, err := s.lock(ctx, shipping)
	if err != nil {
		return err
	}
	defer lock.Close()

	c, err := s.account().Connect(ctx)
	if errors.Is(err, mariadb.ErrDown) {
		return cmp.Or(shipper.ShipStopped(ctx, s.repo), err)
	}
	if err != nil {
		return err
	}
	defer c.Close()

	s.Meter.Begin("copying binary logs", 0, "")
	return shipper.Ship(ctx, s.repo, c)
}

// repairLog copies this machine's new binary logs to the repository. It also replaces the stored copy of
// the log whose Log.Key is key, if that copy is damaged and this machine still has the log.
func (s *Site) repairLog(ctx context.Context, key string) error {
	shipper := s.newShipper()
	shipper.Mend = key
	return s.ship(ctx, shipper)
}
