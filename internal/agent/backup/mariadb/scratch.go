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

// StartScratch starts a server on data, which is of a server with the version v. work is a private
// folder, and options are the user's own for the server. settings is nil for a backup of Drover
// 0.2.0.
func StartScratch(ctx context.Context, v flavor.Version, data, work string, l Layout, settings *Settings, options []string) (_ *Scratch, err error) {
	s := &Scratch{ended: make(chan struct{})}
	if settings != nil {
		s.settings = *settings
	}

	if s.launch, err = dialectOf(v).scratch(ctx, data, work, l); err != nil {
		return nil, err
	}

	password := "a1-" + rand.Text()
	if err := os.WriteFile(filepath.Join(work, "init.sql"), fmt.Appendf(nil, s.launch.account, password), 0o600); err != nil {
		return nil, err
	}

	if s.work, err = os.Open(work); err != nil {
		return nil, err
	}

	ctx, s.kill = context.WithCancel(ctx)
	go func() {
		defer close(s.ended)
		s.err = s.runIsolated(ctx, s.arguments(data, l, options))
	}()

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

func (s *Scratch) arguments(data string, l Layout, options []string) []string {
	files := strings.Split(l.DataFiles, ";")
	for i := range files {
		files[i] = filepath.Base(files[i]) // never the live server's
	}

	work := s.work.Name()
	return slices.Concat(s.launch.first, []string{
		"--innodb-flush-log-at-trx-commit=0", "--innodb-doublewrite=0", "--innodb-buffer-pool-load-at-startup=0", "--key-buffer-size=16M", "--max-allowed-packet=1G",
		fmt.Sprint("--innodb-page-size=", l.PageSize), "--innodb-data-file-path=" + strings.Join(files, ";"), fmt.Sprint("--lower-case-table-names=", l.LowerCase),
		"--innodb-strict-mode=OFF", // the server took every statement in its logs, whatever the session had set
	}, s.settings.Options, options, s.launch.last, []string{ // last, so nothing overrides them
		"--user=root", "--datadir=" + data, "--socket=" + socketIn(s.work, "scratch"), "--tmpdir=" + work, "--secure-file-priv=" + work,
		"--pid-file=" + filepath.Join(work, "scratch.pid"), "--init-file=" + filepath.Join(work, "init.sql"),
		"--skip-networking", "--event-scheduler=OFF", "--skip-log-bin", "--skip-symbolic-links",
	})
}

// Replay applies binary logs to the throw-away server, from an offset in the first log to the end
// of the last. It reports the transactions to the progress callback count.
func (s *Scratch) Replay(ctx context.Context, logs []string, offset int64, count tool.Counter) error {
	if offsets, err := s.zoneOffsets(ctx); err != nil {
		return err
	} else if s.settings.Offsets != "" && offsets != s.settings.Offsets {
		return fmt.Errorf("the backup's server had another time zone (%s): install tzdata, or set TZ to that zone",
			cmp.Or(s.settings.Zone, "unnamed"))
	}

	return s.apply(ctx, append([]string{fmt.Sprint("--start-position=", offset)}, logs...), count)
}

// apply runs what the log reader prints when it gets the arguments.
func (s *Scratch) apply(ctx context.Context, arguments []string, count tool.Counter) error {
	read := s.dialect.logReader(ctx, append([]string{"--verify-binlog-checksum", "--local-load=" + s.work.Name()}, arguments...)...)
	apply := s.dialect.client(ctx, s.socket, s.user, s.password)
	apply.Args = append(apply.Args, "--local-infile")

	return tool.Pipe(
		func(w io.Writer) error {
			return tool.Pipe(
				func(raw io.Writer) error {
					read.Stdout = raw
					return read.Run()
				},
				func(raw io.Reader) error { return joinComments(w, raw) })
		},
		func(r io.Reader) error {
			apply.Stdin = io.TeeReader(r, transactions(count))
			return apply.Run()
		})
}

// transactions is a writer that counts the transactions in the log reader's output, closely enough to show progress.
type transactions tool.Counter

func (count transactions) Write(p []byte) (int, error) {
	count(int64(bytes.Count(p, []byte("@@session.gtid_seq_no=")) + bytes.Count(p, []byte("@@SESSION.GTID_NEXT="))))
	return len(p), nil
}

// Shutdown stops the server cleanly, so that another can use its data directory.
func (s *Scratch) Shutdown(ctx context.Context) error {
	if err := s.exec(ctx, s.launch.leave...); err != nil {
		return err
	}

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
