package mariadb

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"slices"

	"github.com/drover-lvs/drover/internal/agent/mariadb/topology"
)

// An original is the state of the local server before Init, from which undoInit restores it.
type original struct {
	topology.Facts
	files    []savedFile
	accounts []string // Drover's, as 'user'@'host'
	socketOn bool     // socketUnit was in use
	// restarted is set when Init begins to restart MariaDB, and replaced when the old data is gone.
	restarted, replaced bool
}

type savedFile struct {
	path   string
	text   []byte
	mode   fs.FileMode
	exists bool
}

func saveFile(path string) (savedFile, error) {
	info, err := os.Stat(path)
	if errors.Is(err, fs.ErrNotExist) {
		return savedFile{path: path}, nil
	}
	if err != nil {
		return savedFile{}, err
	}

	text, err := os.ReadFile(path)
	return savedFile{path, text, info.Mode().Perm(), true}, err
}

func (f savedFile) restore() error {
	now, err := saveFile(f.path)
	switch {
	case err != nil || now.exists == f.exists && bytes.Equal(now.text, f.text):
		return err
	case f.exists:
		return writeText(f.path, f.mode, string(f.text))
	}

	return os.Remove(f.path)
}

func (s *server) droverAccounts(ctx context.Context) ([]string, error) {
	return s.Column(ctx, "name", s.Spell(`SELECT CONCAT(QUOTE(User), '@', QUOTE(Host)) name FROM mysql.global_priv WHERE User LIKE 'drover\_%'`))
}

func (c *Cluster) original(ctx context.Context) (o *original, err error) {
	o = &original{Facts: c.self.Facts, socketOn: c.config.socketActivated(ctx)}
	for _, path := range []string{c.config.SettingsFile, c.config.SecretFile, c.config.CheckFile()} {
		f, err := saveFile(path)
		if err != nil {
			return nil, err
		}
		o.files = append(o.files, f)
	}

	o.accounts, err = c.self.droverAccounts(ctx)
	return o, err
}

// undoInit reverts an init that failed with cause, and returns cause with the outcome appended. It leaves a server that
// already has the primary's data, or has joined the cluster, for the next init to finish.
func (c *Cluster) undoInit(ctx context.Context, o *original, cause error) error {
	s := c.self
	c.probe(ctx, s)

	joined := s.Err == nil &&
		(s.Source.Port != o.Source.Port && s.Source.Exists() || s.ClaimsPrimary() && o.Record.Epoch == 0)
	if o.replaced || joined {
		return cause
	}

	if err := c.restoreOriginal(ctx, o); err != nil {
		return fmt.Errorf("%w; undoing init failed too, so check whether %s takes writes: %w", cause, s.Name, err)
	}

	return fmt.Errorf("%w; %s has its old settings again", cause, s.Name)
}

func (c *Cluster) restoreOriginal(ctx context.Context, o *original) error {
	s := c.self
	for _, f := range o.files {
		if err := f.restore(); err != nil {
			return err
		}
	}

	if o.socketOn { // for the next boot; until then, MariaDB listens by itself
		if err := run(exec.CommandContext(ctx, c.config.Restart[0], "enable", socketUnit)); err != nil {
			return err
		}
	}

	if o.restarted {
		if err := c.restartProcess(ctx); err != nil {
			return err
		}
	}

	if err := c.lockSelf(ctx); err != nil {
		return err
	}

	if err := c.restoreWrites(ctx, o); err != nil {
		return err
	}

	accounts, err := s.droverAccounts(ctx)
	for _, account := range accounts {
		if !slices.Contains(o.accounts, account) {
			err = errors.Join(err, s.writeLocal(ctx, "drop the account "+account, "DROP USER "+account))
		}
	}

	return err
}

// restoreWrites sets read_only back to its value before Init. A member of the cluster becomes writable only if it is
// the primary.
func (c *Cluster) restoreWrites(ctx context.Context, o *original) error {
	switch s := c.self; {
	case s.Writable == o.Writable:
		return nil
	case s.ClaimsPrimary() && o.Writable:
		return c.lead(ctx)
	case !s.Usable() || !o.Writable || c.unmanagedReplica(s):
		return s.Do(ctx, "set read_only back", "SET GLOBAL read_only=?", !o.Writable)
	}

	return nil
}
