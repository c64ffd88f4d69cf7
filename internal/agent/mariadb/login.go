package mariadb

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/agent/mariadb/session"
	"github.com/drover-lvs/drover/internal/net/sqlconn"
	"github.com/drover-lvs/drover/internal/text/input"
)

// A login is an account and its password.
type login struct{ user, password string }

// dialLocal logs in to the local server, and returns the login that worked.
func (c *Config) dialLocal(ctx context.Context) (*session.Session, login, error) {
	l, err := c.configuredLogin(ctx)
	if err != nil {
		return nil, login{}, session.LoginError{Err: err}
	}

	s, err := session.Dial(ctx, "unix", c.Socket, l.user, l.password)
	if !sqlconn.IsDenied(err) {
		return s, l, err
	}

	if c.DefaultsFile != "" && l.password == "" {
		return nil, l, session.LoginError{Err: fmt.Errorf("log in to %s at %s: %w: expected a line password= below [client] in %s",
			c.Flavor(), c.Socket, err, c.DefaultsFile)}
	}

	if file := cmp.Or(c.PasswordFile, c.DefaultsFile); file != "" {
		return nil, l, session.LoginError{Err: fmt.Errorf("log in to %s at %s: %w: check the user, and the password in %s",
			c.Flavor(), c.Socket, err, file)}
	}

	advice := fmt.Sprintf("put the password into %s, or set password_file", clientFiles()[0])
	for i, file := range clientFiles() {
		switch l, err := readLogin(ctx, file, c.User); {
		case err == nil && l.password != "":
			s, err := session.Dial(ctx, "unix", c.Socket, l.user, l.password)
			if err == nil || !sqlconn.IsDenied(err) && ctx.Err() == nil {
				return s, l, err
			}
		case err != nil && i == 0 && !errors.Is(err, os.ErrNotExist):
			advice = err.Error()
		}
	}

	return nil, l, session.LoginError{Err: fmt.Errorf("log in to %s at %s: %w: %s", c.Flavor(), c.Socket, err, advice)}
}

// clientFiles returns the option files in which administrators and Debian keep a MariaDB password. It defaults to
// /root, because an agent under systemd has no HOME.
func clientFiles() []string {
	return []string{filepath.Join(cmp.Or(os.Getenv("HOME"), "/root"), ".my.cnf"), "/etc/mysql/debian.cnf"}
}

func (c *Config) configuredLogin(ctx context.Context) (login, error) {
	switch {
	case c.DefaultsFile != "":
		return readLogin(ctx, c.DefaultsFile, c.User)
	case c.PasswordFile != "":
		password, err := input.ReadPassword(c.PasswordFile)
		if err != nil {
			return login{}, fmt.Errorf("read password_file: %w", err)
		}
		return login{c.User, password}, nil
	}

	return login{user: c.User}, nil
}

// readLogin reads an option file as the client mariadb does. It ignores the file's host and socket.
func readLogin(ctx context.Context, file, defaultUser string) (login, error) {
	info, err := os.Stat(file)
	if err != nil {
		return login{}, fmt.Errorf("read defaults_file: %w", err)
	}
	if !info.Mode().IsRegular() {
		return login{}, fmt.Errorf("%s is not a file: expected a client option file", file)
	}

	groups := []string{"client", "client-server", "client-mariadb", "mysql", "mariadb-client"}
	options, err := readOptions(ctx, append([]string{"--defaults-file=" + file}, groups...)...)
	if slices.Contains(options, "--password=*****") { // MySQL's program hides it, and MariaDB's has no --show
		if shown, err := readOptions(ctx, append([]string{"--defaults-file=" + file, "--show"}, groups...)...); err == nil {
			options = shown
		}
	}

	if exit, ok := errors.AsType[*exec.ExitError](err); ok && exit.ExitCode() == 2 {
		return login{}, fmt.Errorf("MariaDB can't read %s: expected options below [client], in UTF-8 without a byte-order mark", file)
	} else if err != nil {
		return login{}, fmt.Errorf("read %s: %w", file, err)
	}

	user, _ := lastOption(options, "user")
	password, _ := lastOption(options, "password")
	if user == "" && password == "" && info.Mode()&0o002 != 0 {
		return login{}, fmt.Errorf("MariaDB ignores %s, because anyone may write to it: run chmod 600 on it", file)
	}

	return login{cmp.Or(user, defaultUser), password}, nil
}

// optionValue quotes a value for an option file.
func optionValue(text string) string {
	return `"` + strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\n", `\n`).Replace(text) + `"`
}

// clientOptions returns an option file with which the client programs reach s.
func (c *Cluster) clientOptions(ctx context.Context, s *server) (string, error) {
	l := login{adminAccount, c.secret.password(adminAccount)}
	where := fmt.Sprintf("protocol=tcp\nhost=%s\nport=%d", s.Address, c.config.AdminPort)
	if s.Member == c.self.Member {
		conn, local, err := c.config.dialLocal(ctx)
		if err != nil {
			return "", err
		}

		conn.Close()
		l = local
		where = "protocol=socket\nloose-ssl=0\nsocket=" + optionValue(c.config.Socket)
	}

	if s.Member == c.self.Member || !c.self.verifies(s) {
		where += "\nloose-ssl-verify-server-cert=0"
	}

	return fmt.Sprintf("[client]\n%s\nuser=%s\npassword=%s\n", where, optionValue(l.user), optionValue(l.password)), nil
}

// runClient runs one of the server's client programs, logged in to s. in and out may be nil.
func (c *Cluster) runClient(ctx context.Context, s *server, in io.Reader, out io.Writer, program string, args ...string) error {
	options, err := c.clientOptions(ctx, s)
	if err != nil {
		return err
	}

	file, err := memoryFile(options)
	if err != nil {
		return err
	}
	defer file.Close()

	cmd := exec.CommandContext(ctx, program, slices.Concat([]string{"--defaults-file=/proc/self/fd/3"}, args)...)
	cmd.Env = append(os.Environ(), "MYSQL_TEST_LOGIN_FILE=/nonexistent") // or ~/.mylogin.cnf would override the options
	cmd.ExtraFiles = []*os.File{file}
	cmd.Stdin = in
	cmd.Stdout = out

	return run(cmd)
}

// memoryFile returns an in-memory file (memfd) that holds text. It keeps a password off the disk and off the command
// line.
func memoryFile(text string) (*os.File, error) {
	fd, err := unix.MemfdCreate("login", unix.MFD_CLOEXEC)
	if err != nil {
		return nil, err
	}

	f := os.NewFile(uintptr(fd), "login")
	err = f.Chmod(0o600)
	if err == nil {
		_, err = f.WriteString(text)
	}
	if err != nil {
		f.Close()
		return nil, err
	}

	return f, nil
}
