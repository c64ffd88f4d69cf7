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
	Committed bool     `json:"committed"`
}

// Stage creates the staging folder in which to build the replacement for the path target, and
// records it in the journal. root is the backed-up folder that is or contains target.
func (j *Journal) Stage(target, root string) (*Stage, error) {
	at, err := place(target, root)
	if err != nil {
		return nil, err
	}

	name := Prefix + time.Now().Format("20060102-150405-") + strings.ToLower(rand.Text()[:4])
	s := &Stage{Folder: archive.Text(filepath.Join(at, name)), Target: archive.Text(target)}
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
	if err := archive.LoadRecord(path, j); errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}

	var begun []*Stage
	for _, s := range j.Stages {
		if j.Committed && s.begun() {
			begun = append(begun, s)
		} else if err := s.discard(); err != nil {
			return err
		}
	}

	j.Stages = begun
	return j.finish()
}

// begun reports whether the staged data has begun to replace the live file or folder.
func (s *Stage) begun() bool {
	if !exists(s.Old()) {
		return false
	}

	for _, m := range s.Moves {
		var stat unix.Stat_t
		if unix.Lstat(string(m.From), &stat) != nil || stat.Ino != m.Inode {
			return true
		}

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
		_, _ = unix.Rmdir(s.Old()), unix.Rmdir(string(s.Folder)) // only if nothing was replaced
	}

	return os.Remove(j.Path)
}
