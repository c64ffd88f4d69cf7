// Package audit records who changed what, in a file of bounded size. Each line holds the hash of the line before it, so
// an edited or removed line can be detected.
package audit

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"time"

	"github.com/drover-lvs/drover/internal/net/control"
)

// format is the version of the audit file's line format.
const format = 1

// An Entry is a line of the audit file.
type Entry struct {
	Format int       `json:"format"`
	Seq    uint64    `json:"seq"`
	Time   time.Time `json:"time"`
	control.Change
	Previous string `json:"previous,omitempty"` // the hash of the entry before
	Hash     string `json:"hash,omitempty"`     // SHA-256 of the line, up to the comma before this field
}

// seal computes and stores the entry's hash, and returns the entry as a JSON line for the audit file.
func (e *Entry) seal() ([]byte, error) {
	line, err := json.Marshal(e)
	if err != nil {
		return nil, err
	}

	line = bytes.TrimSuffix(line, []byte("}"))
	e.Hash = hash(line)
	return append(line, ending(e.Hash)...), nil
}

// parse decodes a line of the audit file, and reports whether the hash stored in the line matches the line's contents.
func parse(line []byte) (e Entry, intact bool) {
	err := json.Unmarshal(line, &e)
	body, sealed := bytes.CutSuffix(line, ending(e.Hash))
	return e, err == nil && sealed && hash(body) == e.Hash
}

func hash(body []byte) string { return fmt.Sprintf("%x", sha256.Sum256(body)) }

func ending(hash string) []byte { return []byte(`,"hash":"` + hash + "\"}\n") }
