package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/agent/backup/archive"
	"github.com/drover-lvs/drover/internal/agent/backup/catalog"
	"github.com/drover-lvs/drover/internal/agent/backup/mariadb"
	"github.com/drover-lvs/drover/internal/agent/wire"
	"github.com/drover-lvs/drover/internal/net/flavor"
)

// findServer decides how to restore the database: through SQL if the server runs, or by replacing
// its data directory if it is stopped.
func (r *restore) findServer(ctx context.Context) (err error) {
	b := r.chain.last()
	if r.Into != "" {
		return mariadb.CheckProgram(ctx, b.Database.Server())
	}

	if r.MariaDB == nil {
		return errors.New("the backup has a database, but the configuration has no mariadb block: add one, or use --folder or --into")
	}

	r.tables.Live, err = r.account().Connect(ctx)
	if errors.Is(err, mariadb.ErrDown) {
		return r.useStoppedServer(ctx, err)
	}
	if err != nil {
		return err
	}

	return r.useRunningServer(ctx)
}

// useRunningServer checks that the connected server can take the backup's tables, and locks out other restores.
func (r *restore) useRunningServer(ctx context.Context) error {
	b := r.chain.last()
	if err := checkFit(b, r.tables.Live.Version()); err != nil {
		return err
	}

	if err := mariadb.CheckProgram(ctx, b.Database.Server()); err != nil {
		return err
	}

	if err := r.tables.Live.CheckPrimary(ctx); err != nil {
		return err
	}
	if r.DryRun {
		return nil
	}

	// If the server was still starting when this restore began, an interrupted restore's journal is still there.
	if err := mariadb.Recover(ctx, r.account(), r.tableJournal()); err != nil {
		return fmt.Errorf("clean up after the last restore: %w", err)
	}

	return r.tables.Live.LockRestores(ctx)
}

// useStoppedServer sets r.datadir, and checks that the data directory can be replaced. downErr is the error that
// showed the server to be stopped.
func (r *restore) useStoppedServer(ctx context.Context, downErr error) error {
	b := r.chain.last()
	if err := mariadb.CheckProgram(ctx, b.Database.Server()); err != nil {
		return err
	}

	if r.Database != "" {
		return fmt.Errorf("%w: start it to restore a database or a table, or restore all of it with --%s",
			downErr, r.dataName())
	}

	r.datadir = resolve(cmp.Or(r.MariaDB.Data, string(b.Database.Data)))
	if found := mariadb.FlavorIn(r.datadir); found != "" && found != r.flavor() {
		return fmt.Errorf("%s is a backup of %s, but %s has the data of %s: restore with --into",
			b.ID, r.flavor(), r.datadir, found)
	}

	// A server that seems to be stopped may only be listening on another socket.
	return mariadb.CheckUnused(r.datadir)
}

// checkFit returns an error if a backup's tables can't go into a running server.
func checkFit(b *catalog.Backup, live flavor.Version) error {
	source := b.Database.Server()
	seriesFits := live.Flavor == flavor.MariaDB || source.Series() == live.Series()
	if source.Flavor == live.Flavor && seriesFits {
		return nil
	}

	return fmt.Errorf("%s is a backup of %s, but this server is %s: restore it on %s %s",
		b.ID, source, live, source.Flavor, source.Series())
}

// flavor returns the flavor of the backup's database, or else what the configuration calls the server.
func (r *restore) flavor() flavor.Flavor {
	switch {
	case len(r.chain) > 0 && r.chain.last().Database != nil:
		return r.chain.last().Database.Server().Flavor
	case r.MariaDB != nil:
		return r.MariaDB.Name()
	}

	return flavor.MariaDB
}

// dataName returns the name of the data directory in the folder of --into.
func (r *restore) dataName() string { return strings.ToLower(string(r.flavor())) }

// databaseItem returns the result's item for a database. Depending on the restore, the item names the database, one
// of its tables, or the whole data directory.
func (r *restore) databaseItem(database string) Item {
	kind := "database"
	name := database
	switch {
	case r.Into != "":
		kind = "data directory"
		name = filepath.Join(r.Into, r.dataName())
	case r.datadir != "":
		kind = "data directory"
		name = r.datadir
	case r.Table != "":
		kind = "table"
		name = database + "." + r.Table
	}

	return Item{Kind: kind, Name: archive.Text(name), Time: r.asOf}
}

// wantsTable reports whether the request includes the table t.
func (r *restore) wantsTable(t mariadb.Table) bool {
	if r.Database == "" {
		return true
	}

	return t.Database == r.Database && (r.Table == "" || t.Name == r.Table)
}

// stageDatabase stages the database as tables in the running server, or else as a data directory.
func (r *restore) stageDatabase(ctx context.Context) error {
	switch {
	case r.DryRun:
		return r.listDatabases(ctx)
	case r.tables.Live != nil:
		return r.withScratchServer(ctx, filepath.Join(r.work, "mariadb"), r.stageTables)
	default:
		return r.stageDataDirectory(ctx)
	}
}

// stageDataDirectory builds a data directory, either in the --into folder or to replace the stopped server's.
func (r *restore) stageDataDirectory(ctx context.Context) error {
	r.staged = append(r.staged, r.databaseItem(""))

	// Another server will use the directory, so the throw-away server must stop cleanly.
	shutdown := func(ctx context.Context, s *mariadb.Scratch) error { return s.Shutdown(ctx) }

	if r.Into != "" {
		if err := os.MkdirAll(r.unfinishedFolder(), 0o700); err != nil {
			return err
		}
		return r.withScratchServer(ctx, filepath.Join(r.unfinishedFolder(), r.dataName()), shutdown)
	}

	stage, err := r.folders.Stage(r.datadir, r.datadir)
	if err != nil {
		return err
	}

	data := filepath.Join(stage.New(), "mariadb")
	if err := r.withScratchServer(ctx, data, shutdown); err != nil {
		return err
	}

	// The owner is set last, so that the copied files get the owner too.
	copyErr := mariadb.CopyMachineFiles(data, r.datadir)
	ownerErr := mariadb.SetOwner(data, r.datadir)
	if err := errors.Join(copyErr, ownerErr); err != nil {
		return err
	}

	r.result.Notes.Add("start %s now; its replicas must be cloned again, and the next backup will be a full one", r.flavor())
	if options := r.chain.last().Database.Layout.Needs(); len(options) > 0 {
		r.result.Notes.Add("%s's configuration must have %s", r.flavor(), strings.Join(options, " and "))
	}

	return stage.Plan(data, nil)
}

// listDatabases lists the databases that a dry run would restore. It can't know which databases the binary logs
// would create.
func (r *restore) listDatabases(ctx context.Context) error {
	tables, err := r.readTableNotes(ctx, r.chain.last().Database.Notes)
	if r.Database != "" && !slices.ContainsFunc(tables, r.wantsTable) {
		r.result.Notes.Add("%s itself has no such table: check the name", r.result.ID)
	}

	wholeDirectory := r.tables.Live == nil
	if r.Database != "" || wholeDirectory {
		r.staged = append(r.staged, r.databaseItem(r.Database))
		return err
	}

	for _, t := range tables {
		item := r.databaseItem(t.Database)
		if !wire.IsDroverDatabase(t.Database) && !slices.Contains(r.staged, item) {
			r.staged = append(r.staged, item)
		}
	}

	return err
}

// withScratchServer unpacks the backup's database into the folder data, starts a throw-away server on it, and
// replays the binary logs if requested. It then passes the server to the callback use.
func (r *restore) withScratchServer(
	ctx context.Context, data string, use func(context.Context, *mariadb.Scratch) error,
) error {
	if err := r.unpackDatabase(ctx, r.chain, data); err != nil {
		return err
	}

	// The checksums describe the moment of the backup, so they are compared before any log is replayed.
	scratch, err := r.proveDatabase(ctx, r.chain.last().Database, data, r.work, r.wantsTable, &r.result.Compared)
	if err != nil {
		return err
	}
	defer scratch.Close()

	if err := scratch.DropExcluded(ctx, r.tables.Missing); err != nil {
		return err
	}

	if r.replays() {
		if err := r.replay(ctx, scratch); err != nil {
			return fmt.Errorf("replay the binary logs: %w", err)
		}
	}

	return use(ctx, scratch)
}

// replay downloads the binary logs, and applies them to the throw-away server.
func (r *restore) replay(ctx context.Context, scratch *mariadb.Scratch) error {
	replay, err := r.fetchLogs(ctx)
	r.result.Transactions = replay.Transactions
	if err != nil || replay.Transactions == 0 {
		return err
	}

	count := r.step("replaying", "transactions")(int64(replay.Transactions))
	if err := scratch.Replay(ctx, replay.Files, replay.Offset, count); err != nil {
		return err
	}

	return r.checkStatements(ctx, scratch, replay)
}

// stageTables copies the requested tables from the throw-away server into staging databases of the running server.
func (r *restore) stageTables(ctx context.Context, scratch *mariadb.Scratch) (err error) {
	r.tables.Replicas, err = r.replicas(ctx)
	if err != nil {
		return fmt.Errorf("read the servers' notes: %w", err)
	}

	r.tables.Salvage = r.newCopyPath()

	databases, err := r.databasesToStage(ctx, scratch)
	if err != nil {
		return err
	}

	for _, name := range databases {
		if err := r.tables.Stage(ctx, scratch.Conn, name, r.Table, r.step("loading tables", "rows")); err != nil {
			return err
		}
	}

	return nil
}

// databasesToStage returns the requested database, or else all of the site's databases in the throw-away server. In
// the second case, it adds notes about what the restore leaves unchanged.
func (r *restore) databasesToStage(ctx context.Context, scratch *mariadb.Scratch) ([]string, error) {
	if r.Database != "" {
		return []string{r.Database}, nil
	}

	live, err := r.tables.Live.Databases(ctx)
	if err != nil {
		return nil, err
	}

	restored, err := scratch.Databases(ctx)
	if err != nil {
		return nil, err
	}

	for _, name := range live {
		if !slices.Contains(restored, name) {
			r.result.Notes.Add("database %q did not exist then; it stays as it is", name)
		}
	}
	r.result.Notes.Add("accounts and grants stay as they are; to restore them too, stop %s first", r.flavor())

	return restored, nil
}
