package clone

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/drover-lvs/drover/internal/agent/mariadb/compare"
	"github.com/drover-lvs/drover/internal/net/gtid"
	"github.com/drover-lvs/drover/internal/net/sqlconn"
	"github.com/drover-lvs/drover/internal/sys/atomicfile"
)

const journalFormat = 1

// A savedState says how the local server gets its old data back. It is the content of a Journal.
type savedState struct {
	Format   int         `json:"format"`
	Rescued  string      `json:"rescued,omitempty"` // the SQL file with the old data; empty: it is in oldDataFile
	History  string      `json:"history"`
	Position string      `json:"position"`
	Unplaced bool        `json:"unplaced,omitempty"` // replication can't continue from that data
	Source   uint32      `json:"source,omitempty"`   // the server_id that it was replicating from
	Limits   sqlconn.Row `json:"limits,omitempty"`   // the variables that a load changes

	Digest compare.Digest `json:"digest"` // of the old data

	history, position gtid.List // parsed by Journal.read
}

// A Journal is a file in rescue_folder that exists while a clone loads. With it, another process can undo a clone that
// was killed.
type Journal struct {
	Folder string
	Server string // the local server's name
}

func (c *Cloner) journal() Journal {
	return Journal{Folder: c.Folder, Server: c.Local.ServerName}
}

func (j Journal) file() string {
	return filepath.Join(j.Folder, j.Server+"-clone.json")
}

func (j Journal) oldDataFile() string {
	return filepath.Join(j.Folder, j.Server+"-clone.sql.zst")
}

// Exists reports whether a clone is loading, or was killed while it loaded.
func (j Journal) Exists() bool {
	_, err := os.Stat(j.file())
	return err == nil
}

// Remove deletes the journal, and the dump that SaveOld has made for it.
func (j Journal) Remove() {
	// A file that stays does no harm: only a server that is marked as cloning gets its old data back.
	_ = os.Remove(j.file())
	_ = os.Remove(j.oldDataFile())
}

func (j Journal) write(old savedState) error {
	err := atomicfile.Fill(j.file(), 0o600, func(w io.Writer) error {
		return json.NewEncoder(w).Encode(&old)
	})
	if err != nil {
		return fmt.Errorf("write %s: %w", j.file(), err)
	}

	return nil
}

func (j Journal) read() (*savedState, error) {
	text, err := os.ReadFile(j.file())
	if err != nil {
		return nil, err
	}

	var old savedState
	var historyErr, positionErr error
	err = json.Unmarshal(text, &old)
	old.history, historyErr = gtid.Parse(old.History)
	old.position, positionErr = gtid.Parse(old.Position)

	if errors.Join(err, historyErr, positionErr) != nil || old.Format != journalFormat {
		return nil, fmt.Errorf("%s is damaged, or from a newer Drover", j.file())
	}
	return &old, nil
}
