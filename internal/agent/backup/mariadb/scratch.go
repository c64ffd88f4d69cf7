package mariadb

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/drover-lvs/drover/internal/agent/backup/tool"
	"github.com/drover-lvs/drover/internal/net/flavor"
	"github.com/drover-lvs/drover/internal/net/sqlconn"
)

// A Scratch is a throw-away server on a prepared backup. It has no network, does not replicate,
// runs no events, and ends with this process.
type Scratch struct {
	*Conn
	work     *os.File
	launch   launch
	settings Settings
	kill     context.CancelFunc
	ended    chan struct{}
	err      error // of the server, once it has ended
}

// scratchUser is our account on a throw-away server. --skip-grant-tables would not do: it refuses
// the GRANTs in a binary log.
const scratchUser = "drover_scratch"

// StartScratch starts a throw-away server on the data directory data, which comes from a server of version v. work is
// a private folder, and options are the user's options for the server. settings is nil for a backup of Drover 0.2.0.
func StartScratch(
	ctx context.Context, v flavor.Version, data, work string, l Layout, settings *Settings, options []string,
) (_ *Scratch, err error) {
	s := &Scratch{ended: make(chan struct{})}
	if settings != nil {
		s.settings = *settings
	}

	s.launch, err = dialectOf(v).scratch(ctx, data, work, l)
	if err != nil {
		return nil, err
	}

	password := "a1-" + rand.Text()
	createAccount := fmt.Appendf(nil, s.launch.account, password)
	if err := os.WriteFile(filepath.Join(work, "init.sql"), createAccount, 0o600); err != nil {
		return nil, err
	}

	s.work, err = os.Open(work)
	if err != nil {
		return nil, err
	}

	ctx, s.kill = context.WithCancel(ctx)
	go func() {
		defer close(s.ended)
		s.err = s.runIsolated(ctx, s.arguments(data, l, options))
	}()

	// Try to connect until the server listens. Give up if the server exits, or answers with an error.
	for {
		s.Conn, err = connect(ctx, socketIn(s.work, "scratch"), scratchUser, password)
		if err == nil {
			return s, nil
		}

		select {
		case <-s.ended:
			err = errors.Join(s.err, ctx.Err())
		case <-time.After(20 * time.Millisecond):
			if !sqlconn.IsServerError(err) {
				continue
			}
		}

		s.Close()
		return nil, fmt.Errorf("start a throw-away %s: %w", v.Flavor, err)
	}
}

// runIsolated runs the server, in an empty network namespace where that is permitted. --skip-networking only stops it
// from listening.
func (s *Scratch) runIsolated(ctx context.Context, arguments []string) error {
	command := func() *tool.Cmd {
		cmd := s.launch.command(ctx, arguments...)
		if s.settings.Zone != "" {
			cmd.Env = append(cmd.Env, "TZ="+s.settings.Zone)
		}
		return cmd
	}

	cmd := command()
	cmd.SysProcAttr.Cloneflags = syscall.CLONE_NEWNET
	if err := cmd.Run(); !errors.Is(err, syscall.EPERM) {
		return err
	}

	return command().Run()
}

// arguments returns the server's command line. A later option overrides an earlier option.
func (s *Scratch) arguments(data string, l Layout, options []string) []string {
	// A path with a folder could lead to the live server's files.
	files := strings.Split(l.DataFiles, ";")
	for i := range files {
		files[i] = filepath.Base(files[i])
	}

	defaults := []string{
		"--innodb-flush-log-at-trx-commit=0",
		"--innodb-doublewrite=0",
		"--innodb-buffer-pool-load-at-startup=0",
		"--key-buffer-size=16M",
		"--max-allowed-packet=1G",
		fmt.Sprint("--innodb-page-size=", l.PageSize),
		"--innodb-data-file-path=" + strings.Join(files, ";"),
		fmt.Sprint("--lower-case-table-names=", l.LowerCase),
		// The backed-up server has accepted every statement in its logs, whatever the session had set.
		"--innodb-strict-mode=OFF",
	}

	// These options come last, so nothing overrides them.
	work := s.work.Name()
	isolation := []string{
		"--user=root",
		"--datadir=" + data,
		"--socket=" + socketIn(s.work, "scratch"),
		"--tmpdir=" + work,
		"--secure-file-priv=" + work,
		"--pid-file=" + filepath.Join(work, "scratch.pid"),
		"--init-file=" + filepath.Join(work, "init.sql"),
		"--skip-networking",
		"--event-scheduler=OFF",
		"--skip-log-bin",
		"--skip-symbolic-links",
	}

	return slices.Concat(s.launch.first, defaults, s.settings.Options, options, s.launch.last, isolation)
}

// Replay applies binary logs to the throw-away server, from an offset in the first log to the end
// of the last. It reports the transactions to the progress callback count.
func (s *Scratch) Replay(ctx context.Context, logs []string, offset int64, count tool.Counter) error {
	offsets, err := s.zoneOffsets(ctx)
	if err != nil {
		return err
	}
	if s.settings.Offsets != "" && offsets != s.settings.Offsets {
		return fmt.Errorf("the backup's server had another time zone (%s): install tzdata, or set TZ to that zone",
			cmp.Or(s.settings.Zone, "unnamed"))
	}

	return s.apply(ctx, append([]string{fmt.Sprint("--start-position=", offset)}, logs...), count)
}

// apply runs the log reader with the arguments, and pipes the SQL that it prints into the server.
func (s *Scratch) apply(ctx context.Context, arguments []string, count tool.Counter) error {
	arguments = append([]string{"--verify-binlog-checksum", "--local-load=" + s.work.Name()}, arguments...)
	reader := s.dialect.logReader(ctx, arguments...)

	client := s.dialect.client(ctx, s.login)
	client.Args = append(client.Args, "--local-infile")

	readLogs := func(w io.Writer) error {
		reader.Stdout = w
		return reader.Run()
	}
	writeSQL := func(w io.Writer) error {
		return tool.Pipe(readLogs, func(raw io.Reader) error { return joinComments(w, raw) })
	}
	runSQL := func(r io.Reader) error {
		client.Stdin = io.TeeReader(r, transactions(count))
		return client.Run()
	}

	return tool.Pipe(writeSQL, runSQL)
}

// transactions is a writer that counts the transactions in the log reader's output, closely enough to show progress.
type transactions tool.Counter

func (count transactions) Write(p []byte) (int, error) {
	fromMariaDB := bytes.Count(p, []byte("@@session.gtid_seq_no="))
	fromMySQL := bytes.Count(p, []byte("@@SESSION.GTID_NEXT="))
	count(int64(fromMariaDB + fromMySQL))

	return len(p), nil
}

// Shutdown stops the server cleanly, so that another server can use its data directory.
func (s *Scratch) Shutdown(ctx context.Context) error {
	if err := s.exec(ctx, s.launch.leave...); err != nil {
		return err
	}

	// A lost connection is no error here, because the server is going down.
	if err := s.exec(ctx, "SHUTDOWN"); sqlconn.IsServerError(err) {
		return err
	}

	s.Conn.Close()
	<-s.ended
	return s.err
}

// Close kills the server.
func (s *Scratch) Close() error {
	s.kill()
	<-s.ended

	if s.Conn != nil {
		s.Conn.Close()
	}

	return s.work.Close()
}
