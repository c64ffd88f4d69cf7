package sharedconfig

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/drover-lvs/drover/internal/sys/atomicfile"
)

const progressFormat = 1

// progress is the file shared.json. It says what the cluster has written into this director's configuration file, so
// that any other content counts as an edit by hand.
type progress struct {
	Format int  `json:"format"`
	Now    mark `json:"now"`
	// Before and BeforeText are what Now has replaced. A rollback restores them.
	Before     mark   `json:"before,omitzero"`
	BeforeText []byte `json:"before_text,omitempty"`
	// Stage is "writing" until Now is in force, and "trial" until it is confirmed.
	Stage   string `json:"stage,omitempty"`
	Audited int    `json:"audited,omitempty"` // the last entry of the record's log that is in the audit trail
}

const (
	writing = "writing"
	trial   = "trial"
)

// A mark identifies a revision and its text.
type mark struct {
	ID     string `json:"id"`
	Number int    `json:"number"`
	Digest string `json:"sha256"`
}

// wrote reports whether a file with this text is as the cluster has left it.
func (p *progress) wrote(text string) bool {
	return digest(text) == p.Now.Digest || p.Stage != "" && text == string(p.BeforeText)
}

func progressPath(folder string) string { return filepath.Join(folder, "shared.json") }

func loadProgress(folder string) (progress, error) {
	p := progress{Format: progressFormat}
	text, err := os.ReadFile(progressPath(folder))
	if errors.Is(err, fs.ErrNotExist) {
		return p, nil
	}
	if err == nil {
		err = json.Unmarshal(text, &p)
	}
	if p.Format > progressFormat {
		err = errors.New("it is from a newer Drover")
	}
	if err != nil {
		return p, fmt.Errorf("can't read %s: %w; move it away", progressPath(folder), err)
	}

	return p, nil
}

func (p *progress) save(folder string) error {
	text, err := json.Marshal(p)
	if err == nil {
		err = os.MkdirAll(folder, 0o700)
	}
	if err != nil {
		return err
	}

	return atomicfile.Update(progressPath(folder), append(text, '\n'))
}
