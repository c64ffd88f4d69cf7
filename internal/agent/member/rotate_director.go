package member

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/secrets"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/sys/keyring"
)

// A DirectorStatus returns the status of the director that runs on this machine, or nil if none does.
type DirectorStatus func(context.Context) (*status.Snapshot, error)

// runningDirector is m.director, but fails for a director that is too old to follow a rotation.
func (m *member) runningDirector(ctx context.Context) (*status.Snapshot, error) {
	s, err := m.director(ctx)
	if err == nil && s != nil && s.KeyFiles == nil {
		err = errors.New("its director still runs Drover 0.3.0 or older: restart it")
	}
	return s, err
}

// directorStep checks that a running director follows the rotation of a file.
func (m *member) directorStep(ctx context.Context, file secrets.State, c secrets.Change, request stepRequest) error {
	s, err := m.runningDirector(ctx)
	if err != nil || s == nil {
		return err
	}

	for _, path := range s.KeyFiles {
		if err := keyring.RefuseCopy(path, file.Path); err != nil {
			return fmt.Errorf("its director %w", err)
		}
	}

	if s.Sync == nil {
		return nil
	}

	if request.Pass == checking &&
		!request.Force &&
		len(s.Sync.Peers) >= len(m.session.Roster().With(cluster.Director)) {
		return errors.New("it syncs with a director that is no member, and would get no new secrets: join or stop that one, or add --force")
	}

	var want []string
	for _, value := range c.Values() {
		want = append(want, keyring.ID(value))
	}

	uses := slices.ContainsFunc(s.KeyFiles, func(path string) bool { return keyring.Same(path, file.Path) })
	if request.Pass == applying && file.Name == secrets.SyncKey && uses && !slices.Equal(s.Sync.Keys, want) {
		return errors.New("its director has not read the new sync.key: see drover status there")
	}

	return nil
}
