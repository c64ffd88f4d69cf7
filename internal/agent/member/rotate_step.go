package member

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"slices"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/secrets"
	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/internal/net/remote"
)

// A pass is one round of requests to all members.
type pass string

const (
	checking  pass = "check"  // can the member follow a rotation?
	applying  pass = "apply"  // has it taken the step?
	verifying pass = "verify" // do the other machines accept and refuse what they should?
)

// A stepRequest asks a member about a rotation. It holds no secret: those come in signed documents.
type stepRequest struct {
	Pass       pass               `json:"pass"`
	Names      []string           `json:"names"`
	Rotation   cluster.Rotation   `json:"rotation"`
	Force      bool               `json:"force,omitempty"`
	Succession *remote.Succession `json:"succession,omitempty"` // of backup.ssh
}

// A SecretUser is a part of the agent that logs in with a shared secret, whose file the cluster keeps at path.
type SecretUser interface {
	// CheckSecret returns why the part can't follow a rotation.
	CheckSecret(ctx context.Context, path string) error
	// AppliedSecret returns nil once the part has taken the step.
	AppliedSecret(path string, c secrets.Change) error
	// VerifySecret logs in with the old and the new value, and fails unless exactly c.Values work.
	VerifySecret(ctx context.Context, path string, c secrets.Change) error
}

// userParts has the name of the SecretUser, by secret.
var userParts = map[string]string{secrets.DatabaseSecret: "mariadb", secrets.BackupKey: "backup"}

// answerStep answers a Rotator.
func (m *member) answerStep(ctx context.Context, cs tls.ConnectionState, request stepRequest) (none control.None, _ error) {
	if peer, err := m.session.Peer(cs); err != nil {
		return none, err
	} else if !peer.Has(cluster.Director) {
		return none, cluster.ErrNotDirector
	}

	for _, name := range request.Names {
		step := m.secretStep
		if name == Authority {
			step = m.authorityStep
		}

		if err := step(ctx, name, request); err != nil {
			return none, err
		}
	}

	return none, nil
}

func (m *member) secretStep(ctx context.Context, name string, request stepRequest) error {
	if request.Succession != nil && request.Pass == applying {
		if err := m.authorize(request.Succession, request.Rotation.Step == cluster.Retire); err != nil {
			return err
		}
	}

	for _, file := range secrets.Files(name) {
		if !secrets.Holds(m.session.Self(), file) {
			if request.Pass == checking && file == secrets.DatabaseSecret && m.userOf(file) != nil {
				return errors.New("it runs a database without the role database: leave, and join again with that role")
			}
			continue
		}

		c, err := secrets.ReadChange(ctx, m.session, file)
		if err != nil {
			return err
		}
		if request.Pass != checking && file == name && c.Rotation != request.Rotation {
			return cluster.ErrOvertaken
		}

		if err := m.fileStep(ctx, file, c, request); err != nil {
			return err
		}
	}

	return nil
}

// fileStep writes a secret's files, and asks the programs that use them.
func (m *member) fileStep(ctx context.Context, name string, c secrets.Change, request stepRequest) error {
	states, err := m.syncSecrets(ctx)
	at := slices.IndexFunc(states, func(s secrets.State) bool { return s.Name == name })
	if err != nil || at < 0 {
		return err
	}

	state := states[at]
	if state.Err != nil {
		return state.Err
	}

	switch user := m.userOf(name); {
	case user == nil:
		return m.directorStep(ctx, state, c, request)
	case request.Pass == checking:
		return user.CheckSecret(ctx, state.Path)
	case request.Pass == applying:
		return user.AppliedSecret(state.Path, c)
	case request.Pass == verifying:
		return user.VerifySecret(ctx, state.Path, c)
	}

	return fmt.Errorf("it does not know the request %.20q: upgrade it", request.Pass)
}

// userOf returns the running part that logs in with a secret, or nil.
func (m *member) userOf(name string) SecretUser {
	if m.host.Settings(userParts[name]) == nil {
		return nil
	}
	user, _ := m.host.Part(userParts[name]).(SecretUser)
	return user
}
