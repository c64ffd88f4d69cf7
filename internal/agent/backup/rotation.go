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

// CheckSecret returns why backups can't follow a rotation of the SSH key at path.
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

	trial := filepath.Join(p.host.State, "trial.ssh")
	defer os.Remove(trial) //nolint:errcheck // only root can read a leftover

	return verifyKeys(repository.String(), c, func(key string) error {
		repository.Key = trial
		if key == c.Values()[0] {
			repository.Key = path
		} else if err := atomicfile.Write(trial, []byte(key), 0o600); err != nil {
			return err
		}

		s, err := store.Open(ctx, repository)
		if err != nil {
			return err
		}

		return s.Close()
	})
}

func verifyKeys(place string, c secrets.Change, login func(key string) error) error {
	keys, err := remote.NewSuccession(c.Old, c.New)
	if err != nil {
		return err
	}

	if err := login(c.New); errors.Is(err, remote.ErrDenied) {
		return fmt.Errorf("%s refuses the new key: add a line to authorized_keys there, with the old key's options, for %s",
			place, keys.New)
	} else if err != nil || c.Step != cluster.Retire {
		return err
	}

	if err := login(c.Old); err == nil {
		return fmt.Errorf("%s still accepts the old key: run drover deploy apply, or delete from authorized_keys there %s",
			place, keys.Old)
	} else if !errors.Is(err, remote.ErrDenied) {
		return err
	}

	return nil
}
