package mariadb

import (
	"context"
	"crypto/sha1"
	"errors"
	"fmt"

	"github.com/drover-lvs/drover/internal/net/sqlconn"
)

// Drover's accounts. Each server creates its own, outside the binary log.
const (
	adminAccount     = "drover_admin"
	replicaAccount   = "drover_replica"
	heartbeatAccount = "drover_heartbeat" // subject to read_only, so it can't write on a replica
	directorAccount  = "drover_director"
)

type account struct {
	user, host string
	grants     []string
}

// accounts returns Drover's accounts. monitor is the privilege that shows the state of replication.
func (c *Config) accounts(monitor string) []account {
	list := []account{
		{heartbeatAccount, "localhost", []string{"SELECT, UPDATE ON drover.*"}},
		{directorAccount, "%", []string{"SELECT ON drover.*", monitor + " ON *.*"}},
	}

	for _, m := range c.Members {
		list = append(list,
			account{adminAccount, m.Address.String(), []string{"ALL ON *.*"}},
			account{replicaAccount, m.Address.String(), []string{"REPLICATION SLAVE ON *.*"}})
	}

	return list
}

// hash returns an account's password as mysql_native_password stores it, which keeps the password
// out of the server's logs.
func (s secret) hash(account string) string {
	inner := sha1.Sum([]byte(s.password(account)))
	return fmt.Sprintf("*%X", sha1.Sum(inner[:]))
}

func (mariaDB) createAccounts(ctx context.Context, c *Cluster) error {
	if err := c.self.letLogsExpire(ctx); err != nil {
		return err
	}
	return c.self.allowHashes(ctx, c.grantAll)
}

// allowHashes runs job, which sets passwords by their hashes, on a MariaDB server.
func (s *server) allowHashes(ctx context.Context, job func(context.Context) error) error {
	err := job(ctx)
	if !sqlconn.IsError(err, sqlconn.CodeOptionPrevents) {
		return err
	}

	// A plugin such as simple_password_check or cracklib can't judge a hash, so MariaDB refuses it.
	// These passwords have 128 random bits, and every server derives the same ones, so they can't
	// follow each site's rules.
	if err := s.Do(ctx, "allow password hashes", "SET GLOBAL strict_password_validation=0"); err != nil {
		return err
	}

	ctx = context.WithoutCancel(ctx)
	return errors.Join(job(ctx), s.Do(ctx, "refuse password hashes again", "SET GLOBAL strict_password_validation=1"))
}

func (c *Cluster) grantAll(ctx context.Context) error {
	for _, a := range c.config.accounts("SLAVE MONITOR") {
		for _, grant := range a.grants {
			err := c.self.Do(ctx, "create the account "+a.user, "GRANT "+grant+" TO ?@? IDENTIFIED BY PASSWORD ?",
				a.user, a.host, c.secret.hash(a.user))
			if err != nil {
				return err
			}
		}

		// default_password_lifetime would end replication one day.
		err := c.self.Do(ctx, "create the account "+a.user, "ALTER USER ?@? PASSWORD EXPIRE NEVER", a.user, a.host)
		if err != nil {
			return err
		}
	}

	return nil
}

// CreateAccounts lets all configured servers log in to the local one. Unlike Init, it needs no other server.
func (c *Cluster) CreateAccounts(ctx context.Context) error {
	c.probe(ctx, c.self)
	if err := c.lockSelf(ctx); err != nil {
		return err
	}
	return c.self.dialect.createAccounts(ctx, c)
}
