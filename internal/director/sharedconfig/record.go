package sharedconfig

import (
	"bytes"
	"compress/gzip"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/drover-lvs/drover/internal/net/control"
)

const (
	documentName = "config"
	recordFormat = 1
	// largestText is the size limit of a shared text, in bytes. A record holds two texts,
	// compressed, and must fit into a document.
	largestText   = 1 << 20
	largestPacked = 8 * largestText // unpacked
	keptEntries   = 50
)

// A record is the cluster's document about the configuration. Each step of a change replaces it whole, so any director
// can go on from any step.
type record struct {
	Format   int       `json:"format"`
	Key      []byte    `json:"key"` // encrypts the directors' reports; new with each proposal
	Current  revision  `json:"current"`
	Proposal *revision `json:"proposal,omitempty"` // the directors are checking it
	// Previous is set while Current may still be rolled back: while Applying, and then until it is confirmed.
	Previous *revision `json:"previous,omitempty"`
	Applying bool      `json:"applying,omitempty"`
	Undone   undone    `json:"undone,omitzero"`
	Log      []entry   `json:"log,omitempty"` // the latest changes, for the audit trail of each director
}

// A revision is one text for all directors that share it.
type revision struct {
	ID     string `json:"id"` // random: a hash would let a reader guess a password
	Number int    `json:"number"`
	Text   []byte `json:"text"` // not always UTF-8
	origin
	Within    time.Duration     `json:"within,omitempty"`    // the time to confirm it
	Directors map[string]string `json:"directors,omitempty"` // the "@ID" of each sharing director, by machine ID
	// Replaces has the digests of the directors' own files that went into Text, by machine ID.
	Replaces map[string]string `json:"replaces,omitempty"`
	// Guarded is the number of the latest revision that a user other than root has made.
	Guarded int `json:"guarded,omitempty"`
	// Collect marks a proposal without a text, which asks the directors that don't share for their files.
	Collect bool `json:"collect,omitempty"`
}

func (r *revision) has(machine string) bool { return r.Directors[machine] != "" }

// An origin says who made a change, on which director and when.
type origin struct {
	By       control.Caller `json:"by"`
	Director string         `json:"director"`
	At       time.Time      `json:"at"`
}

// undone names the revision that was rolled back last.
type undone struct {
	ID string `json:"id"`
	origin
}

type entry struct {
	Number    int    `json:"number"`
	Operation string `json:"operation"`
	What      string `json:"what"`
	// Machine is the ID of the director whose API has recorded the change already, if any.
	Machine string `json:"machine,omitempty"`
	origin
}

func (r *record) unconfirmed() bool { return r.Previous != nil && r.Current.Within > 0 }

func (r *record) log(machine string, o *origin, operation, what string) {
	e := entry{Number: r.logged() + 1, Operation: operation, What: what, Machine: machine, origin: *o}
	r.Log = append(r.Log[max(0, len(r.Log)-keptEntries+1):], e)
}

// logged returns the number of the log's last entry.
func (r *record) logged() int {
	if len(r.Log) == 0 {
		return 0
	}
	return r.Log[len(r.Log)-1].Number
}

func (r *record) propose(v *revision) {
	r.Proposal = v
	r.Key = make([]byte, 32)
	rand.Read(r.Key)
}

func (r *record) rollBack(machine string, o *origin) {
	r.Undone = undone{r.Current.ID, *o}
	r.Current = *r.Previous
	r.Previous = nil
	r.Applying = false
	r.log(machine, o, "rollbackConfig", "rolled back the shared configuration")
}

// parseRecord reads a document's data. Empty data is the record of a cluster that has never shared a configuration.
func parseRecord(data []byte) (*record, error) {
	r := &record{Format: recordFormat}
	if len(data) == 0 {
		return r, nil
	}

	err := unpack(data, r)
	if r.Format > recordFormat {
		err = errors.New("it is from a newer Drover: upgrade this director")
	}
	if err != nil {
		return nil, fmt.Errorf("can't read the shared configuration: %w", err)
	}

	return r, nil
}

// pack returns v as compressed JSON.
func pack(v any) ([]byte, error) {
	var out bytes.Buffer
	w := gzip.NewWriter(&out)
	err := errors.Join(json.NewEncoder(w).Encode(v), w.Close())
	return out.Bytes(), err
}

func unpack(data []byte, v any) error {
	r, err := gzip.NewReader(bytes.NewReader(data))
	if err != nil {
		return err
	}
	return json.NewDecoder(io.LimitReader(r, largestPacked)).Decode(v)
}

func digest(text string) string {
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:])
}
