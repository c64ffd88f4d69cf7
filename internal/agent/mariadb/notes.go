package mariadb

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/drover-lvs/drover/internal/agent/mariadb/session"
	"github.com/drover-lvs/drover/internal/net/sqlconn"
)

// createNotes creates the table of notes: facts about the primary that a replica needs once the primary is unreachable.
// Notes replicate in order with all other commits, so a server that has a note has every earlier commit. A site that an
// older Drover set up gets the table with its first note.
const createNotes = `CREATE TABLE IF NOT EXISTS drover.notes (name VARCHAR(64) PRIMARY KEY, value MEDIUMTEXT NOT NULL)
	ENGINE=InnoDB CHARSET=utf8mb4 COLLATE=utf8mb4_bin`

// The names of the rows (notes) in the table drover.notes. Their values are JSON.
const (
	ackersNote    = "ackers"
	eventsNote    = "events"
	failoversNote = "failovers"
	termsNote     = "terms"
	verifiedNote  = "verified"
	strandedNote  = "stranded" // a replica writes this one about itself, outside the binary log
)

// notes holds a server's rows of drover.notes, by name. It is nil if the table does not exist.
type notes map[string]string

func readNotes(ctx context.Context, s *session.Session) (notes, error) {
	all := notes{}
	err := s.Each(ctx, func(r sqlconn.Row) { all[r["name"]] = r["value"] }, "SELECT name, value FROM drover.notes")
	if sqlconn.IsMissingTable(err) {
		return nil, nil
	}
	return all, err
}

// get decodes the JSON in the named row of drover.notes into value, and reports whether there is such a row. A damaged row
// counts as missing, and the primary writes it again.
func (n notes) get(name string, value any) bool { return json.Unmarshal([]byte(n[name]), value) == nil }

// has reports whether the named row of drover.notes holds the JSON encoding of value.
func (n notes) has(name string, value any) bool { return n[name] == encode(value) }

func encode(value any) string {
	text, _ := json.Marshal(value) // notes have only strings, numbers and booleans
	return string(text)
}

// canCommit reports whether a commit on the primary s is likely to finish: semi-sync is off, or a replica is connected
// to acknowledge. A waiting commit holds up the server's shutdown.
func (s *server) canCommit() bool { return !s.semiSync || s.ackers > 0 }

// writeNote stores a note on the primary p, unless p has that value already. p must be locked. It returns errTooSlow if
// the commit waits.
func (c *Cluster) writeNote(ctx context.Context, p *server, name string, value any) error {
	if p.record.notes.has(name, value) {
		return nil
	}
	statements := "SET lock_wait_timeout=1, innodb_lock_wait_timeout=1; "
	if p.record.notes == nil {
		statements += createNotes + "; "
	}
	err := c.aside(ctx, p, func(p *server) error {
		ctx, cancel := context.WithTimeout(ctx, session.AnswerTimeout)
		defer cancel()
		return p.replicate(ctx, "write the note "+name, statements+"REPLACE INTO drover.notes VALUES (?, ?)", name, encode(value))
	})
	if errors.Is(err, context.DeadlineExceeded) || sqlconn.IsError(err, sqlconn.CodeLockWait) {
		return fmt.Errorf("%s: write the note %s: %w", p.Name, name, session.ErrTooSlow)
	}
	if err != nil {
		return err
	}
	return p.look(ctx)
}
