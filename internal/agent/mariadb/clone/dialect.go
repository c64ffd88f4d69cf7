package clone

import (
	"context"
	"io"

	"github.com/drover-lvs/drover/internal/net/flavor"
	"github.com/drover-lvs/drover/internal/net/gtid"
)

// A dialect has the steps of a clone that differ between MariaDB and MySQL.
type dialect interface {
	// checkCopy returns an error unless s can load a copy of p. upgrade reports whether the copy needs mariadb-upgrade.
	checkCopy(s, p *Server) (upgrade bool, err error)
	// checkDump returns an error if a setting of s would make its dump incomplete.
	checkDump(ctx context.Context, s *Server) error
	// freeze keeps all sessions from creating, altering or dropping tables. It returns the statement that ends that.
	freeze(ctx context.Context, freezer *Server) (unfreeze string, err error)
	// notePosition is called as soon as the reader has its snapshot. The returned function may take some seconds.
	notePosition(ctx context.Context, freezer, reader *Server) (positionFunc, error)
	// pinTable returns the statements that take a table's metadata lock.
	pinTable(t table) string
	// writeObjects writes the accounts, routines and events: to w if they must precede the tables, and else to a.last.
	writeObjects(ctx context.Context, a *attempt, catalog *Server, w io.Writer) error
	// rowsPreamble returns the statement that prepares a session for the rows of a dump.
	rowsPreamble() string
	// loader returns the client program that loads a dump, with its arguments.
	loader() []string
	// readLogins reads the logins that belong to the local machine. The returned function puts the
	// loaded accounts into force, and restores those logins as needed.
	readLogins(ctx context.Context, c *Cloner) (restore func(context.Context) error, err error)
}

// A positionFunc returns the position of a snapshot.
type positionFunc func(context.Context) (gtid.List, error)

type (
	mariaDB struct{}
	mySQL   struct{}
)

func (s *Server) dialect() dialect {
	if s.Version.Flavor == flavor.MySQL {
		return mySQL{}
	}
	return mariaDB{}
}
