package mariadb

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"

	"github.com/drover-lvs/drover/internal/agent/mariadb/session"
	"github.com/drover-lvs/drover/internal/net/sqlconn"
	"github.com/drover-lvs/drover/internal/sys/keyring"
)

// sourceStamp is the file in the part's folder with the ID of the secret that replication logs in
// with. MariaDB does not show that password.
const sourceStamp = "source-secret"

var (
	errLagging  = errors.New("its replication lags: wait until it has caught up")
	errNoSource = errors.New("it does not replicate from the primary: see drover mariadb status")
)

// acceptedSecrets returns the secret in use, and during a rotation the other one.
func (c *Cluster) acceptedSecrets() []secret {
	others := slices.DeleteFunc(keyring.Staged(c.config.SecretFile, readSecret), func(s secret) bool {
		return s == c.secret
	})
	return append([]secret{c.secret}, others[:min(len(others), 1)]...)
}

// followSecrets brings the local server's accounts and its replication to the accepted secrets. It
// leaves a server alone whose secret was never rotated.
func (c *Cluster) followSecrets(ctx context.Context, accepted []secret, stamp string) error {
	s := c.self
	done, err := os.ReadFile(stamp)
	if err != nil && !slices.ContainsFunc(accepted, secret.rotated) {
		return nil
	}

	if err := c.needSelf(); err != nil {
		return err
	}

	// An agent that stops must not leave replication stopped.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), session.IdleTimeout)
	defer cancel()

	id := keyring.ID(string(c.secret))
	changes, err := s.passwordChanges(ctx, accepted)
	if err != nil || len(changes) == 0 && string(done) == id {
		return err
	}
	defer s.unlock(ctx) //nolint:errcheck // a session that has failed loses its lock

	if err := errors.Join(servers{s}.lock(ctx, 0), s.Err); err != nil {
		return err
	}

	for _, a := range changes {
		if err := s.dialect.setPasswords(ctx, s, a.user, a.host, a.have, a.want); err != nil {
			return err
		}
	}

	if len(accepted) == 1 && slices.ContainsFunc(changes, func(a passwordChange) bool { return len(a.have) > 1 }) {
		if err := c.endForeignSessions(ctx); err != nil {
			return err
		}
	}

	if s.Source.Port == c.config.AdminPort && string(done) != id && (done != nil || c.secret.rotated()) {
		if err := c.loginToSource(ctx); err != nil {
			return err
		}
	}

	return writeText(stamp, 0o600, id)
}

// loginToSource makes the local replica log in to the primary again, with the secret in use.
func (c *Cluster) loginToSource(ctx context.Context) error {
	s := c.self
	p := c.servers.primary()
	// A failover stops the IO thread to keep the old primary from committing.
	if p == nil ||
		!s.Follows(p.Address) ||
		!s.Source.Applying ||
		s.Source.IOStopped() && (!p.Writable || len(c.servers.silent()) > 0) {
		return errNoSource
	}

	if err := c.awaitApplied(ctx, s, s.Received(), relayLimit); err != nil {
		return fmt.Errorf("%w: %w", errLagging, err)
	}

	if err := s.control(ctx, "stop receiving", "STOP SLAVE IO_THREAD"); err != nil {
		return err
	}

	if err := s.dialect.setSourcePassword(ctx, c, s, c.secret.password(replicaAccount)); err != nil {
		return errors.Join(err, s.control(ctx, "receive again", "START SLAVE IO_THREAD"))
	}

	if err := s.awaitReceived(ctx, p.Applied, connectLimit); err != nil && !errors.Is(err, session.ErrTooSlow) {
		return err
	}

	_, err := s.unstick(ctx, p)
	return err
}

// endForeignSessions ends the sessions of drover_admin and drover_replica from all hosts but the
// servers that accept the secret. A session outlives its password.
func (c *Cluster) endForeignSessions(ctx context.Context) error {
	a, err := c.self.readAudience(ctx)
	if err != nil {
		return err
	}

	var sessions []reader
	err = c.self.Each(ctx, func(r sqlconn.Row) {
		sessions = append(sessions, reader{r["id"], replicaAccount, r["host"]})
	},
		"SELECT id, host FROM information_schema.processlist WHERE user IN (?, ?)", adminAccount, replicaAccount)

	for _, r := range sessions {
		if from := c.servers.at(a.address(ctx, r)); from == nil || from.Err != nil {
			_ = c.self.Exec(ctx, "KILL CONNECTION "+r.id) // it may have left by itself
		}
	}

	return err
}
