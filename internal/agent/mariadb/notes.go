package mariadb

import (
	"context"
	"errors"
	"fmt"

	"github.com/drover-lvs/drover/internal/agent/mariadb/session"
	"github.com/drover-lvs/drover/internal/agent/mariadb/topology"
	"github.com/drover-lvs/drover/internal/net/sqlconn"
)

// createNotes creates the table of notes: facts about the primary that a replica needs once the primary is unreachable.
// Notes replicate in order with all other commits, so a server that has a note has every earlier commit. A site that an
// older Drover set up gets the table with its first note.
const createNotes = `CREATE TABLE IF NOT EXISTS drover.notes (name VARCHAR(64) PRIMARY KEY, value MEDIUMTEXT NOT NULL)
	ENGINE=InnoDB CHARSET=utf8mb4 COLLATE=utf8mb4_bin`

func readNotes(ctx context.Context, s *session.Session) (topology.Notes, error) {
	all := topology.Notes{}
	err := s.Each(ctx, func(r sqlconn.Row) { all[r["name"]] = r["value"] }, "SELECT name, value FROM drover.notes")
	if sqlconn.IsMissingTable(err) {
		return nil, nil
	}
	return all, err
}

// canCommit reports whether a commit on the primary s is likely to finish: semi-sync is off, or a replica is connected
// to acknowledge. A waiting commit holds up the server's shutdown.
func (s *server) canCommit() bool { return !s.SemiSync || s.AckerCount > 0 }

// writeNote stores a note on the primary p, unless p has that value already. p must be locked. It
// returns session.ErrTooSlow if the commit waits.
func (c *Cluster) writeNote(ctx context.Context, p *server, name string, value any) error {
	if p.Record.Notes.Has(name, value) {
		return nil
	}

	statements := "SET lock_wait_timeout=1, innodb_lock_wait_timeout=1; "
	if p.Record.Notes == nil {
		statements += createNotes + "; "
	}

	err := c.withSession(ctx, p, func(p *server) error {
		ctx, cancel := context.WithTimeout(ctx, session.AnswerTimeout)
		defer cancel()

		return p.writeLogged(ctx, "write the note "+name, statements+"REPLACE INTO drover.notes VALUES (?, ?)", name,
			topology.EncodeNote(value))
	})
	if errors.Is(err, context.DeadlineExceeded) || sqlconn.IsError(err, sqlconn.CodeLockWait) {
		return fmt.Errorf("%s: write the note %s: %w", p.Name, name, session.ErrTooSlow)
	}
	if err != nil {
		return err
	}

	return p.refresh(ctx)
}
