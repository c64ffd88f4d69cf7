package mariadb

import (
	"context"
	"io"

	"github.com/drover-lvs/drover/internal/agent/mariadb/clone"
	"github.com/drover-lvs/drover/internal/agent/mariadb/compare"
	"github.com/drover-lvs/drover/internal/agent/mariadb/session"
)

// cloner returns a Cloner for the local server. It uses the server's current session, so the caller needs a new Cloner
// after each step that may reconnect.
func (c *Cluster) cloner() *clone.Cloner {
	s := c.self

	return &clone.Cloner{
		Local:  c.cloneServer(s),
		Folder: c.config.RescueFolder,
		Meter:  c.meter,
		Notify: c.notify,
		AllowWrites: func(ctx context.Context, job func() error) error {
			return s.dialect.override(ctx, s, job)
		},
		Reset: func(ctx context.Context) error {
			if err := s.forgetHistory(ctx); err != nil {
				return err
			}
			s.dropClients(ctx)
			return nil
		},
		TryLogin: func(ctx context.Context) error {
			conn, _, err := c.config.dialLocal(ctx)
			if err == nil {
				conn.Close()
			}
			return err
		},
	}
}

// cloneServer returns s, with its current session, as package clone needs it.
func (c *Cluster) cloneServer(s *server) *clone.Server {
	return &clone.Server{
		Session:  s.Session,
		Writable: s.Writable,
		Connect: func(ctx context.Context) (*session.Session, error) {
			second, err := c.connectAgain(ctx, s)
			if err != nil {
				return nil, err
			}
			return second.Session, nil
		},
		RunClient: func(ctx context.Context, in io.Reader, out io.Writer, program string, args ...string) error {
			return c.runClient(ctx, s, in, out, program, args...)
		},
		Scope: func(ctx context.Context) (compare.Scope, error) {
			return c.scope(ctx, servers{c.self, s})
		},
	}
}

func (c *Cluster) journal() clone.Journal {
	return clone.Journal{Folder: c.config.RescueFolder, Server: c.self.Name}
}
