package clone

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/drover-lvs/drover/internal/agent/giveway"
	"github.com/drover-lvs/drover/internal/agent/mariadb/compare"
	"github.com/drover-lvs/drover/internal/net/sqlconn"
)

// pinBatch is how many tables one request pins.
const pinBatch = 200

// errBusy means that a snapshot can't begin at the moment.
var errBusy = errors.New("a long statement, LOCK TABLES or a waiting commit is in the way (see SHOW PROCESSLIST)")

// A snapshot keeps the tables of a server as they were at one position, and lets each table go once it is copied.
//
// InnoDB's snapshot covers only the rows: after a RENAME, it shows another table under the same name. So the reader also
// pins each table, by taking its metadata lock.
type snapshot struct {
	source *Server

	freezer  *Server // keeps all definitions still until thaw
	unfreeze string  // its statement that ends that
	reader   *Server // has InnoDB's snapshot
	position positionFunc
	lacksXA  bool

	mu          sync.Mutex         // lets the guard read what follows
	sessions    map[*Server]uint64 // with their connection IDs
	frozen      bool
	tables      []table         // the tables that are still to be copied, in order
	stillLocked []giveway.Table // the copied tables whose holder has more to copy
}

// connect opens a session that lasts until close.
func (sn *snapshot) connect(ctx context.Context) (*Server, error) {
	s, err := sn.source.connectAgain(ctx)
	if err != nil {
		return nil, err
	}

	id, err := s.ConnectionID(ctx)
	if err != nil {
		s.Close()
		return nil, err
	}

	sn.change(func() { sn.sessions[s] = id })

	// A machine that vanishes must not keep the locks for long.
	return s, s.Exec(ctx, compare.Settings+"; SET net_write_timeout=30, lock_wait_timeout=1, "+scratchSettings)
}

func (sn *snapshot) change(f func()) {
	sn.mu.Lock()
	defer sn.mu.Unlock()
	f()
}

// begin freezes the server's definitions, and opens the snapshot. The caller must call thaw soon.
func (sn *snapshot) begin(ctx context.Context, o *order) (err error) {
	if sn.freezer, err = sn.connect(ctx); err != nil {
		return err
	}
	if sn.reader, err = sn.connect(ctx); err != nil {
		return err
	}

	// An ALTER that has locked its table may be waiting for the freezer, so the reader must not wait for the ALTER.
	if err := sn.reader.Exec(ctx, "SET lock_wait_timeout=0"); err != nil {
		return err
	}

	dialect := sn.source.dialect()
	sn.change(func() { sn.frozen = true })
	if sn.unfreeze, err = dialect.freeze(ctx, sn.freezer); err != nil {
		return err
	}

	listed, err := sn.reader.tables(ctx)
	if err != nil {
		return err
	}
	tables := o.sort(listed)

	// The tables without snapshots are locked first, so that their rows match the position.
	for stage := range stageLarge + 1 {
		if err := sn.lock(ctx, tables, stage); err != nil {
			return err
		}
	}

	sn.lacksXA, err = sn.reader.watchXA(ctx, func() error {
		return sn.reader.Exec(ctx, "START TRANSACTION WITH CONSISTENT SNAPSHOT")
	})
	if err != nil {
		return err
	}

	if sn.position, err = dialect.notePosition(ctx, sn.freezer, sn.reader); err != nil {
		return err
	}
	if err := sn.pin(ctx, tables); err != nil {
		return err
	}

	sn.change(func() { sn.tables = tables })
	return nil
}

// lock locks the tables of a stage that have no snapshots. Each stage gets a session, because UNLOCK TABLES ends all of a
// session's locks.
func (sn *snapshot) lock(ctx context.Context, tables []table, stage stage) error {
	var locked []*table
	for i, t := range tables {
		if t.stage == stage && needsLock(t.Row) {
			locked = append(locked, &tables[i])
		}
	}
	if len(locked) == 0 {
		return nil
	}

	locker, err := sn.connect(ctx)
	if err != nil {
		return err
	}
	if err := locker.lockTables(ctx, locked); err != nil {
		return err
	}

	for _, t := range locked {
		// The list has no engine for a table that was locked, or is damaged. A damaged table has failed by now.
		if t.Row["engine"] == "" {
			return errBusy
		}
		t.holder = locker
	}

	locked[len(locked)-1].release = "UNLOCK TABLES"
	return nil
}

// lockTables blocks writes to the tables. It turns the binary log on for that on a primary: the first session that opens
// a MEMORY table after a restart logs that the table is empty. A primary's replicas need that entry, but on a replica it
// would break replication.
func (s *Server) lockTables(ctx context.Context, tables []*table) error {
	var locks []string
	for _, t := range tables {
		locks = append(locks, tableName(t.Row)+" READ")
	}

	return s.Do(ctx, "lock the tables that are not InnoDB",
		fmt.Sprintf("SET sql_log_bin=%t; LOCK TABLES %s; SET sql_log_bin=0", s.Writable, strings.Join(locks, ", ")))
}

// pin takes the metadata lock of each table that is not locked yet, in the reader's session. A rollback to a savepoint
// releases the metadata locks that were taken since, so the table that is copied first is pinned last.
func (sn *snapshot) pin(ctx context.Context, tables []table) error {
	var statements []string
	for i, t := range slices.Backward(tables) {
		if t.holder != nil {
			continue
		}

		savepoint := fmt.Sprint("SAVEPOINT s", i)
		tables[i].holder = sn.reader
		tables[i].release = "ROLLBACK TO " + savepoint

		// The freezer keeps the first tables still. Opening a FEDERATED table would need its remote server.
		if t.stage == stageFrozen {
			statements = append(statements, savepoint)
		} else {
			statements = append(statements, savepoint+"; "+sn.source.dialect().pinTable(tables[i]))
		}
	}

	for batch := range slices.Chunk(statements, pinBatch) {
		if err := sn.reader.Do(ctx, "open the tables", strings.Join(batch, "; ")); err != nil {
			return err
		}
	}

	return nil
}

// thaw lets the site create tables again, and alter those that are copied. If it succeeds, the freeze has held all along.
func (sn *snapshot) thaw(ctx context.Context) error {
	if err := sn.freezer.Do(ctx, "let the site go on", sn.unfreeze); err != nil {
		return err
	}
	sn.change(func() { sn.frozen = false })

	return sn.reader.Exec(ctx, "SET lock_wait_timeout=30")
}

// each calls visit with the remaining tables up to the end of a stage, and lets each table go afterwards.
func (sn *snapshot) each(ctx context.Context, last stage, visit func(table) error) error {
	for len(sn.tables) > 0 && sn.tables[0].stage <= last {
		t := sn.tables[0]

		err := visit(t)
		if err == nil && t.release != "" {
			err = t.holder.Exec(ctx, t.release)
		}
		if err != nil {
			return fmt.Errorf("copy the table %q: %w", nameOf(t.Row), err)
		}

		sn.change(func() { sn.advance(t) })
	}

	return nil
}

// advance notes that the next table, t, is copied.
func (sn *snapshot) advance(t table) {
	sn.tables = sn.tables[1:]
	if t.release == "" {
		sn.stillLocked = append(sn.stillLocked, nameOf(t.Row))
	} else {
		sn.stillLocked = nil
	}
}

func (sn *snapshot) locks() giveway.Locks {
	sn.mu.Lock()
	defer sn.mu.Unlock()

	locks := giveway.Locks{Global: sn.frozen, Read: slices.Clone(sn.stillLocked)}
	for _, t := range sn.tables {
		if needsLock(t.Row) {
			locks.Read = append(locks.Read, nameOf(t.Row))
		} else {
			locks.Metadata = append(locks.Metadata, nameOf(t.Row))
		}
	}

	return locks
}

// kill ends the sessions on the server, even in the middle of a statement.
func (sn *snapshot) kill(ctx context.Context, guard giveway.Guard) {
	sn.mu.Lock()
	defer sn.mu.Unlock()

	for _, id := range sn.sessions {
		guard.Kill(ctx, id)
	}
}

func (sn *snapshot) close() {
	for s := range sn.sessions {
		s.Close()
	}
}

// isBusy reports whether err says that the site's own locks were in the way.
func isBusy(err error) bool {
	return errors.Is(err, errBusy) || sqlconn.IsError(err, sqlconn.CodeLockWait, sqlconn.CodeDeadlock)
}
