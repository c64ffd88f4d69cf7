package catalog

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/agent/backup/archive"
	"github.com/drover-lvs/drover/internal/agent/backup/binlog"
	"github.com/drover-lvs/drover/internal/agent/backup/store"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

// A Backup is the description of a finished backup, plus the result of verifying it and any known damage.
type Backup struct {
	Entry
	Check      Check  `json:"verified"`
	Problem    string `json:"problem,omitempty"` // why it, or a base, is known to be broken
	Unreadable error  `json:"-"`                 // if not nil, only the ID is known
}

// Valid reports whether the backup and its bases have no known problem.
func (b *Backup) Valid() bool { return b.Problem == "" }

// A Catalog is the content of a repository at one time.
type Catalog struct {
	Backups    []*Backup // oldest first
	Unfinished []string  // folders without an entry: a backup is running, or was interrupted
}

const idTime = "20060102-150405"

var idPattern = lazy.Compile(`^\d{8}-\d{6}-(full|diff|incr)-[0-9a-f]{4}$`)

// IsID reports whether name has the form of a backup's ID.
func IsID(name string) bool { return idPattern.MatchString(name) }

// Load reads a repository's catalog. A damaged entry becomes a Backup with a Problem and causes no error.
func Load(ctx context.Context, r *archive.Repository) (*Catalog, error) {
	files, err := r.List(ctx, "")
	if err != nil {
		return nil, err
	}

	folders := map[string][]store.File{}
	for _, f := range files {
		if id := path.Dir(f.Name); IsID(id) {
			folders[id] = append(folders[id], f)
		}
	}

	c := &Catalog{Backups: []*Backup{}}
	for _, id := range slices.Sorted(maps.Keys(folders)) {
		switch b, err := load(ctx, r, id, folders[id]); {
		case errors.Is(err, fs.ErrNotExist):
			c.Unfinished = append(c.Unfinished, id)
		case err != nil:
			return nil, err
		default:
			c.add(b)
		}
	}

	return c, nil
}

func load(ctx context.Context, r *archive.Repository, id string, files []store.File) (*Backup, error) {
	get := func(name string, v any) error { // only what was listed, so that records and sizes are of the same time
		name = path.Join(id, name)
		if !slices.ContainsFunc(files, func(f store.File) bool { return f.Name == name }) {
			return fs.ErrNotExist
		}
		return r.GetRecord(ctx, name, v)
	}

	b := new(Backup)
	err := get(entryName, &b.Entry)
	if err == nil && b.ID != id {
		err = &archive.DamageError{Name: path.Join(id, entryName), Problem: "it belongs in the folder " + b.ID}
	}
	if err == nil {
		err = get(CheckName, &b.Check)
		if errors.Is(err, fs.ErrNotExist) || archive.Damaged(err) {
			err = nil // not verified
		}
	}

	if archive.Damaged(err) || errors.Is(err, archive.ErrNewer) {
		return &Backup{Entry: Entry{ID: id}, Problem: err.Error(), Unreadable: err}, nil
	}

	b.Problem = cmp.Or(b.Check.Damage, b.Check.Mismatch)
	if err := b.checkSizes(files); err != nil {
		b.Problem = err.Error()
	}

	return b, err
}

func (c *Catalog) add(b *Backup) {
	if parent, err := c.parent(b); err != nil {
		b.Problem = err.Error()
	} else if parent != nil && !parent.Valid() && b.Valid() {
		b.Problem = parent.Problem
	}
	c.Backups = append(c.Backups, b)
}

func (c *Catalog) parent(b *Backup) (*Backup, error) {
	if b.Unreadable != nil || b.Kind == Full {
		return nil, b.Unreadable
	}

	p := c.Get(b.Parent)
	switch {
	case p == nil || p.ID >= b.ID:
		return nil, fmt.Errorf("the base %s of %s is missing", b.Parent, b.ID)
	case p.Unreadable == nil && !b.continues(p):
		return nil, fmt.Errorf("%s does not begin where its base %s ends", b.ID, p.ID)
	}

	return p, nil
}

// continues reports whether base has each part that b has, and its database ends at the LSN where b's begins.
func (b *Backup) continues(base *Backup) bool {
	if b.Files != nil && base.Files == nil {
		return false
	}
	if b.Database == nil {
		return true
	}

	return base.Database != nil && base.Database.ToLSN == b.Database.FromLSN
}

// Chain returns b and its bases, oldest first. With an error, it returns the part of the chain that it found.
func (c *Catalog) Chain(b *Backup) (chain []*Backup, err error) {
	for ; b != nil; b, err = c.parent(b) {
		chain = append(chain, b)
	}
	slices.Reverse(chain)
	return chain, err
}

// Newest returns the newest backup for which fits is true, or nil.
func (c *Catalog) Newest(fits func(*Backup) bool) *Backup {
	for _, b := range slices.Backward(c.Backups) {
		if fits(b) {
			return b
		}
	}
	return nil
}

// Get returns the backup with an ID, or nil.
func (c *Catalog) Get(id string) *Backup { return c.Newest(func(b *Backup) bool { return b.ID == id }) }

// Find returns the backup whose ID begins with text. It fails unless exactly one matches.
func (c *Catalog) Find(text string) (*Backup, error) {
	found := c.Newest(func(b *Backup) bool { return strings.HasPrefix(b.ID, text) })
	if found == nil {
		return nil, fmt.Errorf("there is no backup %q: see drover backup list", text)
	}
	if c.Newest(func(b *Backup) bool { return b != found && strings.HasPrefix(b.ID, text) }) != nil {
		return nil, fmt.Errorf("several backups begin with %q: give the whole ID", text)
	}

	return found, nil
}

// NewID returns an ID for a new backup, made from the time in UTC. The ID sorts after all others even if the clock was
// set back.
func (c *Catalog) NewID(kind Kind, now time.Time) string {
	for _, b := range c.Backups {
		if t, err := time.Parse(idTime, b.ID[:len(idTime)]); err == nil && now.Unix() <= t.Unix() {
			now = t.Add(time.Second)
		}
	}

	var unique [2]byte // two servers may start in the same second
	rand.Read(unique[:])
	return fmt.Sprintf("%s-%.4s-%x", now.UTC().Format(idTime), kind, unique)
}

// Positions returns the binary log position of each backup that has a database.
func Positions(backups []*Backup) (all []binlog.Position) {
	for _, b := range backups {
		if b.Database != nil {
			all = append(all, b.Database.Position)
		}
	}
	return all
}
