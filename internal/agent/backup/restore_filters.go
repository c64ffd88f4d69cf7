package backup

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/drover-lvs/drover/internal/agent/backup/binlog"
	"github.com/drover-lvs/drover/internal/agent/backup/catalog"
	"github.com/drover-lvs/drover/internal/agent/backup/mariadb"
	"github.com/drover-lvs/drover/internal/agent/wire"
)

// checkFilters returns an error if a replication filter or binary log filter may have dropped changes that the restore
// needs.
func (r *restore) checkFilters(ctx context.Context) error {
	db := r.chain.last().Database
	filters, err := r.logFilters(ctx)
	if err != nil {
		return err
	}

	hasReplicationFilter := db.Settings != nil && len(db.Settings.Filters.Replicate) > 0
	if len(filters) == 0 && !hasReplicationFilter {
		return nil
	}

	databases := []string{r.Database}
	if r.Database == "" {
		tables, err := r.readTableNotes(ctx, db.Notes)
		if err != nil {
			return err
		}
		databases = siteDatabases(tables)
	}

	for _, name := range databases {
		reason := r.describeGap(name, filters)
		if reason == "" {
			continue
		}

		if err := r.refuseInexact(reason); err != nil {
			return err
		}
	}

	if len(filters) > 0 && r.replays() {
		r.result.Notes.Add("with %s, the logs lack statements such as ALTER and TRUNCATE that were sent from a database that is not logged",
			filters[0].Name())
	}

	return nil
}

// refuseInexact returns as an error the reason why the restored data may differ from the original. A restore with
// --beside or --into replaces no live data, so there the reason only becomes a note for the user.
func (r *restore) refuseInexact(reason string) error {
	if r.Beside || r.Into != "" {
		r.result.Notes.Add("%s", reason)
		return nil
	}

	return fmt.Errorf("%s; to see what there is, add --beside or --into", reason)
}

// checkStatements returns an error if the replayed statements call a nondeterministic function, and so may have
// produced other values. The binary log formats ROW and MIXED log the values themselves.
func (r *restore) checkStatements(ctx context.Context, scratch *mariadb.Scratch, replay binlog.Replay) (err error) {
	settings := r.chain.last().Database.Settings

	var function string
	switch {
	case replay.Unrepeatable != nil:
		function = replay.Unrepeatable.Function

	case settings != nil && settings.Format == "STATEMENT":
		// The logs don't show the calls inside column defaults, triggers and stored functions.
		function, err = scratch.Unrepeatable(ctx, r.Database)
	}
	if function == "" {
		return err
	}

	reason := fmt.Sprintf("the site calls %s, and binlog_format=STATEMENT did not log the results: restore a backup as it is, without --to", function)
	return r.refuseInexact(reason)
}

// siteDatabases returns the sorted names of the tables' databases, without Drover's own databases.
func siteDatabases(tables []mariadb.Table) []string {
	names := map[string]bool{}
	for _, t := range tables {
		if !wire.IsDroverDatabase(t.Database) {
			names[t.Database] = true
		}
	}

	return slices.Sorted(maps.Keys(names))
}

// describeGap returns a message if a replication filter or binary log filter may have kept changes to
// database out of the backup or of the logs to replay. Otherwise it returns "".
func (r *restore) describeGap(database string, filters []mariadb.LogFilter) string {
	b := r.chain.last()
	if settings := b.Database.Settings; settings != nil {
		if name := settings.Filters.Skips(database, r.Table); name != "" {
			return fmt.Sprintf("%s is of a replica whose %s left out changes to %q: give the ID of a backup of the primary",
				b.ID, name, database)
		}
	}

	for _, f := range filters {
		switch {
		case !f.Logs(database) && !r.replays():
			return fmt.Sprintf("%s is of a replica, and its primary's %s left out the changes to %q: give the ID of a backup of the primary",
				b.ID, f.Name(), database)
		case !f.Logs(database):
			return fmt.Sprintf("%s kept the changes to %q out of the binary logs: restore a backup as it is, without --to",
				f.Name(), database)
		case f.Statements && r.replays():
			return fmt.Sprintf("without binlog_format=ROW, %s may have kept changes to %q out of the binary logs: restore a backup as it is, without --to",
				f.Name(), database)
		}
	}

	return ""
}

// logFilters returns the filters of the binary logs that the restore depends on: the logs to replay and, for a backup
// of a replica, its primary's logs.
func (r *restore) logFilters(ctx context.Context) (all []mariadb.LogFilter, err error) {
	db := r.chain.last().Database
	fromReplica := db.Position.Primary != 0
	if fromReplica {
		index, _, err := binlog.Load(ctx, r.repo)
		if err != nil {
			return nil, err
		}

		for _, p := range index.Paths(db.Position) {
			if !p.Own() {
				all = append(all, p.Filters(r.asOf)...)
			}
		}
	}

	if !r.replays() {
		return all, nil
	}

	for _, p := range r.logs {
		all = append(all, p.Filters(r.To)...)
	}

	var own mariadb.LogFilter
	if db.Settings != nil {
		own = db.Settings.Filters.Log
	} else if r.tables.Live != nil {
		// Drover 0.2.0 recorded no filter, so the server's current filter is the best evidence.
		own, err = r.tables.Live.LogFilter(ctx)
	}

	if own.Name() != "" {
		all = append(all, own)
	}

	return all, err
}

// replicas reads the replicas' filters from the agents' Server records. A filter counts however old its record is,
// because that replica may come back.
func (s *Site) replicas(ctx context.Context) (known mariadb.Replicas, err error) {
	files, err := s.repo.List(ctx, catalog.ServersFolder)
	for _, f := range files {
		if f.Partial() {
			continue
		}

		var server Server
		if err := s.repo.GetRecord(ctx, f.Name, &server); err != nil {
			// Skipping is safe, because a replica without a record counts as filtered.
			continue
		}
		if server.Role != FreshReplica && server.Role != StaleReplica {
			continue
		}

		if server.Filtered {
			known.Filtered = true
			continue
		}

		recent := s.Now().Sub(server.Seen).Abs() <= s.Takeover
		if server.ServerID != 0 && recent {
			known.Plain = append(known.Plain, server.ServerID)
		}
	}

	return known, err
}

// noteRoute adds notes for the user about side effects of restoring one database (l), such as
// tables that no replica gets.
func (r *restore) noteRoute(l *mariadb.Load) {
	switch {
	case l.Route == mariadb.Unlogged:
		r.result.Notes.Add("this server does not log %q, so no replica gets the restored tables", l.Database)
	case l.Route == mariadb.Refilled && l.Replaced:
		r.result.Notes.Add("the tables of %q were filled in place, because a replica may have filters; only this server keeps the old ones", l.Database)
	}

	for _, name := range l.Guessed {
		r.result.Notes.Add("event %q is enabled; a replica's backup does not say whether it was", l.Database+"."+name)
	}

	for _, t := range l.Damaged {
		r.result.Notes.Add("%s could not open the old table %q: %s has only a placeholder, and its files are kept in %s",
			r.flavor(), t, l.Old, r.tables.Salvage)
	}
}
