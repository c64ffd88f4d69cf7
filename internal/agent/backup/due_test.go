package backup

import (
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/agent/backup/catalog"
	"github.com/drover-lvs/drover/internal/agent/backup/mariadb"
)

func TestDueAfterIncompleteBackup(t *testing.T) {
	monday := time.Date(2026, 12, 21, 3, 5, 0, 0, time.UTC)
	link := catalog.Lack{Kind: catalog.Linked, Path: "/shared"}
	database := catalog.Lack{Kind: catalog.NoDatabase}

	both := catalog.Lacks{link, database}
	last := &catalog.Backup{Entry: catalog.Entry{Kind: catalog.Full, Started: monday, Time: monday, Partial: true, Lacks: both}}
	for _, row := range []struct {
		name   string
		after  time.Duration
		lacks  catalog.Lacks
		kind   catalog.Kind
		leaves bool // as the second choice
	}{
		{"nothing has changed", time.Hour, both, "", true},
		{"the database is back", time.Hour, catalog.Lacks{link}, catalog.Full, false},
		{"all is back", time.Hour, nil, catalog.Full, false},
		{"the next day", 24 * time.Hour, both, catalog.Incremental, true},
		{"the first choice is late", 28 * time.Hour, both, catalog.Incremental, false},
	} {
		site := &Site{Config: Defaults(), Now: func() time.Time { return monday.Add(row.after) }}
		s := &scheduler{Site: site, catalog: &catalog.Catalog{Backups: []*catalog.Backup{last}}}

		kind := s.dueKind(mariadb.Info{}, row.lacks)
		leaves := s.leavesToFirst(row.lacks)
		if kind != row.kind || leaves != row.leaves {
			t.Errorf("%s: got %q and %v, want %q and %v", row.name, kind, leaves, row.kind, row.leaves)
		}
	}
}

func TestDueAfterFailover(t *testing.T) {
	night := time.Date(2026, 12, 21, 3, 5, 0, 0, time.UTC)
	now := night.Add(5 * time.Hour)
	last := &catalog.Backup{Entry: catalog.Entry{Kind: catalog.Full, Server: "db1", Started: night, Time: night, Database: &catalog.Database{}}}
	primary := mariadb.Info{Logs: "/logs"}
	for _, row := range []struct {
		name, server     string
		info             mariadb.Info
		silence, running time.Duration
		want             catalog.Kind
	}{
		{"the logs go on", "db2", primary, 20 * time.Second, time.Hour, ""},
		{"they have ended", "db2", primary, 4 * time.Minute, time.Hour, catalog.Incremental},
		{"on a replica", "db2", mariadb.Info{Logs: "/logs", Replica: true, Following: true}, 4 * time.Minute, time.Hour, catalog.Incremental},
		{"on a replaced primary", "db2", mariadb.Info{Logs: "/logs", Closed: true}, 4 * time.Minute, time.Hour, ""},
		{"on a stopped replica", "db2", mariadb.Info{Logs: "/logs", Replica: true}, 4 * time.Minute, time.Hour, ""},
		{"the site has just started", "db2", primary, time.Hour, time.Minute, ""},
		{"they are its own", "db1", primary, 4 * time.Minute, time.Hour, ""},
	} {
		site := &Site{Config: Defaults(), Now: func() time.Time { return now }}
		site.Name = row.server
		site.MariaDB = &MariaDB{LogsEvery: 10 * time.Second}

		s := &scheduler{
			Site: site, catalog: &catalog.Catalog{Backups: []*catalog.Backup{last}},
			started: now.Add(-row.running), read: now, logsEnd: now.Add(-row.silence),
		}

		if got := s.dueKind(row.info, nil); got != row.want {
			t.Errorf("%s: got %q, want %q", row.name, got, row.want)
		}
	}
}

func TestDueAfterPromotion(t *testing.T) {
	night := time.Date(2026, 12, 21, 3, 5, 0, 0, time.UTC)
	for _, row := range []struct {
		name  string
		epoch int64 // of the last backup
		info  mariadb.Info
		want  catalog.Kind
	}{
		{"the same primary", 5, mariadb.Info{Logs: "/logs", Epoch: 5}, ""},
		{"a new primary", 5, mariadb.Info{Logs: "/logs", Epoch: 6}, catalog.Incremental},
		{"on its replica", 5, mariadb.Info{Logs: "/logs", Epoch: 6, Replica: true, Following: true}, catalog.Incremental},
		{"on a stopped replica", 5, mariadb.Info{Logs: "/logs", Epoch: 6, Replica: true}, ""},
		{"on a server that has missed it", 6, mariadb.Info{Logs: "/logs", Epoch: 5}, ""},
		{"a backup without an epoch came later", 0, mariadb.Info{Logs: "/logs", Epoch: night.UnixMilli() - 1}, ""},
		{"it came earlier", 0, mariadb.Info{Logs: "/logs", Epoch: night.UnixMilli() + 1}, catalog.Incremental},
	} {
		last := &catalog.Backup{Entry: catalog.Entry{Kind: catalog.Full, Started: night, Time: night, Database: &catalog.Database{Epoch: row.epoch}}}
		site := &Site{Config: Defaults(), Now: func() time.Time { return night.Add(time.Hour) }}
		site.MariaDB = &MariaDB{LogsEvery: time.Second}

		s := &scheduler{Site: site, catalog: &catalog.Catalog{Backups: []*catalog.Backup{last}}}
		if got := s.dueKind(row.info, nil); got != row.want {
			t.Errorf("%s: got %q, want %q", row.name, got, row.want)
		}
	}
}

func TestNewPrimaryDoesNotWaitForTheDeadOne(t *testing.T) {
	primary := Server{Role: Primary}
	promoted := mariadb.Info{Epoch: 6}
	last := &catalog.Backup{Entry: catalog.Entry{Database: &catalog.Database{Epoch: 5}}}
	s := &scheduler{catalog: &catalog.Catalog{Backups: []*catalog.Backup{last}}}
	for _, row := range []struct {
		name      string
		me, first Server
		info      mariadb.Info
		want      bool
	}{
		{"a failover", primary, primary, promoted, true},
		{"a switchover", primary, primary, mariadb.Info{Epoch: 6, Replicas: 1}, false},
		{"no promotion", primary, primary, mariadb.Info{Epoch: 5}, false},
		{"a replica is first", primary, Server{Role: FreshReplica}, promoted, false},
		{"its files are stale", Server{Role: Primary, StaleFiles: true}, primary, promoted, false},
	} {
		if got := s.hasReplaced(row.me, row.first, row.info); got != row.want {
			t.Errorf("%s: got %v", row.name, got)
		}
	}
}

func TestServersWithOtherClocksTakeNoTurns(t *testing.T) {
	start := time.Date(2026, 12, 22, 12, 0, 0, 0, time.UTC)
	have := &catalog.Catalog{}

	for minute := range 10 {
		for name, days := range map[string]int{"db1": 0, "db2": 30} {
			now := start.AddDate(0, 0, days).Add(time.Duration(minute) * time.Minute)
			site := &Site{Config: Defaults(), Now: func() time.Time { return now }}
			site.Name = name

			if kind := (&scheduler{Site: site, catalog: have}).dueKind(mariadb.Info{}, nil); kind != "" {
				have.Backups = append(have.Backups, &catalog.Backup{Entry: catalog.Entry{Kind: kind, Server: name, Started: now, Time: now}})
			}
		}
	}

	if len(have.Backups) != 2 {
		t.Errorf("%d backups, want one of each server", len(have.Backups))
	}
}
