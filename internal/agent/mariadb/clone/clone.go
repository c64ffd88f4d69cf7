// Package clone replaces all data of the local MariaDB or MySQL server with a copy of another server's data.
//
// A clone takes these steps, and changes no data before the last:
//
//  1. [Cloner.Check] refuses a copy that is bound to fail.
//  2. [Cloner.Fetch] dumps the primary to the local disk.
//  3. [Cloner.SaveOld] and [Cloner.WriteJournal] save the local server's data, for [Cloner.Undo].
//  4. [Cloner.Install] drops the old data, loads the copy, and compares its checksums.
//
// Advisory locks and replication are the caller's. docs/design/database.md#init-and-clones has the reasons.
package clone

import (
	"context"
	"io"

	"github.com/drover-lvs/drover/internal/agent/mariadb/compare"
	"github.com/drover-lvs/drover/internal/agent/mariadb/session"
	"github.com/drover-lvs/drover/internal/text/progress"
)

// A Server is a database server that is dumped or loaded.
type Server struct {
	*session.Session
	Writable bool

	// Connect opens another session with the server.
	Connect func(context.Context) (*session.Session, error)
	// RunClient runs a client program that is logged in to the server. Both in and out may be nil.
	RunClient func(ctx context.Context, in io.Reader, out io.Writer, program string, args ...string) error
	// Scope returns what a comparison between this server and the local server covers.
	Scope func(context.Context) (compare.Scope, error)

	rowMeter *progress.Meter // counts the rows of a dump; may be nil
}

// connectAgain returns s with a new session.
func (s *Server) connectAgain(ctx context.Context) (*Server, error) {
	conn, err := s.Connect(ctx)
	if err != nil {
		return nil, err
	}

	second := *s
	second.Session = conn
	return &second, nil
}

// withSession runs job in a new session with s. The job's snapshot, locks and settings end with that session.
func (s *Server) withSession(ctx context.Context, job func(*Server) error) error {
	second, err := s.connectAgain(ctx)
	if err != nil {
		return err
	}
	defer second.Close()

	return job(second)
}

// A Cloner dumps servers, and loads dumps into the local server. It has no state of its own.
type Cloner struct {
	Local  *Server
	Folder string                           // rescue_folder, for dumps and the journal
	Meter  *progress.Meter                  // may be nil
	Notify func(format string, args ...any) // sends a sentence to the operator

	// AllowWrites runs job, which may write on the local server although the server is read-only.
	AllowWrites func(ctx context.Context, job func() error) error
	// Reset ends the local server's replication, marks its data as incomplete, and drops its history and its clients.
	Reset func(context.Context) error
	// TryLogin logs in to the local server as Drover does, and logs out again.
	TryLogin func(context.Context) error
}
