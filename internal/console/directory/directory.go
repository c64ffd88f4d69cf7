// Package directory checks the console's logins against LDAP and Kerberos, and maps groups to roles. It stores nothing.
// See docs/design/privileges.md#the-console.
package directory

import (
	"context"
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"reflect"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// ErrDown reports that no server has answered. The log and the Status say why.
var ErrDown = errors.New("the directory does not answer")

// A Directory is the LDAP servers and the Kerberos realm that a file names. Without the file, it is off.
type Directory struct {
	file     string
	log      *slog.Logger
	settings atomic.Pointer[settings] // nil: off
	replays  replays

	reloading sync.Mutex // one Reload at a time
	mu        sync.Mutex // protects what follows; never held during I/O
	servers   map[string]Server
	problems  map[string]string // by topic
	probed    *settings
	probedAt  time.Time
}

// Open returns the directory that file describes. A faulty file is no error, because local users must still log in.
func Open(file string, log *slog.Logger) *Directory {
	d := &Directory{file: file, log: log, servers: map[string]Server{}, problems: map[string]string{}}
	_ = d.Reload() // it is in the log and the status
	return d
}

// Reload reads the file again. If it is faulty, the previous settings stay.
func (d *Directory) Reload() error {
	d.reloading.Lock()
	defer d.reloading.Unlock()

	var next *settings
	_, err := os.Stat(d.file)
	if errors.Is(err, fs.ErrNotExist) {
		err = nil
	} else {
		next, err = readSettings(d.file)
	}

	if next != nil && next.warnings != "" {
		d.setProblem(topicFile, errors.New(next.warnings))
	} else {
		d.setProblem(topicFile, err)
	}
	if err == nil && !reflect.DeepEqual(next, d.settings.Load()) {
		d.settings.Store(next)
		d.log.Info("The settings of directory logins have changed", "file", d.file, "on", next != nil)
	}

	return err
}

// On reports whether users of a directory can log in.
func (d *Directory) On() bool { return d.settings.Load() != nil }

// Kerberos reports whether they can do so by ticket.
func (d *Directory) Kerberos() bool {
	s := d.settings.Load()
	return s != nil && s.realm != ""
}

// Valid reports whether a lookup of this age still counts.
func (d *Directory) Valid(age time.Duration) bool {
	s := d.settings.Load()
	return s != nil && age.Abs() < s.grace
}

// Find looks a user up by name.
func (d *Directory) Find(ctx context.Context, name string) (u User, err error) {
	err = d.tryServers(ctx, func(c *conn) (err error) {
		u, err = c.lookUp(c.byName(name))
		return err
	})
	return u, err
}

// FindIDs looks users up by their IDs, and returns a result for each.
func (d *Directory) FindIDs(ctx context.Context, ids ...string) (map[string]User, error) {
	users := map[string]User{}
	err := d.tryServers(ctx, func(c *conn) (err error) {
		for _, id := range ids {
			if users[id], err = c.lookUp(c.byID(id)); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return nil, err
	}

	return users, nil
}

// Verify reports whether password is the user's password. It never tries the password of a user without a role, so the
// console can't be used to guess such users' passwords, or to lock their accounts.
func (d *Directory) Verify(ctx context.Context, u User, password string) (right bool, err error) {
	if u.Role == 0 {
		return false, nil
	}

	err = d.tryServers(ctx, func(c *conn) (err error) {
		right, err = c.verify(u, password)
		return err
	})

	return right, err
}

// tryServers calls use for one server after the other, until one answers. Servers that have failed come last.
func (d *Directory) tryServers(ctx context.Context, use func(*conn) error) error {
	s := d.settings.Load()
	if s == nil {
		return ErrDown
	}

	var healthy, failed []string
	for _, server := range d.Status().Servers {
		if server.Error == "" {
			healthy = append(healthy, server.URL)
		} else {
			failed = append(failed, server.URL)
		}
	}

	for _, server := range slices.Concat(healthy, failed) {
		if slices.Contains(s.servers, server) && d.try(ctx, s, server, use) == nil {
			return nil
		}
	}

	return ErrDown
}

// try calls use for one server, and records its health.
func (d *Directory) try(ctx context.Context, s *settings, server string, use func(*conn) error) error {
	err := s.withServer(ctx, server, use)
	if ctx.Err() == nil { // a browser that hangs up says nothing about the server
		d.setServer(server, err)
	}
	return err
}
