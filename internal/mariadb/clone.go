package mariadb

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/progress"
)

// cloningMark is an empty database that exists while a server's data does not match its position.
const cloningMark = "drover_cloning"

// dumpAll makes mariadb-dump write a consistent copy without blocking writers.
var dumpAll = []string{
	"--all-databases", "--single-transaction", "--routines", "--events", "--hex-blob", "--max-allowed-packet=1G",
	"--default-character-set=utf8mb4", "--ignore-table=mysql.gtid_slave_pos",
}

func (c *Cluster) asRoot() []string {
	return []string{"--no-defaults", "--protocol=socket", "--socket=" + c.config.Socket, "--user=root"}
}

// clone replaces all data of the local server with a copy of p's.
func (c *Cluster) clone(ctx context.Context, p *server) error {
	s := c.self
	for _, program := range []string{"mariadb", "mariadb-dump"} {
		if _, err := exec.LookPath(program); err != nil {
			return fmt.Errorf("%s is missing: install mariadb-client", program)
		}
	}
	if err := s.forgetHistory(ctx); err != nil {
		return err
	}
	s.dropClients(ctx)
	databases, err := s.databases(ctx)
	if err != nil {
		return err
	}
	for _, name := range databases {
		if err := s.do(ctx, "drop the old data", "SET foreign_key_checks=0; DROP DATABASE "+quoteName(name)); err != nil {
			return err
		}
	}
	if err := c.copyData(ctx, p); err != nil {
		return err
	}
	// The primary runs the events, and their rows replicate.
	if err := s.do(ctx, "load the accounts", "UPDATE mysql.event SET status='SLAVESIDE_DISABLED' WHERE status='ENABLED'; FLUSH LOCAL PRIVILEGES"); err != nil {
		return err
	}
	if err := s.look(ctx); err != nil {
		return err
	}
	return s.setHistory(ctx, p.history, s.slavePos)
}

func (s *server) forgetHistory(ctx context.Context) error {
	if err := s.detach(ctx); err != nil {
		return err
	}
	// RESET MASTER fails while somebody, such as a backup, reads the log.
	readers, err := s.column(ctx, "id", "SELECT id FROM information_schema.processlist WHERE command LIKE 'Binlog%'")
	if err != nil {
		return err
	}
	for _, id := range readers {
		_ = s.exec(ctx, "KILL CONNECTION "+id) // it may have left by itself
	}
	return s.do(ctx, "reset the binary log", "CREATE DATABASE IF NOT EXISTS "+cloningMark+"; SET GLOBAL rpl_semi_sync_master_enabled=0; RESET MASTER")
}

func (s *server) setHistory(ctx context.Context, history, position gtids) error {
	return s.do(ctx, "set its position", "RESET MASTER; SET GLOBAL gtid_binlog_state=?; SET GLOBAL gtid_slave_pos=?; DROP DATABASE "+cloningMark,
		history.upTo(position).String(), position.String())
}

// copyData pipes a dump of p into the local server. The dump sets gtid_slave_pos.
func (c *Cluster) copyData(ctx context.Context, p *server) error {
	c.meter.Begin("copying "+p.Name, 0, progress.Bytes)
	login, err := memoryFile(fmt.Sprintf("[client]\nhost=%s\nport=%d\nuser=%s\npassword=%s\n", p.Address, c.config.AdminPort, adminAccount, c.secret.password(adminAccount)))
	if err != nil {
		return err
	}
	defer login.Close()
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	dump := exec.CommandContext(ctx, "mariadb-dump", slices.Concat([]string{"--defaults-file=/proc/self/fd/3", "--master-data=1", "--gtid"}, dumpAll)...)
	load := exec.CommandContext(ctx, "mariadb", append(c.asRoot(), "--binary-mode", "--comments", "--max-allowed-packet=1G", "--init-command=SET sql_log_bin=0")...)
	r, w := io.Pipe()
	dump.ExtraFiles, dump.Stdout, load.Stdin = []*os.File{login}, io.MultiWriter(w, c.meter), r
	dumped := make(chan struct{})
	go func() {
		defer close(dumped)
		if err := run(dump); err != nil {
			fail(err)
		}
		w.Close()
	}()
	if err := run(load); err != nil {
		fail(err)
	}
	r.Close()
	<-dumped
	return context.Cause(ctx)
}

// memoryFile keeps a password off the disk and off the command line.
func memoryFile(text string) (*os.File, error) {
	fd, err := unix.MemfdCreate("login", unix.MFD_CLOEXEC)
	if err != nil {
		return nil, err
	}
	f := os.NewFile(uintptr(fd), "login")
	if err = f.Chmod(0o600); err == nil {
		_, err = f.WriteString(text)
	}
	if err != nil {
		f.Close()
		return nil, err
	}
	return f, nil
}
