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
// statement that could hold the script. The program stops at the first error. The switch is then completed
// or undone as after a crash.
func (d mysqlDialect) runSwitch(ctx context.Context, t *Transfer, l *Load, s script) (problem string, err error) {
	c := t.Live

	// The program's own session holds the restore lock during the switch.
	if err := c.exec(ctx, "DO "+releaseRestoreLock); err != nil {
		return "", err
	}

	switchErr := d.runDetached(ctx, c, filepath.Dir(t.Journal), l, s)

	if err := c.LockRestores(ctx); err != nil {
		return "", err
	}

	if switchErr == nil {
		return "", nil
	}

	// The program's error matters only if the switch had to be undone.
	undone, problem, err := l.recover(ctx, c)
	if undone && err == nil {
		return problem, switchErr
	}

	return problem, err
}

// clientInput returns the script s as input for the client program, after the statements that set up its session.
func clientInput(c *Conn, l *Load, s script) []byte {
	all := []string{c.sql.session, "DO " + getRestoreLock}
	all = append(all, l.settings(c)...)
	all = append(all, "USE "+sqlconn.QuoteName(l.Database))

	var statements []statement
	for _, stage := range s.stages {
		statements = append(statements, stage.do...)
	}

	for _, s := range slices.Concat(statements, s.after, s.last) {
		all = append(all, s.set(), string(s.Text))
	}

	// The body of a routine or trigger may contain any fixed delimiter, so the delimiter is random.
	delimiter := "//" + rand.Text()[:12]
	end := "\n" + delimiter + "\n"

	return []byte("DELIMITER " + delimiter + "\n" + strings.Join(all, end) + end)
}

// runDetached runs the script in a client program that goes on if this process is killed. folder holds the journal.
func (d mysqlDialect) runDetached(ctx context.Context, c *Conn, folder string, l *Load, s script) error {
	// The input is an unlinked file, because a pipe would end with this process.
	input, err := os.CreateTemp(folder, "switch")
	if err != nil {
		return err
	}
	defer input.Close()

	if err := os.Remove(input.Name()); err != nil {
		return err
	}

	// WriteAt leaves the file's offset at the start, where the program must begin to read.
	if _, err := input.WriteAt(clientInput(c, l, s), 0); err != nil {
		return err
	}

	lock, err := lockSwitch(ctx, folder)
	if err != nil {
		return err
	}
	defer lock.Close()

	// The program inherits the file lock, so Recover waits for the program even after this process has died.
	cmd := d.client(ctx, c.spareLogin(ctx))
	cmd.Stdin = input
	cmd.ExtraFiles = []*os.File{lock}
	cmd.SysProcAttr.Pdeathsig = 0

	return cmd.Run()
}

// lockSwitch waits until no client program runs a switch for the journal in a folder. Closing the file ends the lock.
func lockSwitch(ctx context.Context, folder string) (*os.File, error) {
	f, err := os.Open(folder)
	if err != nil {
		return nil, err
	}

	// A blocking flock could not be cancelled, so the loop polls.
	for {
		err := unix.Flock(int(f.Fd()), unix.LOCK_EX|unix.LOCK_NB)
		if err == nil {
			return f, nil
		}

		if errors.Is(err, unix.EWOULDBLOCK) {
			err = sleep.For(ctx, 50*time.Millisecond)
		}
		if err != nil {
			f.Close()
			return nil, err
		}
	}
}

func (mysqlDialect) run(ctx context.Context, c *Conn, s script) (problem string, err error) {
	// Each statement changes the session's settings, so they are reset at the end.
	defer func() { err = errors.Join(err, c.exec(ctx, c.sql.session)) }()

	for _, stage := range s.stages {
		for _, step := range stage.do {
			if err := c.exec(ctx, step.set(), string(step.Text)); err != nil {
				// An error of the undo would only hide the cause.
				_, _ = c.tryAll(ctx, stage.undo)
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
		isAlter := strings.HasPrefix(string(s.Text), "ALTER TABLE ")

		err := c.exec(ctx, s.set(), string(s.Text))
		switch {
		case isAlter && sqlconn.IsError(err, sqlconn.CodeCantDrop, sqlconn.CodeNoTable):
			// MySQL's ALTER TABLE has no IF EXISTS, so a missing table or key is ignored here.
		case sqlconn.IsServerError(err):
			problems = append(problems, err.Error())
		case err != nil:
			return "", err
		}
	}

	return strings.Join(problems, "; "), nil
}
