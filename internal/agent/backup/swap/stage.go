// Package swap replaces a live folder with a new folder that was built beside it, and keeps the old data.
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

// stagingParent returns the folder in which to create the staging folder for target. Normally it is the
// parent of the backed-up folder (root), so that the web server does not serve the staged files. If
// target is on a mount below that parent, the result is the mount point, because a rename can't
// cross mounts.
func stagingParent(target, root string) (string, error) {
	mounts, err := mountPoints()
	if err := errors.Join(err, Check(target)); err != nil {
		return "", err
	}

	at := filepath.Dir(root)
	for _, mount := range mounts {
		containsTarget := strings.HasPrefix(target+"/", mount+"/")
		if containsTarget && len(mount) > len(at) {
			at = mount
		}
	}

	return at, os.MkdirAll(at, 0o755)
}

var unescapeMount = strings.NewReplacer(`\040`, " ", `\011`, "\t", `\012`, "\n", `\134`, `\`)

func mountPoints() (all []string, err error) {
	const mountPointField = 4 // see proc_pid_mountinfo(5)

	text, err := os.ReadFile("/proc/self/mountinfo")
	for line := range strings.Lines(string(text)) {
		if fields := strings.Split(line, " "); len(fields) > mountPointField {
			all = append(all, unescapeMount.Replace(fields[mountPointField]))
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
	chmodErr := os.Chmod(string(s.Folder), 0o700)

	mkdirErr := os.Mkdir(s.New(), 0o700)
	return errors.Join(chmodErr, mkdirErr)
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

	if err := exchange(a, b); err != nil {
		return fmt.Errorf("the file system of %q can't exchange two folders (%w): move it away first, or use --into", s.Target, err)
	}

	return errors.Join(os.Remove(a), os.Remove(b))
}

// Plan records the renames that replace the live file or folder with the new data at the path built, which is inside
// s.New(). carry lists paths, relative to the live folder, that move from the old data into the new.
func (s *Stage) Plan(built string, carry []string) error {
	target := string(s.Target)

	// An exchange leaves the old data where the new data was. So the new data goes to Old first: the old data
	// is then never in New, which gets deleted.
	if err := os.Rename(built, s.Old()); err != nil {
		return err
	}

	// Only a mount point has its staging folder inside itself.
	isMountPoint := filepath.Dir(string(s.Folder)) == target
	if isMountPoint {
		if err := s.planMountPoint(); err != nil {
			return err
		}
	} else {
		s.addMove(s.Old(), s.Old(), target)
	}

	for _, path := range carry {
		live := filepath.Join(target, path)
		inOld := filepath.Join(s.Old(), path)

		// Old still holds the new data here. By the time the move runs, the exchange has put the live file there.
		fitsNewData := exists(filepath.Dir(inOld)) && !exists(inOld)
		isStagingFolder := strings.HasPrefix(path, Prefix)
		if fitsNewData && !isStagingFolder {
			s.addMove(live, inOld, live)
		}
	}

	return nil
}

// planMountPoint plans the renames that replace a mount point's entries one by one, because it can't be renamed itself.
func (s *Stage) planMountPoint() error {
	target := string(s.Target)
	liveEntries, liveErr := os.ReadDir(target)
	builtEntries, builtErr := os.ReadDir(s.Old())

	// A live entry that the new data lacks only moves out.
	for _, e := range liveEntries {
		live := filepath.Join(target, e.Name())
		inOld := filepath.Join(s.Old(), e.Name())

		stays := strings.HasPrefix(e.Name(), Prefix) || e.Name() == "lost+found"
		if !exists(inOld) && !stays {
			s.addMove(live, live, inOld)
		}
	}

	// Each new entry moves in, in exchange for any live entry of the same name.
	for _, e := range builtEntries {
		built := filepath.Join(s.Old(), e.Name())
		s.addMove(built, built, filepath.Join(target, e.Name()))
	}

	return errors.Join(liveErr, builtErr)
}

// addMove appends a rename to the plan, if the file exists. current is the file's path at planning time, and from is
// its path when the rename runs.
func (s *Stage) addMove(current, from, to string) {
	var stat unix.Stat_t
	if err := unix.Lstat(current, &stat); err != nil {
		return
	}

	s.Moves = append(s.Moves, move{From: archive.Text(from), To: archive.Text(to), Inode: stat.Ino})
}

// A move is a rename that is safe to repeat: the inode shows whether it was done.
type move struct {
	From  archive.Text `json:"from"`
	To    archive.Text `json:"to"`
	Inode uint64       `json:"inode"`
}

// do runs the move and flushes it to disk, unless the move has already run.
func (m move) do() error {
	from, to := string(m.From), string(m.To)

	var stat unix.Stat_t
	err := unix.Lstat(from, &stat)
	alreadyRenamed := errors.Is(err, fs.ErrNotExist)
	alreadyExchanged := err == nil && stat.Ino != m.Inode
	if alreadyRenamed || alreadyExchanged {
		return nil
	}

	if err := renameOrExchange(from, to); err != nil {
		// Some file systems, such as NFS, can rename but can't exchange.
		return fmt.Errorf("replace %q: %w; move it away and run the restore again", to, err)
	}

	return atomicfile.Sync(filepath.Dir(to))
}

// renameOrExchange moves a file or folder. If the destination exists, the two change places.
func renameOrExchange(from, to string) error {
	if exists(to) {
		return exchange(from, to)
	}

	if err := os.MkdirAll(filepath.Dir(to), 0o755); err != nil {
		return err
	}

	return unix.Rename(from, to)
}

// exchange swaps two files or folders atomically.
func exchange(a, b string) error {
	return unix.Renameat2(unix.AT_FDCWD, a, unix.AT_FDCWD, b, unix.RENAME_EXCHANGE)
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}
