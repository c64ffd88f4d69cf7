// Package swap replaces a folder with one that was built beside it, and keeps the old one.
package swap

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/agent/backup/archive"
	"github.com/drover-lvs/drover/internal/sys/atomicfile"
)

// Prefix begins the name of every staging folder of a restore.
const Prefix = ".drover-restore-"

// A Stage is a private folder on the file system of what it replaces. The new data is built in its
// folder "new", and the old data ends up in "old".
type Stage struct {
	Folder archive.Text `json:"folder"`
	Target archive.Text `json:"target"`
	Moves  []move       `json:"moves"`
}

// New returns the folder in which to build the new data.
func (s *Stage) New() string { return string(s.Folder) + "/new" }

// Old returns the folder that keeps the replaced data.
func (s *Stage) Old() string { return string(s.Folder) + "/old" }

// Check returns an error if target can't be replaced because a file system is mounted inside it. It changes nothing.
func Check(target string) error {
	mounts, err := mountPoints()
	for _, mount := range mounts {
		if strings.HasPrefix(mount, target+"/") {
			return fmt.Errorf("%q is mounted inside %q: restore the folders in it one by one with --folder, or use --into", mount, target)
		}
	}

	return err
}

// place returns the folder in which to create the staging folder for target. Normally that is the
// parent of the backed-up folder (root), so that the web server does not serve the staged files. If
// target is on a mount below that parent, place returns the mount point, because a rename can't
// cross mounts.
func place(target, root string) (string, error) {
	mounts, err := mountPoints()
	if err := errors.Join(err, Check(target)); err != nil {
		return "", err
	}

	at := filepath.Dir(root)
	for _, mount := range mounts {
		if len(mount) > len(at) && strings.HasPrefix(target+"/", mount+"/") {
			at = mount
		}
	}

	return at, os.MkdirAll(at, 0o755)
}

var unescapeMount = strings.NewReplacer(`\040`, " ", `\011`, "\t", `\012`, "\n", `\134`, `\`)

func mountPoints() (all []string, err error) {
	text, err := os.ReadFile("/proc/self/mountinfo")
	for line := range strings.Lines(string(text)) {
		if fields := strings.Split(line, " "); len(fields) > 4 {
			all = append(all, unescapeMount.Replace(fields[4]))
		}
	}

	return all, err
}

func (s *Stage) create() error {
	if err := os.Mkdir(string(s.Folder), 0o700); err != nil {
		return err
	}
	// Restored files must not inherit an ACL or a group from here.
	_ = unix.Removexattr(string(s.Folder), "system.posix_acl_default")
	return errors.Join(os.Chmod(string(s.Folder), 0o700), os.Mkdir(s.New(), 0o700))
}

// checkExchange tests that the file system supports RENAME_EXCHANGE, which will swap the restored
// data with the live data. NFS, for one, does not, and a restore must find that out before it
// replaces any database table.
func (s *Stage) checkExchange() error {
	if !exists(string(s.Target)) {
		return nil
	}

	a, b := s.New()+"/a", s.New()+"/b"
	if err := errors.Join(os.Mkdir(a, 0o700), os.Mkdir(b, 0o700)); err != nil {
		return err
	}

	if err := unix.Renameat2(unix.AT_FDCWD, a, unix.AT_FDCWD, b, unix.RENAME_EXCHANGE); err != nil {
		return fmt.Errorf("the file system of %q can't exchange two folders (%w): move it away first, or use --into", s.Target, err)
	}

	return errors.Join(os.Remove(a), os.Remove(b))
}

// Plan records the renames that replace the live file or folder with the new data at the path built, which is inside
// s.New(). carry lists paths, relative to the live folder, that move from the old data into the new.
func (s *Stage) Plan(built string, carry []string) error {
	target := string(s.Target)

	// An exchange leaves the old data where the new was. So the new data goes to Old first: the old
	// is then never in New, which gets deleted.
	if err := os.Rename(built, s.Old()); err != nil {
		return err
	}

	if filepath.Dir(string(s.Folder)) != target {
		s.add(s.Old(), s.Old(), target)
	} else if err := s.planMountPoint(); err != nil {
		return err
	}

	for _, path := range carry {
		old := filepath.Join(s.Old(), path)
		if exists(filepath.Dir(old)) && !exists(old) && !strings.HasPrefix(path, Prefix) {
			s.add(filepath.Join(target, path), old, filepath.Join(target, path))
		}
	}

	return nil
}

// planMountPoint plans the renames that replace a mount point's entries one by one, because it can't be renamed itself.
func (s *Stage) planMountPoint() error {
	target := string(s.Target)
	olds, err1 := os.ReadDir(target)
	news, err2 := os.ReadDir(s.Old())

	for _, e := range olds {
		live := filepath.Join(target, e.Name())
		kept := filepath.Join(s.Old(), e.Name())
		if !exists(kept) && !strings.HasPrefix(e.Name(), Prefix) && e.Name() != "lost+found" {
			s.add(live, live, kept)
		}
	}

	for _, e := range news {
		built := filepath.Join(s.Old(), e.Name())
		s.add(built, built, filepath.Join(target, e.Name()))
	}

	return errors.Join(err1, err2)
}

// add appends a rename to the plan. The parameter now is the file's path at planning time, from
// which add reads the inode.
func (s *Stage) add(now, from, to string) {
	var stat unix.Stat_t
	if unix.Lstat(now, &stat) == nil {
		s.Moves = append(s.Moves, move{archive.Text(from), archive.Text(to), stat.Ino})
	}
}

// A move is a rename that is safe to repeat: the inode shows whether it was done.
type move struct {
	From  archive.Text `json:"from"`
	To    archive.Text `json:"to"`
	Inode uint64       `json:"inode"`
}

func (m move) do() error {
	from, to := string(m.From), string(m.To)
	var stat unix.Stat_t
	if err := unix.Lstat(from, &stat); errors.Is(err, fs.ErrNotExist) || err == nil && stat.Ino != m.Inode {
		return nil
	}

	var err error
	if exists(to) {
		err = unix.Renameat2(unix.AT_FDCWD, from, unix.AT_FDCWD, to, unix.RENAME_EXCHANGE)
	} else {
		err = os.MkdirAll(filepath.Dir(to), 0o755)
		if err == nil {
			err = unix.Rename(from, to)
		}
	}

	if err != nil { // NFS, for one, can't exchange
		return fmt.Errorf("replace %q: %w; move it away and run the restore again", to, err)
	}

	return atomicfile.Sync(filepath.Dir(to))
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}
