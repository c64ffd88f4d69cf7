package mariadb

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"path/filepath"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/agent/mariadb/session"
	"github.com/drover-lvs/drover/internal/cluster/secrets"
	"github.com/drover-lvs/drover/internal/net/sqlconn"
	"github.com/drover-lvs/drover/internal/sys/keyring"
)

// A followed is the last result of followSecrets.
type followed struct {
	accepted []secret
	err      error
}

func (p *part) followSecrets(ctx context.Context, c *Cluster) []Problem {
	accepted := c.acceptedSecrets()
	err := c.followSecrets(ctx, accepted, filepath.Join(p.host.State, sourceStamp))
	p.followed.Store(&followed{accepted, err})
	if err == nil || !c.self.Usable() || errors.Is(err, errBusy) || errors.Is(err, errLagging) {
		return nil
	}

	return problem(c.self.Name, "FAILED", "see drover mariadb status", "can't change to the new secret: %v", err)
}

// CheckSecret returns why the local server can't follow a rotation of the secret at path.
func (p *part) CheckSecret(ctx context.Context, path string) error {
	config := p.config.Load()
	if !keyring.Same(config.SecretFile, path) {
		return fmt.Errorf("its secret_file is %s: name %s, and reload", config.SecretFile, path)
	}

	c, err := Open(*config, nil)
	if err != nil {
		return err
	}
	defer c.Close()

	c.probe(ctx, c.self)
	if s := c.self; s.Source.Exists() && !s.Source.Applying {
		return errNoSource
	}

	return c.needSelf()
}

// AppliedSecret returns nil once the local server's accounts and replication have taken the step.
func (p *part) AppliedSecret(_ string, c secrets.Change) error {
	last := p.followed.Load()
	if last == nil ||
		!slices.EqualFunc(last.accepted, c.Values(), func(s secret, text string) bool {
			return string(s) == strings.TrimSpace(text)
		}) {
		return errors.New("its database has not read the new secret: see drover agent status there")
	}

	return last.err
}

// VerifySecret logs in to each server that runs, with the old and the new secret.
func (p *part) VerifySecret(ctx context.Context, _ string, c secrets.Change) error {
	config := p.config.Load()
	self, err := config.self()
	if err != nil {
		return err
	}

	for _, m := range config.Members {
		err := verifyLogins(m.Name, m == self, c, func(value string) error {
			ctx, cancel := context.WithTimeout(ctx, session.AnswerTimeout)
			defer cancel()

			s, err := session.Dial(ctx, "tcp", netip.AddrPortFrom(m.Address, uint16(config.AdminPort)).String(),
				adminAccount, secret(value).password(adminAccount))
			if err == nil {
				s.Close()
			}

			return err
		})
		if err != nil {
			return err
		}
	}

	return nil
}

// verifyLogins passes another server that is down. If that takes part in the rotation, it tests itself.
func verifyLogins(name string, local bool, c secrets.Change, login func(secret string) error) error {
	for _, value := range []string{c.New, c.Old} {
		err := login(value)
		valid := slices.Contains(c.Values(), value)
		switch {
		case err == nil && !valid:
			return fmt.Errorf("%s still accepts the old secret: see drover agent status there", name)
		case sqlconn.IsDenied(err) && valid:
			return fmt.Errorf("%s does not follow: it needs a running agent and the role database, or else delete its server line, and run drover mariadb init", name)
		case err != nil && !sqlconn.IsDenied(err) && local:
			return fmt.Errorf("log in to %s: %w", name, err)
		}
	}

	return nil
}
