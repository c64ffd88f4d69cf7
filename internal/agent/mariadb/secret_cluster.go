package mariadb

import (
	"context"
	"errors"
	"path/filepath"
	"time"

	"github.com/drover-lvs/drover/internal/agent/mariadb/session"
	"github.com/drover-lvs/drover/internal/cluster"
)

// secretTimeout is how long the cluster may take to bring the secret from the primary.
const secretTimeout = 20 * time.Second

// SharesSecret reports whether the cluster brings the secret to other machines: this machine is a member with the role
// database, and the secret has its usual name.
func (c *Config) SharesSecret() bool {
	session, err := cluster.Open(clusterFolder())
	if err != nil {
		return false
	}
	defer session.Close()
	return session.Self().Has(cluster.Database) && filepath.Base(c.SecretFile) == filepath.Base(defaults().SecretFile)
}

// awaitSecret reads the secret. If the cluster is to bring it, awaitSecret waits up to secretTimeout for it.
func (c *Cluster) awaitSecret(ctx context.Context) (s secret, err error) {
	s, err = readSecret(c.config.SecretFile)
	if !errors.Is(err, errNoSecret) || !c.config.SharesSecret() {
		return s, err
	}

	c.meter.Begin("waiting for the primary's secret", 0, "")
	_ = session.Poll(ctx, secretTimeout, func() (bool, error) { // err says what is missing
		s, err = readSecret(c.config.SecretFile)
		return !errors.Is(err, errNoSecret), nil
	})

	return s, err
}
