// Package served is a repository on the machine that stores it. It serves that one folder by SFTP
// (draft-ietf-secsh-filexfer-02), and can keep it append-only.
package served

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/agent/backup/archive"
	"github.com/drover-lvs/drover/internal/agent/backup/binlog"
	"github.com/drover-lvs/drover/internal/agent/backup/catalog"
)

// PolicyName is the file that makes a repository append-only. No client can reach a name that begins with a dot.
const PolicyName = ".append-only"

// A Policy holds the settings of an append-only repository.
type Policy struct {
	Days  int       `json:"days"`  // how far back Rewind must reach; 0: the repository is not append-only
	Since time.Time `json:"since"` // Rewind can't reach further back than this
}

// ParseDays parses a policy's period, such as 30d. It returns 0 for "off". The error leaves it to
// the caller to quote the text.
func ParseDays(text string) (int, error) {
	if text == "off" {
		return 0, nil
	}

	days, err := strconv.Atoi(strings.TrimSuffix(text, "d"))
	if err != nil || days < 1 || days > 3650 {
		return 0, errors.New("expected days from 1d to 3650d, or off")
	}

	return days, nil
}

// Start returns the earliest time at which the repository's state must still be known.
func (p Policy) Start() time.Time {
	return time.Now().UTC().AddDate(0, 0, -p.Days).Truncate(Interval)
}

// A Folder is an open repository. Several processes may use the same one.
type Folder struct {
	root *os.Root

	mu  sync.Mutex // protects the flock of top, which goroutines share
	top *os.File
}

// Open opens the repository in an existing folder.
func Open(path string) (*Folder, error) {
	path, err := filepath.Abs(path)
	if err != nil {
		return nil, err
	}

	root, err := os.OpenRoot(path)
	if err != nil {
		return nil, err
	}

	top, err := root.Open(".")
	if err != nil {
		root.Close()
		return nil, err
	}

	return &Folder{root: root, top: top}, nil
}

// Close closes the repository.
func (f *Folder) Close() error { return cmp.Or(f.top.Close(), f.root.Close()) }

// locked runs do while no other session changes the repository.
func (f *Folder) locked(do func() error) error {
	f.mu.Lock()
	defer f.mu.Unlock()

	if err := unix.Flock(int(f.top.Fd()), unix.LOCK_EX); err != nil {
		return err
	}

	return cmp.Or(do(), unix.Flock(int(f.top.Fd()), unix.LOCK_UN))
}

// appendOnly reports whether the repository has a policy, even a damaged one.
func (f *Folder) appendOnly() bool {
	_, err := f.root.Lstat(PolicyName)
	return !errors.Is(err, fs.ErrNotExist)
}

// Policy returns the repository's policy, which is zero unless it is append-only.
func (f *Folder) Policy() (p Policy, err error) {
	if f.appendOnly() {
		err = archive.LoadRecord(filepath.Join(f.root.Name(), PolicyName), &p)
	}
	return p, err
}

// SetDays makes the repository append-only, also for open sessions. With 0 it ends that, and deletes the history.
func (f *Folder) SetDays(days int) error {
	if days == 0 {
		return f.locked(func() error { return cmp.Or(f.root.RemoveAll(PolicyName), f.root.RemoveAll(history)) })
	}

	if inner := f.innerRepository(); inner != "" {
		return fmt.Errorf("expected a repository, but this folder holds others: name %s",
			filepath.Join(f.root.Name(), inner))
	}

	since := time.Now().UTC()
	if old, _ := f.Policy(); old.Days > 0 { // a damaged policy is replaced
		since = old.Reach()
	}

	if err := archive.SaveRecord(filepath.Join(f.root.Name(), PolicyName), Policy{days, since}); err != nil {
		return err
	}

	return f.root.Chmod(PolicyName, 0o644) // root writes it, and the repository's owner reads it
}

// innerRepository returns a subfolder if this folder has some, but nothing of a repository. Its
// policy would protect none of them.
func (f *Folder) innerRepository() (inner string) {
	entries, _ := fs.ReadDir(f.root.FS(), ".") // writing the policy reports the error
	for _, e := range entries {
		switch name := e.Name(); {
		case name == binlog.Folder, name == catalog.ServersFolder, catalog.IsID(name):
			return ""
		case e.IsDir() && name[0] != '.' && name != "lost+found":
			inner = name
		}
	}

	return inner
}

// Reach returns the earliest time for which Rewind finds all files.
func (p Policy) Reach() time.Time {
	if p.Since.After(p.Start()) {
		return p.Since
	}
	return p.Start()
}
