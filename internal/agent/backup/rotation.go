package backup

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/drover-lvs/drover/internal/agent/backup/store"
	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/secrets"
	"github.com/drover-lvs/drover/internal/net/remote"
	"github.com/drover-lvs/drover/internal/sys/atomicfile"
	"github.com/drover-lvs/drover/internal/sys/keyring"
)

func (p *part) repository() store.Config {
	c, _ := p.host.Settings(Kind().Name).(Config)
	return c.Repository
}

// CheckSecret returns an error if backups can't follow a rotation of the SSH key at path.
func (p *part) CheckSecret(_ context.Context, path string) error {
	if err := keyring.RefuseCopy(p.repository().Key, path); err != nil {
		return fmt.Errorf("its backup %w", err)
	}
	return nil
}

// AppliedSecret returns nil, because ssh reads the key at each login.
func (*part) AppliedSecret(string, secrets.Change) error { return nil }

// VerifySecret checks that the repository accepts the new key, and at the last step that it refuses the old one.
func (p *part) VerifySecret(ctx context.Context, path string, c secrets.Change) error {
	repository := p.repository()
	if !keyring.Same(repository.Key, path) {
		return nil
	}

	trialPath := filepath.Join(p.host.State, "trial.ssh")
	defer os.Remove(trialPath) //nolint:errcheck // only root can read a leftover

	login := func(key string) error {
		// ssh reads its key from a file. The key in use is at path, and the other key needs a temporary file.
		keyInUse := c.Values()[0]
		if key == keyInUse {
			repository.Key = path
		} else {
			if err := atomicfile.Write(trialPath, []byte(key), 0o600); err != nil {
				return err
			}
			repository.Key = trialPath
		}

		s, err := store.Open(ctx, repository)
		if err != nil {
			return err
		}

		return s.Close()
	}

	return verifyKeys(repository.String(), c, login)
}

// verifyKeys checks that a login with the new key succeeds and, at the step Retire, that a login with the old key is
// denied. repository is the name to use in errors.
func verifyKeys(repository string, c secrets.Change, login func(key string) error) error {
	keys, err := remote.NewSuccession(c.Old, c.New)
	if err != nil {
		return err
	}

	err = login(c.New)
	if errors.Is(err, remote.ErrDenied) {
		return fmt.Errorf("%s refuses the new key: add a line to authorized_keys there, with the old key's options, for %s",
			repository, keys.New)
	}
	if err != nil {
		return err
	}

	if c.Step != cluster.Retire {
		return nil
	}

	// Only a denial proves that the old key is gone. Any other error leaves the question open.
	err = login(c.Old)
	if errors.Is(err, remote.ErrDenied) {
		return nil
	}
	if err != nil {
		return err
	}

	return fmt.Errorf("%s still accepts the old key: run drover deploy apply, or delete from authorized_keys there %s",
		repository, keys.Old)
}
