package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"time"

	"github.com/drover-lvs/drover/internal/agent/backup/archive"
	"github.com/drover-lvs/drover/internal/agent/backup/binlog"
	"github.com/drover-lvs/drover/internal/agent/backup/catalog"
	"github.com/drover-lvs/drover/internal/agent/backup/mariadb"
	"github.com/drover-lvs/drover/internal/text/progress"
)

// A Depth says how far a verify goes. Each includes the ones before it.
type Depth string

// The levels of thoroughness with which a backup can be verified. Each includes the ones before it.
const (
	Hashes  Depth = "hashes"  // read every stored byte; needs no key
	Unpack  Depth = "unpack"  // unpack the files and prepare the database
	Restore Depth = "restore" // start a throw-away MariaDB, and compare tables and files with their notes
)

// Verified is the result of verifying a backup together with the earlier backups that it builds on.
type Verified struct {
	ID      string        `json:"id"`
	Depth   Depth         `json:"depth"`
	Bases   int           `json:"bases"`
	Logs    int           `json:"binary_logs"` // whose hashes were checked
	Seconds float64       `json:"seconds"`
	Problem string        `json:"problem,omitempty"`
	Lacks   catalog.Lacks `json:"lacks,omitempty"` // what does not come back, although the rest passes
	Compared

	unrecorded error // why the repository does not have the result
}

// All is the ID that stands for every backup.
const All = "all"

// Verify checks the backup with this id, the newest backup for "", or every backup for All. A backup that fails sets
// Problem in its result and causes no error.
func (s *Site) Verify(ctx context.Context, id string, depth Depth) ([]Verified, error) {
	work, end, err := s.begin(ctx, verifying)
	if err != nil {
		return nil, err
	}
	defer end()

	v := &verifier{Site: s, work: work, hashed: map[string]bool{}}
	if v.catalog, err = s.Catalog(ctx); err != nil {
		return nil, err
	}

	backups, err := v.pick(id)
	var results []Verified
	for _, b := range backups {
		result := Verified{ID: b.ID, Depth: depth, Lacks: b.Missing()}
		if err := v.verify(ctx, b, &result); ctx.Err() != nil || errors.Is(err, archive.ErrNoIdentity) {
			return nil, cmp.Or(context.Cause(ctx), err)
		} else if err != nil {
			result.Problem = err.Error()
			s.blame(ctx, v.catalog, b, err)
		}

		if result.unrecorded != nil {
			result.Notes.Add("%v", result.unrecorded)
		}

		results = append(results, result)
	}

	return results, err
}

type verifier struct {
	*Site
	work    string
	catalog *catalog.Catalog
	hashed  map[string]bool // the backups and logs that this verify has found whole
}

func (v *verifier) pick(id string) ([]*catalog.Backup, error) {
	switch all := v.catalog.Backups; {
	case len(all) == 0:
		return nil, v.errEmpty()
	case id == All:
		return all, nil
	case id == "":
		return all[len(all)-1:], nil
	}

	b, err := v.catalog.Find(id)
	if err != nil {
		return nil, err
	}

	return []*catalog.Backup{b}, nil
}

func (v *verifier) verify(ctx context.Context, b *catalog.Backup, result *Verified) error {
	started := time.Now()
	c, err := v.catalog.Chain(b)
	if err != nil {
		return err
	}

	save := func(b *catalog.Backup) {
		if err := b.SaveCheck(ctx, v.repo); err != nil {
			result.unrecorded = fmt.Errorf("the result was not recorded: %w", err)
		}
	}

	for _, link := range c {
		if !v.hashed[link.ID] {
			if err := v.checkHashes(ctx, chain{link}); err != nil {
				return err
			}

			v.hashed[link.ID] = true
			link.Check.Hashed = v.Now().UTC()
			link.Check.Damage = ""
			save(link)
		}
	}

	result.Bases = len(c) - 1

	if result.Depth != Hashes {
		if err := v.rehearse(ctx, c, result); err != nil {
			if _, failed := errors.AsType[*exec.ExitError](err); failed {
				b.Check.Failed = true
				save(b)
			}
			return err
		}
	}

	result.Seconds = time.Since(started).Round(time.Millisecond).Seconds()
	if result.Depth == Restore {
		b.Check = catalog.Check{Hashed: b.Check.Hashed, Proven: v.Now().UTC(), Seconds: result.Seconds}
		save(b)
	} else if b.Check.Mismatch != "" {
		return fmt.Errorf("its hashes are right, but in its last restore %s", b.Check.Mismatch)
	} else if b.Check.Failed {
		result.Notes.Add("the last attempt to restore it failed: run drover backup verify %s", b.ID)
	}

	if err := v.checkLogs(ctx, b, result); err != nil {
		return fmt.Errorf("the backup is good, but the check of its binary logs failed: %w", err)
	}

	return nil
}

// rehearse does a trial restore in the work folder. It restores the files and then the database, so the folder needs
// room only for the larger of the two.
func (v *verifier) rehearse(ctx context.Context, c chain, result *Verified) error {
	if c.last().Files != nil {
		if err := v.rehearseFiles(ctx, c, result); err != nil {
			return err
		}
	}

	if c.last().Database == nil {
		return nil
	}

	folder, err := os.MkdirTemp(v.work, "")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(folder) }() // the whole work folder goes later

	data := filepath.Join(folder, "mariadb")
	if err := v.unpackDatabase(ctx, c, data); err != nil || result.Depth != Restore {
		return err
	}

	scratch, err := v.proveDatabase(ctx, c.last().Database, data, folder, func(mariadb.Table) bool { return true }, &result.Compared)
	if err != nil {
		return err
	}

	return scratch.Close()
}

func (v *verifier) rehearseFiles(ctx context.Context, c chain, result *Verified) error {
	m, err := v.manifest(ctx, c)
	if err != nil {
		return err
	}

	root, err := os.MkdirTemp(v.work, "")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(root) }() // the whole work folder goes later

	if err := v.unpackFiles(ctx, c, m, root, "/"); err != nil || result.Depth != Restore {
		return err
	}

	return v.compareFiles(ctx, m, root, "/", &result.Compared)
}

func (v *verifier) checkLogs(ctx context.Context, b *catalog.Backup, result *Verified) error {
	if b.Database == nil {
		return nil
	}

	index, damaged, err := binlog.Load(ctx, v.repo)
	for _, err := range damaged {
		result.Notes.Add("restore --to can't pass one binary log: %v", err)
	}

	for _, p := range index.Paths(b.Database.Position) {
		count := v.step("checking binary logs", progress.Bytes)(p.Size())
		for _, l := range p.Logs {
			result.Logs++
			if v.hashed[l.Key] {
				continue
			}

			if err := l.Check(ctx, v.repo, count); err != nil {
				return err
			}

			v.hashed[l.Key] = true
		}
	}

	return err
}

// blame marks a backup as broken if err shows damage or a mismatch. Nothing then builds on the backup, and retention
// does not count it. Other errors, such as a full disk or a network failure, are not the backup's fault.
func (s *Site) blame(ctx context.Context, c *catalog.Catalog, b *catalog.Backup, err error) {
	if damage, is := errors.AsType[*archive.DamageError](err); is {
		b = c.Get(path.Dir(damage.Name))
		if b == nil || b.Unreadable != nil {
			return
		}
		b.Check.Damage = damage.Error()
	} else if _, is := errors.AsType[archive.MismatchError](err); is {
		b.Check.Mismatch = b.ID + " differed from what was noted" // without names: the record is not encrypted
	} else {
		return
	}

	_ = b.SaveCheck(ctx, s.repo) // the caller reports err either way
}
