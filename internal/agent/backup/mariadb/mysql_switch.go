package mariadb

import (
	"context"
	"crypto/rand"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/net/sqlconn"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

// runSwitch hands the script to a client program that outlives this process: MySQL has no compound
// statement that could hold it. That program stops at the first error. The switch is then completed
// or undone as after a crash.
func (d mysqlDialect) runSwitch(ctx context.Context, t *Transfer, l *Load, s script) (problem string, err error) {
	c := t.Live
	if err := c.exec(ctx, "DO RELEASE_LOCK('drover_restore')"); err != nil {
		return "", err
	}

	failed := d.runDetached(ctx, c, filepath.Dir(t.Journal), l, s)
	if err := c.LockRestores(ctx); err != nil || failed == nil {
		return "", err
	}

	undone, problem, err := l.recover(ctx, c)
	if undone && err == nil {
		err = failed
	}

	return problem, err
}

func (d mysqlDialect) runDetached(ctx context.Context, c *Conn, folder string, l *Load, s script) error {
	all := slices.Concat([]string{c.sql.session, "DO GET_LOCK('drover_restore', 120)"}, l.settings(c), []string{"USE " + sqlconn.QuoteName(l.Database)})
	var statements []statement
	for _, stage := range s.stages {
		statements = append(statements, stage.do...)
	}

	for _, s := range slices.Concat(statements, s.after, s.last) {
		all = append(all, s.set(), string(s.Text))
	}

	input, err := os.CreateTemp(folder, "switch")
	if err != nil {
		return err
	}
	defer input.Close()

	end := "\n//" + rand.Text()[:12] + "\n"
	if err := os.Remove(input.Name()); err != nil {
		return err
	}

	if _, err := input.WriteAt([]byte("DELIMITER "+end[1:]+strings.Join(all, end)+end), 0); err != nil {
		return err
	}

	lock, err := lockSwitch(ctx, folder)
	if err != nil {
		return err
	}
	defer lock.Close()

	cmd := d.client(ctx, c.socket, c.user, c.password)
	cmd.Stdin = input
	cmd.ExtraFiles = []*os.File{lock}
	cmd.SysProcAttr.Pdeathsig = 0

	return cmd.Run()
}

// lockSwitch waits until no client program runs a switch for the journal in a folder. Closing the file ends the lock.
func lockSwitch(ctx context.Context, folder string) (*os.File, error) {
	f, err := os.Open(folder)
	for err == nil {
		err = unix.Flock(int(f.Fd()), unix.LOCK_EX|unix.LOCK_NB)
		if err == nil {
			return f, nil
		}
		if errors.Is(err, unix.EWOULDBLOCK) {
			err = sleep.For(ctx, 50*time.Millisecond)
		}
	}

	f.Close()
	return nil, err
}

func (mysqlDialect) run(ctx context.Context, c *Conn, s script) (problem string, err error) {
	defer func() { err = errors.Join(err, c.exec(ctx, c.sql.session)) }()

	for _, stage := range s.stages {
		for _, step := range stage.do {
			if err := c.exec(ctx, step.set(), string(step.Text)); err != nil {
				_, _ = c.tryAll(ctx, stage.undo) // err is the cause
				return "", err
			}
		}
	}

	problem, err = c.tryAll(ctx, s.after)
	if err != nil || problem != "" {
		return problem, err
	}

	return c.tryAll(ctx, s.last)
}

// tryAll runs statements, and joins the server's errors into problem.
func (c *Conn) tryAll(ctx context.Context, statements []statement) (problem string, err error) {
	var problems []string
	for _, s := range statements {
		switch err := c.exec(ctx, s.set(), string(s.Text)); {
		case strings.HasPrefix(string(s.Text), "ALTER TABLE ") && sqlconn.IsError(err, sqlconn.CodeCantDrop, sqlconn.CodeNoTable): // MySQL has no IF EXISTS here
		case sqlconn.IsServerError(err):
			problems = append(problems, err.Error())
		case err != nil:
			return "", err
		}
	}

	return strings.Join(problems, "; "), nil
}
