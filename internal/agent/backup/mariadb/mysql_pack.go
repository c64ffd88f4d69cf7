package mariadb

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/agent/backup/blocks"
)

// A cloning is one backup of MySQL. Nothing can open a snapshot at the instant of a clone. So it
// opens one just after, and rolls the copy forward to there with the binary logs.
type cloning struct {
	Job
	live     *Conn
	server   Info
	settings *Settings
	data     string // the copy
	uncloned string // the files of the other engines
	cloned   time.Time
	damaged  []string // the tables whose files were taken out of the copy

	snapshot Moment        // zero if the server could not be locked
	blocked  time.Duration // for how long the server was locked
	doubt    string        // why the copy can't be rolled forward to the snapshot
}

func (mysqlDialect) pack(ctx context.Context, j Job, c *Conn, w io.Writer, p *Packed) (err error) {
	defer func() { _ = os.RemoveAll(j.Work) }() // the whole work folder goes later

	k := &cloning{
		Job:      j,
		live:     c,
		settings: p.Settings,
		data:     filepath.Join(j.Work, "data"),
		uncloned: filepath.Join(j.Work, "uncloned"),
	}

	if k.server, err = c.Info(ctx); err != nil {
		return err
	}

	if err := CheckProgram(ctx, c.version); err != nil {
		return err
	}

	if err := j.clone(ctx, c, k.data); err != nil {
		return err
	}

	k.cloned = time.Now()
	if k.damaged, err = dropDamaged(ctx, k.data, j.Data, k.server.Layout.PageSize); err != nil {
		return err
	}

	if err := k.noteLive(ctx); err != nil {
		return fmt.Errorf("note the tables' checksums: %w", err)
	}

	if err := k.finishCopy(ctx, p); err != nil {
		return err
	}

	p.Blocked = k.blocked

	j.Packing()
	p.Blocks, err = blocks.Pack(ctx, w, k.data, j.Base)
	return err
}

// finishCopy turns the clone into the data directory of a server that was shut down, and sets p.Moment to its moment.
func (k *cloning) finishCopy(ctx context.Context, p *Packed) error {
	s, err := StartScratch(ctx, k.live.version, k.data, k.Work, k.server.Layout, k.settings, append(withCloneStatus(), k.Options...))
	if err != nil {
		return fmt.Errorf("open the clone: %w", err)
	}
	defer s.Close()

	at, err := s.row(ctx, "SELECT binlog_file, binlog_position, gtid_executed FROM performance_schema.clone_status")
	if err != nil {
		return fmt.Errorf("read the clone's position: %w", err)
	}

	own := Moment{
		Time:   k.cloned,
		Log:    filepath.Base(at["binlog_file"]),
		Offset: at.Int("binlog_position"),
		GTID:   at["gtid_executed"],
	}

	if own.Tables, err = s.storedTables(ctx); err != nil {
		return err
	}

	others, err := k.otherEngines(own.Tables)
	if err != nil {
		return err
	}

	behind := own.Log != k.snapshot.Log || own.Offset != k.snapshot.Offset
	if k.doubt == "" && behind && k.settings.Format != "ROW" {
		k.doubt = "binlog_format is not ROW"
	}

	p.Moment = k.snapshot
	switch {
	case k.doubt != "":
		p.Moment = own
		p.Doubt = k.doubt

		if err := k.noteCopy(ctx, s, &p.Moment); err != nil {
			return err
		}

		if others && behind { // they are ahead of the InnoDB tables
			p.Time = k.snapshot.Time
			p.Log = ""
			p.GTID = ""
		}

	case behind:
		if err := k.rollForward(ctx, s, own, others); err != nil {
			return fmt.Errorf("roll the clone forward: %w", err)
		}
	}

	if p.GTID, err = k.live.usableGTIDs(ctx, p.GTID); err != nil {
		return err
	}

	// A restored server follows no primary, and gets a server_uuid of its own.
	if err := s.exec(ctx, "RESET REPLICA ALL"); err != nil {
		return err
	}

	if err := s.Shutdown(ctx); err != nil {
		return err
	}

	return errors.Join(putUncloned(k.uncloned, k.data), os.Remove(filepath.Join(k.data, "auto.cnf")), os.RemoveAll(filepath.Join(k.data, "#clone")))
}

// withCloneStatus returns the options for a server that has the table clone_status. They turn off
// the rest of the performance schema, which would double the server's memory.
func withCloneStatus() []string {
	options := []string{"--performance-schema=ON", "--plugin-load-add=mysql_clone.so", "--performance-schema-instrument=%=OFF"}
	for _, size := range []string{
		"digests-size", "error-size", "accounts-size", "hosts-size", "users-size", "max-thread-instances", "max-table-instances", "max-table-handles",
		"max-file-instances", "max-mutex-instances", "max-rwlock-instances", "events-statements-history-long-size",
		"events-transactions-history-long-size", "events-stages-history-long-size", "events-waits-history-long-size",
	} {
		options = append(options, "--performance-schema-"+size+"=0")
	}

	return options
}

// otherEngines reports whether the site has tables that are not InnoDB's. Such tables are empty in the clone, so
// otherEngines fails unless the snapshot has the files of each.
func (k *cloning) otherEngines(cloned []Table) (found bool, err error) {
	for _, t := range cloned {
		if t.Engine == "InnoDB" {
			continue
		}
		if k.snapshot.Time.IsZero() {
			return false, fmt.Errorf("%s table %q can only be copied under a lock, and %s", t.Engine, t, k.doubt)
		}
		isSameTable := func(now Table) bool { return now.is(t) && now.Engine == t.Engine }
		if !slices.ContainsFunc(k.snapshot.Tables, isSameTable) {
			return false, ErrRenamed
		}

		found = true
	}

	return found, nil
}

// rollForward applies the transactions between the clone's moment and the snapshot. With lenient, a row may be missing.
func (k *cloning) rollForward(ctx context.Context, s *Scratch, from Moment, lenient bool) error {
	logs, err := k.live.logsFrom(ctx, from.Log)
	if err != nil {
		return err
	}

	for _, t := range from.Tables {
		file := t.file + ".ARZ"
		if t.Engine == "ARCHIVE" { // a clone has not even an empty file for it
			if err := copyFile(filepath.Join(k.uncloned, file), filepath.Join(k.data, file), false); err != nil {
				return err
			}
		}
	}

	arguments := []string{fmt.Sprint("--start-position=", from.Offset), fmt.Sprint("--stop-position=", k.snapshot.Offset)}
	if lenient {
		arguments = append(arguments, "--idempotent")
	}

	for _, name := range logs[:slices.Index(logs, k.snapshot.Log)+1] {
		arguments = append(arguments, filepath.Join(k.server.Logs, name))
	}

	return s.apply(ctx, arguments, func(int64) {})
}

// noteCopy takes the checksums of the InnoDB tables from the copy itself, and the other tables' checksums from the
// snapshot.
func (k *cloning) noteCopy(ctx context.Context, s *Scratch, m *Moment) error {
	for i, t := range m.Tables {
		if t.Engine != "InnoDB" {
			m.Tables[i] = k.snapshot.Tables[slices.IndexFunc(k.snapshot.Tables, t.is)]
		}
	}

	if err := s.exec(ctx, "START TRANSACTION", "SAVEPOINT moment"); err != nil {
		return err
	}

	return m.note(ctx, s.Conn, s.measure, k.data, k.Noting(int64(len(m.Tables))))
}
