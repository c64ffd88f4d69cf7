package mariadb

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/agent/mariadb/session"
	"github.com/drover-lvs/drover/internal/net/sqlconn"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

// A passwordDialect changes the passwords of Drover's accounts while they are in use.
type passwordDialect interface {
	// listPasswords returns a query for all accounts, with the columns user, host and hashes, a
	// text that contains them.
	listPasswords() string
	// setPasswords replaces an account's hashes (have) with the one or two in want. A password that is in both
	// works throughout.
	setPasswords(ctx context.Context, s *server, user, host string, have, want []string) error
	// setSourcePassword makes the replica s, whose IO thread is stopped, receive with another
	// password. It loses nothing that s has acknowledged.
	setSourcePassword(ctx context.Context, c *Cluster, s *server, password string) error
}

var hashPattern = lazy.Compile(`\*[0-9A-F]{40}`)

// A passwordChange is an account whose hashes are not those of the secrets.
type passwordChange struct {
	user, host string
	have, want []string
}

// passwordChanges compares Drover's accounts on s with the secrets. It includes those of servers
// that are no longer listed.
func (s *server) passwordChanges(ctx context.Context, accepted []secret) (list []passwordChange, err error) {
	set := func(l []string) []string { return slices.Compact(slices.Sorted(slices.Values(l))) }
	err = s.Each(ctx, func(r sqlconn.Row) {
		c := passwordChange{user: r["user"], host: r["host"], have: hashPattern.FindAllString(r["hashes"], -1)}
		for _, value := range accepted {
			c.want = append(c.want, value.hash(c.user))
		}

		if !slices.Equal(set(c.have), set(c.want)) {
			list = append(list, c)
		}
	}, s.dialect.listPasswords()+" WHERE User IN (?, ?, ?, ?)", adminAccount, replicaAccount, heartbeatAccount, directorAccount)

	return list, err
}

func (mariaDB) listPasswords() string {
	return "SELECT User user, Host host, Priv hashes FROM mysql.global_priv"
}

func (mariaDB) setPasswords(ctx context.Context, s *server, user, host string, _, want []string) error {
	ways := "mysql_native_password USING '" + strings.Join(want, "' OR mysql_native_password USING '") + "'"
	return s.allowHashes(ctx, func(ctx context.Context) error {
		return s.Do(ctx, "change the password of "+user, "ALTER USER ?@? IDENTIFIED VIA "+ways, user, host)
	})
}

// relayLimit is how long a replica may receive nothing while it applies its relay log. Commits may be waiting for it.
const relayLimit = 500 * time.Millisecond

// setSourcePassword applies the relay log first, because CHANGE MASTER deletes it.
func (mariaDB) setSourcePassword(ctx context.Context, c *Cluster, s *server, password string) error {
	err := s.refresh(ctx)
	if err == nil {
		err = c.awaitApplied(ctx, s, s.Received(), relayLimit)
	}
	if err == nil {
		err = s.Do(ctx, "change replication's password",
			"STOP SLAVE; CHANGE MASTER TO master_password=?; START SLAVE", password)
	}
	if errors.Is(err, session.ErrTooSlow) {
		return fmt.Errorf("%w: %w", errLagging, err)
	}

	return err
}

// listPasswords has the primary password first.
func (mySQL) listPasswords() string {
	return "SELECT User user, Host host, CONCAT_WS(' ', authentication_string, User_attributes) hashes FROM mysql.user"
}

// setPasswords relies on RETAIN, which makes the primary password the secondary one. Without it,
// the secondary one stays.
func (mySQL) setPasswords(ctx context.Context, s *server, user, host string, have, want []string) error {
	const set = "ALTER USER ?@? IDENTIFIED WITH mysql_native_password AS ?"
	step := "change the password of " + user
	first := want[0]
	last := want[len(want)-1]

	if len(want) == 1 {
		return s.writeLocal(ctx, step, set+"; ALTER USER ?@? DISCARD OLD PASSWORD", user, host, first, user, host)
	}
	if slices.Index(have, last) == 0 {
		first, last = last, first
	}

	return s.writeLocal(ctx, step, set+"; "+set+" RETAIN CURRENT PASSWORD", user, host, first, user, host, last)
}

// setSourcePassword keeps the relay log, because the applier runs.
func (mySQL) setSourcePassword(ctx context.Context, _ *Cluster, s *server, password string) error {
	return s.Do(ctx, "change replication's password",
		"CHANGE REPLICATION SOURCE TO source_password=?; START REPLICA IO_THREAD", password)
}
