package swap

import (
	"crypto/rand"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/agent/backup/archive"
)

// A Journal is a file that lists the staging folders of one restore, so the next run can clean up
// or finish after a crash.
type Journal struct {
	Path      string   `json:"-"`
	Stages    []*Stage `json:"stages"`
	Committed bool     `json:"committed"` // all staged data is on disk, and the moves may have begun
}

// Stage creates the staging folder in which to build the replacement for the path target, and
// records it in the journal. root is the backed-up folder that is or contains target.
func (j *Journal) Stage(target, root string) (*Stage, error) {
	parent, err := stagingParent(target, root)
	if err != nil {
		return nil, err
	}

	name := Prefix + time.Now().Format("20060102-150405-") + strings.ToLower(rand.Text()[:4])
	s := &Stage{Folder: archive.Text(filepath.Join(parent, name)), Target: archive.Text(target)}

	// The journal names the folder before the folder exists, so a crash leaves nothing that Recover can't find.
	j.Stages = append(j.Stages, s)
	if err := archive.SaveRecord(j.Path, j); err != nil {
		return nil, err
	}

	if err := s.create(); err != nil {
		return nil, err
	}

	return s, s.checkExchange()
}

// Commit flushes the staging folders to disk, and then replaces each live file or folder with the data staged for it.
func (j *Journal) Commit() error {
	for _, s := range j.Stages {
		if err := syncFileSystem(string(s.Folder)); err != nil {
			return err
		}
	}

	// The moves must be in the journal before the first move runs, or Recover would delete the replaced data.
	j.Committed = true
	if err := archive.SaveRecord(j.Path, j); err != nil {
		return err
	}

	return j.finish()
}

func syncFileSystem(path string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()

	return unix.Syncfs(int(f.Fd()))
}

// Recover cleans up after an interrupted restore, if its journal exists at path. It finishes each replacement that has
// begun. It deletes the other staging folders, because the site may have gone on with the old data for days.
func Recover(path string) error {
	j := &Journal{Path: path}
	err := archive.LoadRecord(path, j)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}

	var begun []*Stage
	for _, s := range j.Stages {
		if j.Committed && s.hasBegun() {
			begun = append(begun, s)
			continue
		}

		if err := s.discard(); err != nil {
			return err
		}
	}

	j.Stages = begun
	return j.finish()
}

// hasBegun reports whether the staged data has begun to replace the live file or folder.
func (s *Stage) hasBegun() bool {
	if !exists(s.Old()) {
		return false
	}

	for _, m := range s.Moves {
		var stat unix.Stat_t
		err := unix.Lstat(string(m.From), &stat)
		moved := err != nil || stat.Ino != m.Inode
		if moved {
			return true
		}

		// The moves run in order, so no move after this pending one has run. A later move might look done, because
		// the source of a carried file appears in Old only after the exchange.
		if strings.HasPrefix(string(m.From), s.Old()) {
			break
		}
	}

	return false
}

// discard deletes a staging folder. It first renames the subfolder "old" away, so that after a
// crash Recover can't mistake a half-deleted staging folder for a replacement that has begun.
func (s *Stage) discard() error {
	if err := os.Rename(s.Old(), s.Old()+".unused"); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}

	return os.RemoveAll(string(s.Folder))
}

// finish runs the pending moves, and then removes the leftovers and the journal. It is safe to repeat after a crash.
func (j *Journal) finish() error {
	for _, s := range j.Stages {
		for _, m := range s.Moves {
			if err := m.do(); err != nil {
				return err
			}
		}
	}

	for _, s := range j.Stages {
		if err := os.RemoveAll(s.New()); err != nil {
			return err
		}

		// Rmdir removes only empty folders, so any replaced data stays.
		_ = unix.Rmdir(s.Old())
		_ = unix.Rmdir(string(s.Folder))
	}

	return os.Remove(j.Path)
}
