package mariadb

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/go-sql-driver/mysql"

	"github.com/drover-lvs/drover/internal/net/sqlconn"
)

// A refusedError is a running server's answer to a login: a wrong password, a locked account, too many connections.
type refusedError struct{ error }

func (e refusedError) Unwrap() error { return e.error }

// markRefusal wraps the error of a login in a refusedError if it comes from a server that runs and is not shutting down.
func markRefusal(err error) error {
	answered := sqlconn.IsServerError(err)
	plugin := errors.Is(err, mysql.ErrUnknownPlugin) || errors.Is(err, mysql.ErrCleartextPassword) || errors.Is(err, mysql.ErrOldPassword)
	if plugin || answered && !sqlconn.IsError(err, sqlconn.CodeShutdown, sqlconn.CodeConnectionKilled) {
		return refusedError{err}
	}
	return err
}

// isRefusal reports whether err is about Drover's login or its privileges, and so says nothing about the server's health.
func isRefusal(err error) bool {
	_, refused := errors.AsType[refusedError](err)
	return refused || isLoginError(err) || sqlconn.IsError(err, sqlconn.CodeDatabaseDenied, sqlconn.CodeTableDenied, sqlconn.CodeUserLimit, sqlconn.CodeNeedsPrivilege)
}

func (l servers) refusing() servers { return l.where(func(s *server) bool { return isRefusal(s.err) }) }

// unseenPrimary returns a server that refuses the login and that the others take for the primary, or nil. If no other server
// answers, any that refuses may be the primary.
func (l servers) unseenPrimary() *server {
	if l.writer() != nil {
		return nil
	}
	name := l.latest().name
	for _, s := range l.refusing() {
		if name == "" || name == s.Name || slices.ContainsFunc(l, func(r *server) bool { return r.follows(s) }) {
			return s
		}
	}
	return nil
}

// seePrimary returns an error with advice if the primary refuses the login.
func (c *Cluster) seePrimary() error {
	if p := c.servers.unseenPrimary(); p != nil {
		return c.unseen(p, p.err)
	}
	return nil
}

func (c *Cluster) unseen(s *server, refusal error) error {
	return fmt.Errorf("%s refuses the login, and may be taking writes: %s", s.Name, c.refusalCure(s, refusal))
}

func (c *Cluster) refusalCure(s *server, err error) string {
	switch {
	case isLoginError(err):
		return err.Error()
	case sqlconn.IsDenied(err):
		return c.loginCure(s)
	case sqlconn.IsError(err, sqlconn.CodeTooManyConnections):
		return fmt.Sprintf("%v: close some on %s, also at port %d", err, s.Name, c.config.AdminPort)
	}
	return fmt.Sprintf("%v: fix that on %s", err, s.Name)
}

const refusedKind = "REFUSED"

// loginProblems returns a Problem for each server that refuses the login.
func (c *Cluster) loginProblems() (list []Problem) {
	for _, s := range c.servers {
		err := s.err
		if err == nil {
			err = s.nextLogin
		}
		if isRefusal(err) {
			list = append(list, problem(s.Name, refusedKind, c.refusalCure(s, err), "refuses the login")...)
		}
	}
	return list
}

const loginEvery = 5 * time.Second

// tryLogins logs in to each connected server once more, at most every loginEvery. The agent's sessions outlive a change of
// password, but a command or a failover needs new ones.
func (c *Cluster) tryLogins(ctx context.Context) {
	if time.Since(c.loginsAt) < loginEvery {
		return
	}
	c.loginsAt = time.Now()
	c.servers.usable().atOnce(func(s *server) {
		second := &server{Member: s.Member, err: errNotAsked, polls: s.polls}
		c.visit(ctx, second)
		s.nextLogin = second.err
		second.drop(errNotAsked)
	})
}
