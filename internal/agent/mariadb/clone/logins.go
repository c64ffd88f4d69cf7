package clone

import (
	"context"

	"github.com/drover-lvs/drover/internal/agent/mariadb/session"
	"github.com/drover-lvs/drover/internal/net/sqlconn"
)

func (mariaDB) readLogins(ctx context.Context, c *Cloner) (func(context.Context) error, error) {
	account, err := c.Local.One(ctx, "SELECT Host, User, Priv FROM mysql.global_priv WHERE CONCAT(User, '@', Host)=CURRENT_USER()")
	if sqlconn.IsError(err, sqlconn.CodeNoTable) {
		// A load was killed while it replaced this table.
		err = nil
	}
	return func(ctx context.Context) error { return c.loadAccounts(ctx, account) }, err
}

// loadAccounts runs FLUSH PRIVILEGES, so that the accounts loaded from a dump take effect. If
// Drover then can't log in, it restores its login's old row of mysql.global_priv (account), and
// with it the old password.
func (c *Cloner) loadAccounts(ctx context.Context, account sqlconn.Row) error {
	s := c.Local
	if err := s.Do(ctx, "load the accounts", "FLUSH LOCAL PRIVILEGES"); err != nil {
		return err
	}

	if !c.lockedOut(ctx, account) {
		return nil
	}

	return s.Do(ctx, "keep the password of "+account["User"],
		"REPLACE INTO mysql.global_priv VALUES (?, ?, ?); FLUSH LOCAL PRIVILEGES",
		account["Host"], account["User"], account["Priv"])
}

// readLogins always keeps the password of debian-sys-maint, which Ubuntu's package has in a file on each machine.
func (mySQL) readLogins(ctx context.Context, c *Cloner) (func(context.Context) error, error) {
	s := c.Local
	var accounts []sqlconn.Row
	err := s.Each(ctx, func(r sqlconn.Row) { accounts = append(accounts, r) },
		`SELECT Host, User, plugin, HEX(authentication_string) hash,
		CONCAT(User, '@', Host)=CURRENT_USER() ours FROM mysql.user HAVING ours OR User='debian-sys-maint'`)

	return func(ctx context.Context) error {
		if err := s.Do(ctx, "load the accounts", "FLUSH LOCAL PRIVILEGES"); err != nil {
			return err
		}

		for _, a := range accounts {
			if a["User"] != "debian-sys-maint" && !c.lockedOut(ctx, a) {
				continue
			}

			err := s.Do(ctx, "keep the password of "+a["User"],
				`UPDATE mysql.user SET plugin=?, authentication_string=UNHEX(?)
				WHERE Host=? AND User=?; FLUSH LOCAL PRIVILEGES`, a["plugin"], a["hash"], a["Host"], a["User"])
			if err != nil {
				return err
			}
		}

		return nil
	}, err
}

// lockedOut reports whether Drover can't log in with the loaded accounts. If so, it tells the operator that its account
// keeps the old password.
func (c *Cloner) lockedOut(ctx context.Context, account sqlconn.Row) bool {
	err := c.TryLogin(ctx)
	if !session.IsLoginError(err) || account == nil {
		return false
	}
	c.Notify("%s@%s keeps the password that it had on %s.", account["User"], account["Host"], c.Local.ServerName)
	return true
}
