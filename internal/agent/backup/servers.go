package backup

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"net/url"
	"slices"

	"github.com/drover-lvs/drover/internal/agent/backup/archive"
	"github.com/drover-lvs/drover/internal/agent/backup/catalog"
	"github.com/drover-lvs/drover/internal/agent/backup/mariadb"
	"github.com/drover-lvs/drover/internal/agent/wire"
)

// A Role says how well a server is suited to take the backups.
type Role = wire.BackupRole

// The states of a server's MariaDB that decide how well the server is suited to take the backups.
const (
	FreshReplica Role = "fresh replica"
	Primary      Role = "primary"
	FilesOnly    Role = "files only"
	StaleReplica Role = "stale replica"
	NoDatabase   Role = "database down"
)

// A Server is the heartbeat record that each agent keeps rewriting in the repository. All agents read the same records
// and pick the same server to take the backups. If they ever disagree, there are two backups, which does no harm.
type Server = wire.BackupServer

// rank orders the servers as candidates for taking the backups; lower is better. A server with
// stale data ranks worse than one whose last backup failed, because another failure at least raises
// the alarm.
func rank(s Server) int {
	switch {
	case s.Role == NoDatabase:
		return 5
	case s.Role == StaleReplica:
		return 4
	case s.StaleFiles, s.Role == FreshReplica && s.Filtered:
		return 3
	case s.Failing:
		return 2
	case s.Role == FreshReplica:
		return 0
	}

	return 1
}

func (c *Config) fresh(i mariadb.Info) bool { return i.Following && i.Lag <= c.MariaDB.MaxLag }

// self returns this server's current Server record and its MariaDB's state.
func (s *Site) self(ctx context.Context) (Server, mariadb.Info) {
	me := Server{
		Name:   s.Name,
		Role:   FilesOnly,
		HasKey: len(s.Recipients) == 0 || exists(s.Identity),
		Seen:   s.Now().UTC(),
	}

	me.StaleFiles = slices.ContainsFunc(s.syncedTrees(), SyncedTree.stale)
	if s.MariaDB == nil {
		return me, mariadb.Info{}
	}

	info, err := s.serverInfo(ctx)
	me.ServerID = info.ServerID
	me.Filtered = info.Filters.Any()

	switch {
	case err != nil:
		me.Role = NoDatabase
	case !info.Replica && !info.Closed:
		me.Role = Primary
	case s.fresh(info) && !info.Differs:
		me.Role = FreshReplica
	default:
		me.Role = StaleReplica
	}

	return me, info
}

func (s *Site) announce(ctx context.Context, me Server) error {
	return s.repo.PutRecord(ctx, catalog.ServersFolder+"/"+url.PathEscape(me.Name)+".json", me)
}

// servers returns the servers whose agents are alive, best candidate first. me, if given, replaces this server's stored
// record.
func (s *Site) servers(ctx context.Context, me ...Server) ([]Server, error) {
	files, err := s.repo.List(ctx, catalog.ServersFolder)
	all := append([]Server{}, me...)
	for _, f := range files {
		var other Server
		switch err := s.repo.GetRecord(ctx, f.Name, &other); {
		case f.Partial(), archive.Damaged(err), errors.Is(err, fs.ErrNotExist), errors.Is(err, archive.ErrNewer):
		case err != nil:
			return nil, err
		case s.Now().Sub(other.Seen).Abs() <= s.Takeover && (len(me) == 0 || other.Name != me[0].Name):
			all = append(all, other)
		}
	}

	slices.SortFunc(all, func(a, b Server) int { return cmp.Or(rank(a)-rank(b), cmp.Compare(a.Name, b.Name)) })
	return all, err
}
