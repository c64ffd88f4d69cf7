package clone

import (
	"context"
	"io"

	"github.com/drover-lvs/drover/internal/net/flavor"
)

// A dialect has the steps of a clone that differ between MariaDB and MySQL.
type dialect interface {
	// checkCopy returns an error unless s can load a copy of p. upgrade reports whether the copy needs mariadb-upgrade.
	checkCopy(s, p *Server) (upgrade bool, err error)
	// dump writes all data of s to w as SQL, and describes it in the image.
	dump(ctx context.Context, c *Cloner, s *Server, image *Image, w io.Writer) error
	// rowsPreamble returns the statement that prepares a session for the rows of a dump.
	rowsPreamble() string
	// loader returns the client program that loads a dump, with its arguments.
	loader() []string
	// readLogins reads the logins that belong to the local machine. The returned function puts the
	// loaded accounts into force, and restores those logins as needed.
	readLogins(ctx context.Context, c *Cloner) (restore func(context.Context) error, err error)
}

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
