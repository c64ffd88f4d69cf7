package mariadb

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/agent/backup/blocks"
	"github.com/drover-lvs/drover/internal/agent/backup/tool"
	"github.com/drover-lvs/drover/internal/net/flavor"
	"github.com/drover-lvs/drover/internal/net/sqlconn"
)

// A Job is one attempt to back up a server.
type Job struct {
	Account Account
	Data    string                         // the server's data directory
	Work    string                         // a private folder for temporary files
	Noting  func(count int64) tool.Counter // called after the copy, with the number of tables to checksum

	// For MariaDB.
	Since       uint64   // ToLSN of the base; 0 for a full backup
	Exclude     []string // the File of each DamageError so far
	AtAdminPort bool     // set after ErrTryAdminPort

	// For MySQL.
	Base        *blocks.Hashes // Blocks of the base; nil for a full backup
	CloneFolder string         // where the server may write its copy; "" chooses a place
	Options     []string       // the user's own for the throw-away server
	Packing     func()         // called before the archive is written
}

// Packed describes what a Job has captured.
type Packed struct {
	Moment
	Settings       *Settings
	FromLSN, ToLSN uint64         // MariaDB: the range of InnoDB's changes
	Blocked        time.Duration  // for how long the global lock has held up the site
	Blocks         *blocks.Hashes // MySQL: the state of the files
	Doubt          string         // MySQL: why the checksums are of the copy, and not of the live server
}

// ArchiveName returns the name of what Job.Pack writes for a flavor, without the extensions for
// compression and encryption.
func ArchiveName(f flavor.Flavor) string {
	if f == flavor.MySQL {
		return "mysql.tar"
	}
	return "mariadb.mbstream"
}

// Pack writes the server's archive. MariaDB blocks commits near the end, so w must not stall. The
// error may be ErrRenamed, ErrTryAdminPort, a *DamageError or a *giveway.ConflictError.
func (j Job) Pack(ctx context.Context, w io.Writer) (p Packed, err error) {
	c, err := j.Account.Connect(ctx)
	if err != nil {
		return p, err
	}
	defer c.Close()

	if j.Work, err = os.MkdirTemp(j.Work, ""); err != nil {
		return p, err
	}

	if p.Settings, err = c.Settings(ctx); err != nil {
		return p, err
	}

	err = c.dialect.pack(ctx, j, c, w, &p)
	return p, err
}

func (mariaDialect) pack(ctx context.Context, j Job, c *Conn, w io.Writer, p *Packed) (err error) {
	if err := c.exec(ctx, checkpoint); err != nil && !sqlconn.IsServerError(err) { // it needs SUPER, and only saves space
		return err
	}

	frozen := errors.New("mariadb-backup never sent BACKUP STAGE END: expected MariaDB 10.6 or later")
	s := &stages{data: j.Data, beforeEnd: func() { frozen = p.freeze(ctx, c, j.Data, j.Exclude) }}
	if p.Blocked, err = j.runBesideSite(ctx, w, s); err != nil {
		return err
	}

	err = frozen
	if err == nil {
		err = p.noteBesideSite(ctx, j, c)
	}
	if err != nil {
		return fmt.Errorf("note the tables' checksums: %w", err)
	}

	p.FromLSN, p.ToLSN, err = readCheckpoints(j.Work)
	return err
}

// checkpoint is an SQL block that has InnoDB flush dirty pages for up to two seconds before a
// backup. The next incremental backup copies every page changed since this backup's checkpoint,
// which on a quiet server could be days old. The server runs the block to its end, and so restores
// its flush settings, even if the client dies.
var checkpoint = `BEGIN NOT ATOMIC
	DECLARE high DOUBLE DEFAULT @@innodb_max_dirty_pages_pct;
	DECLARE low DOUBLE DEFAULT @@innodb_max_dirty_pages_pct_lwm;
	DECLARE tries INT DEFAULT 100;
	IF high > 0 AND ` + status("INNODB_CHECKPOINT_AGE") + ` > 262144 THEN
		SET GLOBAL innodb_max_dirty_pages_pct_lwm=0, GLOBAL innodb_max_dirty_pages_pct=0;
		WHILE tries > 0 AND ` + status("INNODB_CHECKPOINT_AGE") + ` > 262144 DO
			DO SLEEP(0.02);
			SET tries=tries-1;
		END WHILE;
		SET GLOBAL innodb_max_dirty_pages_pct=high, GLOBAL innodb_max_dirty_pages_pct_lwm=low;
	END IF;
END`

// A connectError says that mariadb-backup could not log in.
type connectError struct{ error }

// ErrTryAdminPort means that the caller should discard the archive, and retry with Job.AtAdminPort.
var ErrTryAdminPort = errors.New("mariadb-backup could not log in at the socket")

// run runs mariadb-backup. The program needs connections of its own, and ours may have been the last ones at the socket.
func (j Job) run(ctx context.Context, w io.Writer, s *stages) error {
	admin, hasAdminPort := j.Account.adminLogin()
	if hasAdminPort && j.AtAdminPort {
		return j.runAs(ctx, admin, w, s)
	}

	password, err := j.Account.password()
	if err != nil {
		return err
	}

	local := sqlconn.Login{Network: "unix", Address: j.Account.Socket, User: j.Account.User, Password: password}
	err = j.runAs(ctx, local, w, s)

	// The program opens some connections after it has begun the archive, so a second run can't write to w.
	if _, failed := errors.AsType[connectError](err); failed && hasAdminPort {
		return ErrTryAdminPort
	}

	return err
}

func (j Job) runAs(ctx context.Context, l sqlconn.Login, w io.Writer, s *stages) error {
	work, err := os.Open(j.Work)
	if err != nil {
		return err
	}
	defer work.Close()

	socket := socketIn(work, "relay")
	stop, err := relay(ctx, socket, l, s.onQuery)
	if err != nil {
		return err
	}
	defer stop()

	cmd := tool.Command(ctx, "mariadb-backup", "--no-defaults", "--backup", "--stream=mbstream", "--host=localhost", "--socket="+socket, "--skip-ssl",
		"--skip-ssl-verify-server-cert", "--user="+l.User, "--extra-lsndir="+j.Work, "--target-dir="+filepath.Join(j.Work, "target"), "--tmpdir="+j.Work,
		"--log-copy-interval=100", openFiles())
	if j.Since > 0 {
		cmd.Args = append(cmd.Args, fmt.Sprint("--incremental-lsn=", j.Since))
	}
	if len(j.Exclude) > 0 {
		cmd.Args = append(cmd.Args, exclude(j.Exclude))
	}

	cmd.Stdout = w
	cmd.Env = append(cmd.Env, "MYSQL_PWD="+l.Password)
	renames := &watcher{text: ".ren\n"} // mariadb-backup logs such a file for each renamed table
	cmd.Stderr = io.MultiWriter(cmd.Stderr, renames, s)

	started := time.Now()
	err = completed(cmd)
	switch {
	case err != nil && strings.Contains(cmd.Log(), "Failed to connect to "):
		return connectError{err}
	case err != nil:
		return explainFailure(cmd.Log(), j.Data, started, err)
	case renames.seen && j.Since > 0:
		return ErrRenamed
	}

	return nil
}

// ErrRenamed means that the caller should retry with a full backup. mariadb-backup 10.11 fails if a table is renamed
// while it lists the files. If tables swap names during an incremental backup, it reports success and later can't
// prepare that backup.
var ErrRenamed = errors.New("a table was renamed or dropped during the backup")

// A watcher looks for a text in what is written to it.
type watcher struct {
	text, rest string
	seen       bool
}

func (w *watcher) Write(p []byte) (int, error) {
	all := w.rest + string(p)
	w.seen = w.seen || strings.Contains(all, w.text)
	w.rest = all[max(len(all)-len(w.text), 0):]
	return len(p), nil
}

// openFiles returns the option that lets mariadb-backup open as many files as the system allows, up to 262,144. It
// tries to raise this process's hard limit to that number.
func openFiles() string {
	var limit unix.Rlimit
	_ = unix.Getrlimit(unix.RLIMIT_NOFILE, &limit) // 0 is mariadb-backup's default

	const enough = 1 << 18
	if limit.Max < enough && unix.Setrlimit(unix.RLIMIT_NOFILE, &unix.Rlimit{Cur: limit.Cur, Max: enough}) == nil { // root may
		limit.Max = enough
	}

	return fmt.Sprint("--open-files-limit=", min(limit.Max, enough))
}

// completed runs mariadb-backup, and returns an error unless it also logs "completed OK!". Its exit
// status alone does not prove success.
func completed(cmd *tool.Cmd) error {
	err := cmd.Run()
	if err == nil && !strings.Contains(cmd.Log(), "completed OK!") {
		return errors.New(`mariadb-backup ended without "completed OK!"`)
	}
	if err != nil && strings.Contains(cmd.Log(), "error number 24 ") {
		return errors.New("mariadb-backup opens every table at once: raise ulimit -Hn, or LimitNOFILE, above the number of tables")
	}

	return err
}

func readCheckpoints(folder string) (from, to uint64, err error) {
	text, err := os.ReadFile(filepath.Join(folder, "xtrabackup_checkpoints"))
	if errors.Is(err, fs.ErrNotExist) {
		text, err = os.ReadFile(filepath.Join(folder, "mariadb_backup_checkpoints")) // since MariaDB 11.1
	}

	values := map[string]uint64{}
	for line := range strings.Lines(string(text)) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), " = ")
		values[name], _ = strconv.ParseUint(value, 10, 64)
	}
	if err == nil && values["to_lsn"] == 0 {
		err = fmt.Errorf("mariadb-backup left no to_lsn in %s: is the disk full?", folder)
	}

	return values["from_lsn"], values["to_lsn"], err
}

// Size estimates the bytes of a full backup.
func Size(data string) (bytes int64) {
	_ = filepath.WalkDir(data+"/", func(path string, d fs.DirEntry, err error) error {
		if err == nil && (filepath.Dir(path) != data || strings.HasPrefix(d.Name(), "ibdata")) {
			if info, err := d.Info(); err == nil {
				bytes += info.Size()
			}
		}
		return nil
	})

	return bytes
}
