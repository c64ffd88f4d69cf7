package clone

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"runtime"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/drover-lvs/drover/internal/net/sqlconn"
	"github.com/drover-lvs/drover/internal/text/progress"
)

var loadOptions = []string{"--default-character-set=utf8mb4", "--binary-mode", "--comments", "--max-allowed-packet=1G"}

// loadSettings let a dump create all that its server had, whatever the site's defaults are by now.
const loadSettings = "--init-command=SET sql_log_bin=0, autocommit=1, completion_type=0, sql_safe_updates=0, sql_quote_show_create=1, " +
	"explicit_defaults_for_timestamp=1, innodb_strict_mode=0"

// replaceData drops all data of the local server, and then calls load. It leaves the database
// session.CloningMark in place, for the caller to drop.
func (c *Cloner) replaceData(ctx context.Context, load func() error) error {
	return c.AllowWrites(ctx, func() error { return c.dropAndLoad(ctx, load) })
}

func (c *Cloner) dropAndLoad(ctx context.Context, load func() error) error {
	s := c.Local

	// The dump replaces the accounts, so the passwords of this machine are read first.
	loadAccounts, err := s.dialect().readLogins(ctx, c)
	if err != nil {
		return fmt.Errorf("%s: read its account: %w", s.ServerName, err)
	}

	// From here on, the server is marked as cloning, so no failover counts on its data.
	if err := c.Reset(ctx); err != nil {
		return err
	}

	if err := s.rollBackPrepared(ctx); err != nil {
		return err
	}

	databases, err := s.Databases(ctx)
	if err != nil {
		return err
	}

	for _, name := range databases {
		if err := s.dropDatabase(ctx, name); err != nil {
			return err
		}
	}

	restoreLimits, err := c.raiseLimits(ctx)
	if err != nil {
		return err
	}
	defer restoreLimits()

	c.Meter.Begin("loading "+s.ServerName, 0, progress.Bytes)
	if err := load(); err != nil {
		return err
	}

	return loadAccounts(context.WithoutCancel(ctx))
}

// dropDatabase drops a database. The database stays if its folder has other files, as from SELECT INTO OUTFILE. A dump
// then replaces its tables.
func (s *Server) dropDatabase(ctx context.Context, name string) error {
	const errNotEmpty = 1010
	was, err := s.One(ctx, "SELECT default_collation_name c FROM information_schema.schemata WHERE schema_name=?", name)
	if err == nil {
		err = s.Do(ctx, "drop the old data", "SET foreign_key_checks=0; DROP DATABASE "+sqlconn.QuoteName(name))
	}
	if sqlconn.IsError(err, errNotEmpty) {
		return s.Do(ctx, "keep the database",
			"ALTER DATABASE "+sqlconn.QuoteName(name)+" COLLATE "+sqlconn.QuoteName(was["c"]))
	}

	return err
}

// maxLoaders is how many large tables are loaded at once.
const maxLoaders = 4

// loadParts loads a dump phase by phase. Each table gets only one session, so its rows keep their order, and can't deadlock.
func (c *Cloner) loadParts(ctx context.Context, s *spool) error {
	c.Meter.Set(0, s.size())
	load := func(ctx context.Context, parts ...part) error {
		return c.runLoader(ctx, func(w io.Writer) error { return decompress(w, io.TeeReader(s.open(parts...), c.Meter)) })
	}

	tables := s.partsOf(phaseRows)
	if len(tables) < 2 {
		return load(ctx, s.parts...)
	}

	if err := load(ctx, s.partsOf(phaseFirst)...); err != nil {
		return err
	}

	// The largest table begins first, or it would still be loading long after the others.
	slices.SortFunc(tables, func(a, b part) int { return cmp.Compare(b.size, a.size) })

	loaders, loading := errgroup.WithContext(ctx)
	loaders.SetLimit(min(maxLoaders, runtime.GOMAXPROCS(0)))
	for _, rows := range tables {
		loaders.Go(func() error { return load(loading, rows) })
	}
	if err := loaders.Wait(); err != nil {
		return err
	}

	return load(ctx, s.partsOf(phaseLast)...)
}

// runLoader runs the SQL that dump writes in a session of the local server, outside the binary log.
func (c *Cloner) runLoader(ctx context.Context, dump func(io.Writer) error, options ...string) error {
	// When one end of the pipe fails, the other fails too. The context keeps the first error, which is the cause.
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)

	r, w := io.Pipe()
	dumped := make(chan struct{})
	go func() {
		defer close(dumped)

		if err := dump(w); err != nil {
			fail(err)
		}
		w.Close()
	}()

	loader := c.Local.dialect().loader()
	args := slices.Concat(loader[1:], loadOptions, options)
	if err := c.Local.RunClient(ctx, r, nil, loader[0], args...); err != nil {
		fail(err)
	}

	// If the loader has ended early, the dump is blocked in a write.
	r.Close()
	<-dumped

	return context.Cause(ctx)
}

const readLoadLimits = "SELECT @@global.max_allowed_packet bytes, @@global.log_bin_trust_function_creators trust, " +
	"@@global.innodb_default_row_format format"

// raiseLimits changes the global variables that could stop a load, and returns the function that sets them back.
func (c *Cloner) raiseLimits(ctx context.Context) (restore func(), err error) {
	limits, err := c.Local.One(ctx, readLoadLimits)
	if err != nil {
		return nil, err
	}

	// After a killed load, the limits are still raised, and only the journal has the site's values.
	if old, err := c.journal().read(); err == nil && old.Limits != nil {
		limits = old.Limits
	}

	// A row is longer as SQL than it was when the primary accepted it. MySQL refuses a function that is not declared
	// deterministic, even in a session without the binary log. And a table may be too wide for an older row format.
	const set = "SET GLOBAL max_allowed_packet=?, GLOBAL log_bin_trust_function_creators=?, GLOBAL innodb_default_row_format=?"
	if err := c.Local.Do(ctx, "allow long rows and all functions", set, 1<<30, 1, "dynamic"); err != nil {
		return nil, err
	}

	return func() {
		// If this fails, the next restart sets the limits back.
		_ = c.Local.Exec(context.WithoutCancel(ctx), set, limits.Uint("bytes"), limits.Uint("trust"), limits["format"])
	}, nil
}
