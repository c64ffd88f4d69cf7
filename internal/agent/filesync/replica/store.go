package replica

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"time"

	"go.etcd.io/bbolt"

	"github.com/drover-lvs/drover/internal/agent/filesync/disk"
	"github.com/drover-lvs/drover/internal/sys/atomicfile"
)

// format is the version of state.json, and of the index.db beside it.
const format = 1

// state is the content of state.json. A change to it must reach the disk before the replica acts on it.
type state struct {
	Version int         `json:"version"`
	Path    disk.Text   `json:"path"`
	Claim   Claim       `json:"claim,omitzero"`
	Mounts  []disk.Text `json:"mounts,omitempty"`  // that the tree is on, or that are in it
	Paused  bool        `json:"paused,omitempty"`  // deletions wait for an operator
	Deleted []int       `json:"deleted,omitempty"` // files in each minute of the last hour, the newest first
	Writer  string      `json:"writer,omitempty"`  // see Write
	Folder  string      `json:"folder,omitempty"`  // the ID of a shared tree's folder
	Running string      `json:"running,omitempty"` // the boot in which a shared tree was started and not stopped
	Deposed bool        `json:"deposed,omitempty"` // see noteDeposed
	Expiry  Expiry      `json:"expiry,omitzero"`

	// TrashSince is when this version first ran, in microseconds since 1970, or 1 if no other ran
	// before. See inherited.
	TrashSince int64 `json:"trash_since,omitempty"`
}

func (r *Replica) loadState() error {
	file := filepath.Join(r.folder, "state.json")
	text, err := os.ReadFile(file)
	if err == nil {
		err = json.Unmarshal(text, &r.state)
	}

	switch {
	case r.state.Version > format:
		return fmt.Errorf("%s has version %d, and this Drover reads version %d: upgrade it",
			file, r.state.Version, format)
	case err != nil && !errors.Is(err, fs.ErrNotExist):
		return fmt.Errorf("read %s: %w", file, err)
	case err != nil:
		r.state.TrashSince = 1
	case r.state.TrashSince == 0:
		_ = r.store(func(s *state) { s.TrashSince = r.now().UnixMicro() }) // else the next start does that
	}

	if r.state.Path == disk.Text(r.rules.Path) {
		return nil
	}

	return r.store(func(s *state) {
		s.Version = format
		s.Path = disk.Text(r.rules.Path)
		s.Mounts = nil
	})
}

// store applies change to a copy of the replica's state and writes that to state.json. Only then
// does it update r.state.
func (r *Replica) store(change func(*state)) error {
	s := r.state
	s.Mounts = slices.Clone(s.Mounts)
	s.Deleted = slices.Clone(s.Deleted)
	change(&s)

	text, err := json.Marshal(s)
	if err == nil {
		err = atomicfile.Write(filepath.Join(r.folder, "state.json"), text, 0o600)
	}
	if err != nil {
		return fmt.Errorf("save the state: %w", err)
	}

	r.state = s
	return nil
}

// A row is a value in index.db. Its key is the path.
type row struct {
	Record
	disk.Stamp
}

var bucket = []byte("records")

func (r *Replica) loadIndex() (err error) {
	file := filepath.Join(r.folder, "index.db")
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true)) // the file is mapped, and may be cut short
	defer func() {
		if recover() != nil { // bbolt panics at a damaged page
			err = errors.New("a page is missing or wrong")
		}
		if err != nil {
			err = fmt.Errorf("read %s: %w; if it is damaged, remove it and the agent builds a new one", file, err)
		}
	}()

	if r.db, err = bbolt.Open(file, 0o600, &bbolt.Options{Timeout: time.Second}); err != nil {
		return err
	}

	return r.db.View(func(tx *bbolt.Tx) error {
		if b := tx.Bucket(bucket); b != nil {
			return b.ForEach(r.loadRow)
		}
		return nil
	})
}

func (r *Replica) loadRow(key, value []byte) error {
	var saved row
	if err := json.Unmarshal(value, &saved); err != nil {
		return err
	}

	n := r.node(string(key))
	if r.rules.Excludes(n.path) {
		r.unsaved[n.path] = n // without a record, so the next save drops it
		return nil
	}

	r.setRecord(n, saved.Record)
	r.setDisk(n, saved.Entry, saved.Stamp)
	delete(r.unsaved, n.path)

	return nil
}

// saveIndex writes the changed records to index.db. If a crash loses some, the next scan and the other servers restore
// them.
func (r *Replica) saveIndex() {
	r.saving.Lock()
	defer r.saving.Unlock()

	r.mu.Lock()
	rows := r.takeRows()
	r.mu.Unlock()

	err := r.writeRows(rows)
	if len(rows) > 0 {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.noteSaved(rows, err)
	}
}

// saveIndexLocked is saveIndex for a caller that holds mu.
func (r *Replica) saveIndexLocked() error {
	rows := r.takeRows()
	err := r.writeRows(rows)
	r.noteSaved(rows, err)
	return err
}

// takeRows returns the records not yet saved to index.db, as rows by path, and marks them as saved.
// It locks r.writing: the caller must pass the rows to writeRows, which unlocks it.
func (r *Replica) takeRows() map[string]row {
	r.writing.Lock()
	rows := make(map[string]row, len(r.unsaved))
	for name, n := range r.unsaved {
		stamp := n.stamp
		if n.drifts() {
			stamp.Ctime = 0 // the stamp belongs to the changed file, not to the record
		}
		rows[name] = row{n.Record, stamp}
	}

	r.unsaved = nodes{}
	return rows
}

func (r *Replica) writeRows(rows map[string]row) error {
	defer r.writing.Unlock()
	if len(rows) == 0 {
		return nil
	}
	return r.db.Update(func(tx *bbolt.Tx) error { return putRows(tx, rows) })
}

func (r *Replica) noteSaved(rows map[string]row, err error) {
	if r.warn("save the index", err) {
		for name := range rows {
			r.unsaved[name] = r.node(name)
		}
	}
}

// saveVersions writes the changed records to index.db if all servers send changes (Merge). Call it
// before a peer learns of a change: if a crash made us forget a file that the peers have, they
// would bring it back after we delete it.
func (r *Replica) saveVersions() {
	if r.rules.Merge {
		r.saveIndex()
	}
}

func putRows(tx *bbolt.Tx, rows map[string]row) error {
	b, err := tx.CreateBucketIfNotExists(bucket)
	if err != nil {
		return err
	}

	for _, name := range slices.Sorted(maps.Keys(rows)) { // bbolt is slow with many keys in random order
		if rows[name].Record == (Record{}) {
			err = b.Delete([]byte(name))
		} else {
			value, _ := json.Marshal(rows[name]) // numbers and texts
			err = b.Put([]byte(name), value)
		}

		if err != nil {
			return err
		}
	}

	return nil
}
