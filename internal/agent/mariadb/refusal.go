package mariadb

import (
	"context"
	"fmt"
	"time"

	"github.com/drover-lvs/drover/internal/agent/mariadb/decide"
	"github.com/drover-lvs/drover/internal/agent/mariadb/session"
	"github.com/drover-lvs/drover/internal/net/sqlconn"
)

func (l servers) refusing() servers {
	return l.where(func(s *server) bool { return session.IsRefusal(s.Err) })
}

// checkPrimaryLogin returns an error with advice if the primary refuses the login.
func (c *Cluster) checkPrimaryLogin() error {
	if p := decide.RefusingPrimary(c.servers.states()); p != nil {
		return c.refusalError(c.servers.owner(p), p.Err)
	}
	return nil
}

func (c *Cluster) refusalError(s *server, refusal error) error {
	return fmt.Errorf("%s refuses the login, and may be taking writes: %s", s.Name, c.refusalCure(s, refusal))
}

func (c *Cluster) refusalCure(s *server, err error) string {
	switch {
	case session.IsLoginError(err):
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
		err := s.Err
		if err == nil {
			err = s.LoginErr
		}
		if session.IsRefusal(err) {
			list = append(list, problem(s.Name, refusedKind, c.refusalCure(s, err), "refuses the login")...)
		}
	}

	return list
}

const loginEvery = 5 * time.Second

// tryLogins logs in to each connected server once more, at most every loginEvery. The agent's
// sessions outlive a change of password, but a command or a failover needs new ones.
func (c *Cluster) tryLogins(ctx context.Context) {
	if time.Since(c.loginsAt) < loginEvery {
		return
	}

	c.loginsAt = time.Now()
	c.servers.usable().inParallel(func(s *server) {
		second := newServer(s.Member)
		second.polls = s.polls
		c.probe(ctx, second)
		s.LoginErr = second.Err
		second.markDown(errNotConnected)
	})
}
